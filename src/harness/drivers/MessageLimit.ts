/**
 * Aborts a run whose nodes send messages without end. Virtual time may then never reach the end of the run.
 *
 * There are two limits: the scenario's `max_messages`, and in virtual time the flood of a message storm.
 */
import * as Effect from "effect/Effect"
import type { NodeId } from "../../node/protocol/Message.ts"
import { number } from "../../node/text/Words.ts"
import type { Failure, History, Operation, Transmission } from "../history/History.ts"
import * as MessageType from "../history/MessageType.ts"
import type { Tap } from "../world/network/Network.ts"
import type { Time } from "../world/time/Time.ts"
import * as StormWatch from "./StormWatch.ts"

/** The limits of one run. */
export interface MessageLimit {
  /** The network observer to pass to the world. It wraps the one in the options. */
  readonly tap: Tap
  /** Adds the failure if a limit was exceeded, and `stormWarning` if a storm was found but did not abort the run. */
  readonly report: <Op extends Operation>(history: History<Op>) => History<Op>
}

/** Options for the limits. */
export interface Options {
  /** The run is aborted when a node sends a message after this many others. Undefined for no such limit. */
  readonly maxMessages: number | undefined
  readonly nodes: ReadonlyArray<NodeId>
  readonly services: ReadonlyArray<NodeId>
  readonly time: Time
  readonly tap: Tap | undefined
  readonly abort: () => void
}

/** Makes the limits of a run. */
export const make = Effect.fnUntraced(function* (options: Options): Effect.fn.Return<MessageLimit> {
  const { abort, maxMessages = Infinity, nodes, services, tap, time } = options
  let exceeded: (Pick<History, "storm"> & { readonly failure: Failure }) | undefined
  const fail = (node: NodeId, text: string, more: Pick<History, "storm"> = {}): void => {
    exceeded ??= { ...more, failure: { node, at: time.now, text, hasRun: true } }
    abort()
  }
  const checkCount = ({ dest, id, src, type }: Transmission): void => {
    if (id < maxMessages || exceeded !== undefined || !nodes.includes(src)) return
    const limit = `the limit of ${number(maxMessages)} messages`
    fail(src, `kept sending: its ${MessageType.noun(type)} to ${dest} exceeded ${limit}`)
  }
  const servers = new Set([...nodes, ...services])
  // The watch must know the cause of each message. That is certain only if nodes react without any time passing.
  const storms =
    time.reactionMs > 0
      ? undefined
      : yield* StormWatch.make({
          nodeCount: nodes.length,
          isServer: (name) => servers.has(name),
          onFlood: ({ node, text }) => fail(node, `started a message storm: ${text}`, { storm: text })
        })
  return {
    tap: {
      onSend: (message, at) => {
        tap?.onSend?.(message, at)
        storms?.onSend(message, at)
        checkCount(message)
      },
      onDeliver: (message, at) => {
        tap?.onDeliver?.(message, at)
        storms?.onDeliver(message, at)
      }
    },
    report: (history) => {
      const stormWarning = exceeded?.storm === undefined ? storms?.describeWarning() : undefined
      const warned = stormWarning === undefined ? history : { ...history, stormWarning }
      if (exceeded === undefined) return warned
      const { failure, ...more } = exceeded
      return { ...warned, ...more, failures: [...(history.failures ?? []), failure] }
    }
  }
})

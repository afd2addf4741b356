/**
 * Aborts a run whose nodes send messages without end. Virtual time may then never reach the end of the run.
 */
import type { NodeId } from "../../node/protocol/Message.ts"
import { number } from "../../node/text/Words.ts"
import type { Failure, History, Operation } from "../history/History.ts"
import type { Tap } from "../world/network/Network.ts"
import * as MessageType from "../history/MessageType.ts"

/** The limit of one run. */
export interface MessageLimit {
  /** Wraps a network observer (`tap`), so that every message sent is checked against the limit. */
  readonly watch: (tap: Tap | undefined) => Tap | undefined
  readonly isExceeded: () => boolean
  /** Adds the failure to a history, if the limit was exceeded. */
  readonly report: <Op extends Operation>(history: History<Op>) => History<Op>
}

/** Makes a limit that calls `abort` when a node sends a message after `maxMessages` others. Default: no limit. */
export const make = (
  maxMessages: number | undefined,
  nodes: ReadonlyArray<NodeId>,
  abort: () => void
): MessageLimit => {
  let failure: Failure | undefined
  return {
    watch: (tap) =>
      maxMessages === undefined
        ? tap
        : {
            ...tap,
            onSend: (message, at) => {
              tap?.onSend?.(message, at)
              const { dest, id, src, type } = message
              if (id < maxMessages || failure !== undefined || !nodes.includes(src)) return
              const text =
                `kept sending: its ${MessageType.noun(type)} to ${dest} ` +
                `exceeded the limit of ${number(maxMessages)} messages`
              failure = { node: src, at, text, hasRun: true }
              abort()
            }
          },
    isExceeded: () => failure !== undefined,
    report: (history) =>
      failure === undefined ? history : { ...history, failures: [...(history.failures ?? []), failure] }
  }
}

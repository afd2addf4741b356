/**
 * The longest silence of a node: the processor time that its main thread uses between a request and the reply.
 *
 * Unlike wall time, that hardly depends on what else the machine does. It includes pauses for garbage collection.
 */
import * as Effect from "effect/Effect"
import { nowMs } from "../Clock.ts"
import { type Client, statusRequest, subjectOf } from "../Nodes.ts"
import { mainThreadCpuMs } from "../Usage.ts"

/** A silence may be measured too short by this much. */
const probeIntervalMs = 10

/** A node drops requests while its queue is full, and NATS does while the node reconnects. */
const resendAfterMs = 500

const noResponders = 503

/**
 * Probes a node until the scope closes. Returns the function that reads the longest silence in ms, the present one included. The
 * start-up of a node, until it subscribes, is no silence.
 */
export const trackSilence = Effect.fnUntraced(function* ({ connection }: Client, name: string, pid: number) {
  const inbox = `_INBOX.silence.${name}`
  let longestMs = 0
  let pending: { readonly cpuMs: number; readonly sentAtMs: number } | undefined
  const readLongestMs = () => Math.max(longestMs, pending === undefined ? 0 : mainThreadCpuMs(pid) - pending.cpuMs)
  const subscription = connection.subscribe(inbox, {
    callback: (_, { headers }) => {
      if (headers?.code !== noResponders) longestMs = readLongestMs()
      pending = undefined
    }
  })
  yield* Effect.addFinalizer(() => Effect.sync(() => subscription.unsubscribe()))
  const probe = Effect.sync(() => {
    if (pending !== undefined && nowMs() - pending.sentAtMs < resendAfterMs) return
    pending = { cpuMs: pending?.cpuMs ?? mainThreadCpuMs(pid), sentAtMs: nowMs() }
    connection.publish(subjectOf(name), statusRequest, { reply: inbox })
  })
  yield* Effect.forkScoped(Effect.forever(Effect.delay(probe, probeIntervalMs)))
  return readLongestMs
})

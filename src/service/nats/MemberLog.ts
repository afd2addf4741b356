/**
 * Logs the changes of a node's peers for the operator. Changes of the same kind share a line, so a node logs a few
 * lines a second at most.
 */
import * as Effect from "effect/Effect"
import * as Metric from "effect/Metric"
import * as Queue from "effect/Queue"
import type * as Scope from "effect/Scope"
import type { NodeId } from "../../node/protocol/Message.ts"
import { shortList } from "../../node/text/Words.ts"
import type { Change } from "./membership/State.ts"

const lossCount = Metric.counter("gossip_lost_peers", {
  description: "Times that a peer was given up, because it was silent for its failure timeout",
  incremental: true
})

const texts: Readonly<Record<Change, string>> = {
  joined: "joined",
  restarted: "restarted",
  returned: "returned after being lost",
  left: "left",
  lost: "lost, after a silence of the whole failure timeout"
}

const pause = "1 second"

/** Makes the function that records a change. */
export const make: Effect.Effect<(peer: NodeId, change: Change) => void, never, Scope.Scope> = Effect.gen(function* () {
  const context = yield* Effect.context<never>()
  const pending = new Map<Change, Set<NodeId>>()
  const wakeUp = yield* Queue.sliding<void>(1)
  const logPending = Effect.suspend(() => {
    const lines = [...pending]
    pending.clear()
    return Effect.forEach(lines, ([change, peers]) =>
      Effect.logWithLevel(change === "lost" ? "Warn" : "Info")(
        `${peers.size === 1 ? "peer" : "peers"} ${texts[change]}: ${shortList([...peers])}`
      )
    )
  })
  lossCount.updateUnsafe(0, context)
  yield* Effect.forkScoped(Effect.forever(Effect.all([Queue.take(wakeUp), logPending, Effect.sleep(pause)])))
  return (peer, change) => {
    if (change === "lost") lossCount.updateUnsafe(1, context)
    pending.set(change, (pending.get(change) ?? new Set<NodeId>()).add(peer))
    Queue.offerUnsafe(wakeUp, undefined)
  }
})

/**
 * Logs the changes of a node's peers for the operator. Changes of the same kind share a line, so a node logs a few
 * lines a second at most.
 */
import * as Effect from "effect/Effect"
import * as Metric from "effect/Metric"
import * as Queue from "effect/Queue"
import type * as Scope from "effect/Scope"
import type { NodeId } from "../../node/protocol/Message.ts"
import { logEnd } from "../../node/runtime/diagnostics/ConditionLog.ts"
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

/** How many lost peers the log remembers. Most never return if each process has a new name, as in a Deployment. */
const maxLostPeers = 1000

interface Line {
  readonly change: Change
  readonly peers: Set<NodeId>
}

const write = ({ change, peers }: Line): Effect.Effect<void> => {
  const text = `${peers.size === 1 ? "peer" : "peers"} ${texts[change]}: ${shortList([...peers])}`
  if (change === "returned") return logEnd(text)
  return change === "lost" ? Effect.logWarning(text) : Effect.logInfo(text)
}

/** Makes the function that records a change. */
export const make: Effect.Effect<(peer: NodeId, change: Change) => void, never, Scope.Scope> = Effect.gen(function* () {
  const context = yield* Effect.context<never>()
  const pending: Array<Line> = []
  /** The peers that the log last calls lost, the earliest first. The membership forgets a loss much sooner. */
  const lost = new Set<NodeId>()
  const wakeUp = yield* Queue.sliding<void>(1)
  const logPending = Effect.suspend(() => Effect.forEach(pending.splice(0), write))
  lossCount.updateUnsafe(0, context)
  const logOnce = Effect.gen(function* () {
    yield* Queue.take(wakeUp)
    yield* logPending
    yield* Effect.sleep(pause)
  })
  yield* Effect.forkScoped(Effect.forever(logOnce))
  return (peer, reported) => {
    const wasLost = lost.delete(peer)
    const change = wasLost && reported === "joined" ? "returned" : reported
    if (change === "lost") {
      lossCount.updateUnsafe(1, context)
      lost.add(peer)
      const [earliest = peer] = lost
      if (lost.size > maxLostPeers) lost.delete(earliest)
    }
    // The changes of one peer must keep their order, so that its last line is true.
    const since = pending.findLastIndex(({ peers }) => peers.has(peer))
    const line = pending.find((other, index) => index >= since && other.change === change)
    if (line === undefined) pending.push({ change, peers: new Set([peer]) })
    else line.peers.add(peer)
    Queue.offerUnsafe(wakeUp, undefined)
  }
})

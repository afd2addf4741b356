/**
 * The adaptive wait of hosts, compared with fixed waits chosen with knowledge of the latency.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Gossip from "../../../src/node/api/Gossip.ts"
import { Peers } from "../../../src/node/gossip/Peers.ts"
import { Settings } from "../../../src/node/api/Settings.ts"
import { updateMeetings } from "../../../src/node/gossip/State.ts"
import { type State, withGossip } from "../../../src/node/replication/State.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Markdown from "../tables/Markdown.ts"
import * as Rows from "./Rows.ts"
import * as Sample from "./Sample.ts"

/** Gossip whose hosts always wait for `waitMs`. */
const withFixedWait = (waitMs: number) =>
  Layer.unwrap(
    Effect.gen(function* () {
      const gossip = Gossip.component(yield* Settings, yield* Peers)
      const fixed = (state: State): State => withGossip(state, updateMeetings(state.gossip, { waitMs }))
      return Component.layer({
        ...gossip,
        initial: fixed(gossip.initial),
        step: (state, input, env) => {
          const [next, outputs] = gossip.step(state, input, env)
          return [fixed(next), outputs]
        }
      })
    })
  )

const latencies = [10, 50, 100, 200]
/** The margins that are added to the latency for the fixed waits, in ms. */
const marginsMs = [0, 5, 10, 20, 30]

/** The table for the profile `fast` at latencies that the nodes do not know. */
export const table = Effect.gen(function* () {
  const rows = yield* Effect.forEach(
    latencies,
    Effect.fnUntraced(function* (latency) {
      yield* Console.error(`latency ${latency}, measured and fixed waits`)
      const plan: Sample.Plan = { profile: "fast", scenario: { latency }, seeds: 5 }
      const own = yield* Sample.take(plan)
      const fixed = yield* Effect.forEach(marginsMs, (marginMs) =>
        Effect.map(Sample.take({ ...plan, gossip: withFixedWait(latency + marginMs) }), (sample) => ({
          wait: latency + marginMs,
          sample
        }))
      )
      const [best] = fixed.toSorted((a, b) => a.sample.median.mean - b.sample.median.mean)
      const fewest = Math.min(...fixed.map(({ sample }) => sample.messages.mean))
      return [
        String(latency),
        ...Rows.costsOf(own),
        ...(best === undefined ? [] : [String(best.wait), ...Rows.costsOf(best.sample)]),
        fewest.toFixed(2),
        Rows.verdictOf(own)
      ]
    })
  )
  const best = Rows.costs.map((name) => `fixed: ${name}`)
  return Markdown.table(["latency", ...Rows.costs, "best fixed wait", ...best, "fewest msgs/op", Rows.verdict], rows)
})

/**
 * The first steps of a map that was replayed from its journal.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { Peers } from "../../../src/node/gossip/Peers.ts"
import * as Settings from "../../../src/node/gossip/Settings.ts"
import { component, due, step } from "../../../src/service/map/Component.ts"
import { tableOf } from "../../../src/service/map/State.ts"
import { seeded } from "../../node/gossip/Seeded.ts"

it.effect(
  "a lone node lifts the masks from its journal in its first tick, and does not ask for another one at once",
  () =>
    Effect.gen(function* () {
      const { initial, persistence } = component(Settings.defaults, yield* Peers)
      const records = [
        { uptime: 0, facts: [{ put: ["writer", 0, 1, "key"], value: 1 }] },
        { uptime: 0, facts: [{ range: ["writer", 0, 1] }] },
        { uptime: 4000, facts: [] }
      ]
      const replayed = records.reduce(
        (state, record) => persistence?.restore(state, { kind: "merge", at: 1, ...record }) ?? state,
        initial
      )
      assert.strictEqual(tableOf(replayed).keys.masks.size, 1)

      const now = 10_000
      const [state] = step(replayed, { _tag: "Tick" }, { self: "n0", nodes: ["n0"], now, random: yield* seeded(1) })
      assert.isAbove(due(state, now) ?? Infinity, now)
      assert.strictEqual(tableOf(state).keys.masks.size, 0)
    }).pipe(Effect.provide(Peers.layer))
)

it.effect(
  "after an hour without a peer, a node still hides the version under a removed one, and forgets other masks",
  () =>
    Effect.gen(function* () {
      const { initial, persistence } = component(Settings.defaults, yield* Peers)
      const deltas = [
        { put: ["a", 0, 1, "stale"], value: 1 },
        { put: ["b", 0, 2, "stale"], value: 2 },
        { put: ["b", 1, 3, "plain"], value: 3 },
        { range: ["b", 0, 2] }
      ]
      let state = persistence?.restore(initial, { kind: "merge", at: 1, uptime: 0, facts: deltas }) ?? initial
      const env = { self: "n0", nodes: ["n0", "n1"], random: yield* seeded(1) }
      for (let now = 0; now < 3_600_000; now += 60_000) [state] = step(state, { _tag: "Tick" }, { ...env, now })
      assert.deepStrictEqual([tableOf(state).size, [...tableOf(state).keys.slots.keys()]], [0, ["stale"]])
    }).pipe(Effect.provide(Peers.layer))
)

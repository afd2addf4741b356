/**
 * Compares hop limits on the same seeds. Meetings and repair are off, so that only forwarding spreads a value.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import { Gossip } from "maelstrom-gossip/gossip/Gossip"
import { Settings } from "maelstrom-gossip/gossip/Settings"
import type * as Node from "maelstrom-gossip/node/Node"
import * as Comparison from "maelstrom-gossip/simulation/Comparison"
import * as Scenario from "maelstrom-gossip/simulation/Scenario"
import { hopLimit, parts } from "./hop-limit.ts"

const scenario: Scenario.Scenario = { ...Scenario.defaults, node_count: 25, latency: 20, time_limit: 2000 }

const forwardOnly = (limit: number): Node.Parts =>
  Layer.provide(Gossip.layer, [hopLimit(limit), Settings.layer({}, "plain")])

it.effect("with K = 2, one hop reaches 3 nodes, two hops at most 7, and three hops at most 15", () =>
  Effect.gen(function* () {
    const limits = { 1: forwardOnly(1), 2: forwardOnly(2), 3: forwardOnly(3) }
    const { rows } = yield* Comparison.compare({ parts: limits, scenario, runs: 2 })
    const [one = 0, two = 0, three = 0] = rows.map(({ figures }) => 25 * (figures["coverage"]?.mean ?? 0))
    assert.closeTo(one, 3, 1e-9)
    assert.isTrue(one < two && two <= 7)
    assert.isTrue(two < three && three <= 15)
  })
)

it.effect("with meetings, a hop limit loses no value", () =>
  Effect.gen(function* () {
    const { rows } = yield* Comparison.compare({ parts: { limited: parts }, scenario })
    assert.deepInclude(rows[0], { valid: 1, complete: 1 })
  })
)

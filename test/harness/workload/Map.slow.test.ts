/**
 * The map workload on the real map, in long or busy runs.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import { Fault } from "../../../src/harness/history/History.ts"
import { run, testRandomRuns } from "./MapRuns.ts"

describe("the map workload", () => {
  it.live("clients make every kind of request, and a partition leaves conflicts", () =>
    Effect.gen(function* () {
      const faults = [{ from: 1000, to: 4000, fault: Fault.Partition({ groups: [["n0"], ["n1", "n2"]] }) }]
      const { history, verdict } = yield* run({ rate: 200, time_limit: 5000, faults })
      const kinds = history.operations.flatMap(({ final, request }) =>
        final ? [] : [[request.type, ...["ttl_ms", "replaces"].filter((field) => field in request)].join(" ")]
      )
      const writes = ["put", "put ttl_ms", "put replaces", "put ttl_ms replaces", "remove", "remove replaces"]
      const expected = [...writes, "get", "list", "watch", "announce", "withdraw"].map((kind) => `map_${kind}`)
      assert.sameMembers([...new Set(kinds)], expected)
      assert.deepStrictEqual(verdict.signature, [])
      assert.isAbove(verdict.figures["conflicts"] ?? 0, 0)
    })
  )

  it.live("the final reads give up on nodes that never agree, and the run is not complete", () =>
    Effect.gen(function* () {
      const faults = [{ from: 0, to: 10_000, fault: Fault.Loss({ share: 1 }) }]
      const { verdict } = yield* run({ faults }, { repair_interval_ms: 0 })
      assert.deepStrictEqual([verdict.valid, verdict.signature], [true, ["divergent-key"]])
    })
  )

  it.live("the final list is read to its end, if it takes several replies", () =>
    Effect.gen(function* () {
      const { history, verdict } = yield* run({ rate: 100, time_limit: 5000 }, { message_bytes: 4000 })
      assert.isTrue(verdict.complete)
      assert.isTrue(history.operations.some(({ final, request }) => final && "after" in request))
    })
  )

  it.live("the final reads wait for a node that needs minutes to catch up in small pull responses", () =>
    Effect.gen(function* () {
      const faults = [{ from: 9000, to: 10_000, fault: Fault.Amnesia({ nodes: ["n1"] }) }]
      const scenario = { node_count: 2, publish: true, latency: 1000, rate: 200, faults }
      const { history, verdict } = yield* run(scenario, { message_values: 1 })
      assert.deepStrictEqual(verdict.signature, [])
      const stale = history.operations.findLast(
        ({ reply }) => Predicate.hasProperty(reply, "current") && !reply.current
      )
      assert.isAbove(stale?.invoked ?? 0, 150_000)
    })
  )

  it.live.each([
    { restart: Fault.Crash, journal: "a map and no set", ready: true },
    { restart: Fault.Amnesia, journal: "nothing", ready: false }
  ])(
    "a node that restarts with $journal on disk reports ready: $ready if its only peer dies before sending data",
    (given) =>
      Effect.gen(function* () {
        const faults = [
          { from: 3000, to: 4000, fault: given.restart({ nodes: ["n1"] }) },
          { from: 5000, to: 6000, fault: Fault.Die({ nodes: ["n0"] }) }
        ]
        const { history } = yield* run({ node_count: 2, publish: true, latency: 200, time_limit: 6000, faults })
        const { reply } = history.operations.findLast(({ f }) => f === "gossip_status") ?? {}
        assert.deepInclude<unknown>(reply, { nodes: ["n1"], ready: given.ready })
      })
  )

  testRandomRuns([3, 4])
})

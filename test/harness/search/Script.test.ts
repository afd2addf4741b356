import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Programs from "../../../src/harness/programs/Programs.ts"
import * as Script from "../../../src/harness/search/Script.ts"
import { validate } from "../../../src/harness/search/Validation.ts"
import { broadcast } from "../../../src/harness/workload/Broadcast.ts"
import { node, replay, stormy, testReplays } from "./Replays.ts"

describe("a script", () => {
  testReplays(["broadcast"])

  it.live("the map passes a script without requests, although its final requests write a key", () =>
    Effect.gen(function* () {
      const script = { workload: "map", nodes: ["n0", "n1"], time_limit: 10, requests: [], faults: [], fates: [] }
      const { verdict } = yield* replay("map", { ...script, seed: 689, allow_inconclusive: true, publish: true })
      assert.deepInclude(verdict, { valid: true, complete: true })
    })
  )

  it.live("removing a request leaves the latencies of the messages of other requests as they were", () =>
    Effect.gen(function* () {
      const calm = { ...stormy, nemesis: [], network: "ideal" as const, rate: 5 }
      const script = Script.fromReport(yield* Programs.simulate("txn-list-append", calm, node))
      const latencies = (requests: Script.Script["requests"]) =>
        Effect.map(replay("txn-list-append", { ...script, requests }), ({ history }) =>
          history.transmissions.flatMap(({ cause, dest, fate, nth, sent, type }) =>
            typeof cause === "number" && fate._tag === "Delivered"
              ? [[`${cause} ${dest} ${type} ${nth}`, Math.round(fate.at - sent)] as const]
              : []
          )
        )
      const before = new Map(yield* latencies(script.requests))
      const after = (yield* latencies(script.requests.slice(1))).filter(([name]) => before.has(name))
      assert.isAbove(after.length, 10)
      for (const [name, ms] of after) assert.strictEqual(ms, before.get(name), name)
    })
  )

  it.effect.each([{ client: 0 }, {}])(
    "a scripted request with %j reaches its node with the fields that the workload does not know",
    (client) =>
      Effect.gen(function* () {
        const script = {
          workload: "broadcast",
          nodes: ["n0"],
          time_limit: 100,
          requests: [{ at: 10, node: "n0", ...client, request: { type: "broadcast", message: 0, ttl: 3, msg_id: 9 } }],
          faults: [],
          fates: []
        }
        yield* validate(script, broadcast)
        const report = yield* replay("broadcast", script)
        const sent = report.history.transmissions.find(({ type }) => type === "broadcast")
        assert.deepInclude(JSON.parse(sent?.text ?? "").body, { message: 0, ttl: 3 })
        assert.notMatch(sent?.text ?? "", /"msg_id": ?9/)
      })
  )

  it.live("a replayed map_put leaves out of `replaces` the versions that its client has not seen", () =>
    Effect.gen(function* () {
      const request = { type: "map_put", key: "a", value: 1, replaces: ["stale"] }
      const { history } = yield* replay("map", {
        workload: "map",
        nodes: ["n0"],
        time_limit: 100,
        requests: [{ at: 10, node: "n0", client: 0, request }],
        faults: [],
        fates: []
      })
      assert.notInclude(history.transmissions.find(({ type }) => type === "map_put")?.text, "stale")
    })
  )

  it.effect.each([
    ["gossip", []],
    ["typo", ["fates"]]
  ] as const)("a scripted loss gets a warning only if it matches no message: type %s gives %j", ([type, warnings]) =>
    Effect.gen(function* () {
      const { verdict } = yield* replay("broadcast", {
        workload: "broadcast",
        nodes: ["n0", "n1"],
        time_limit: 1000,
        requests: [{ id: 1, at: 10, node: "n0", client: 0, request: { type: "broadcast", message: 0 } }],
        faults: [],
        fates: [{ fate: "lost", cause: 1, src: "n0", dest: "n1", type }]
      })
      assert.deepStrictEqual(
        (verdict.ineffective_faults ?? []).map(({ fault }) => fault),
        [...warnings]
      )
    })
  )

  it.effect.each([
    [{ latncy: 5 }, "latncy"],
    [{ nodes: [] }, "nodes"],
    [{ workload: "echo" }, "workload"],
    [{ requests: [{ at: 0, node: "n7", request: { type: "read" } }] }, "requests.0.node"],
    [{ requests: [{ at: 0, node: "n0", request: { type: "broadcast" } }] }, "requests.0.request"],
    [
      {
        requests: [{ id: 1, at: 0, node: "n0", request: { type: "read" } }],
        fates: [{ fate: "lost", cause: 1, src: "n0", dest: "n1", type: "gossip" }]
      },
      "requests.0.client"
    ],
    [{ faults: [{ from: 5, to: 1, fault: { _tag: "Pause", nodes: ["n0"] } }] }, "faults.0"],
    [{ faults: [{ from: 1, to: 5, fault: { _tag: "Kill", nodes: ["n0"] } }] }, "a Crash"],
    [{ fates: [{ fate: "late", cause: 1, src: "n0", dest: "n1", type: "gossip" }] }, "fates.0.delay"]
  ] as const)("a script with %j is refused, and the error names %s", ([changes, field]) =>
    Effect.gen(function* () {
      const text = JSON.stringify({ workload: "broadcast", nodes: ["n0", "n1"], ...changes })
      const error = yield* Effect.flip(Effect.flatMap(Script.parse(text), (script) => validate(script, broadcast)))
      assert.include(error.message, field)
    })
  )
})

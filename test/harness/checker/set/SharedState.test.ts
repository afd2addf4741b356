/** Simulated nodes that share a variable do not pass. */
import { assert, it } from "@effect/vitest"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Report from "../../../../src/harness/checker/Report.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import * as Programs from "../../../../src/harness/programs/Programs.ts"
import { account } from "../../../../src/harness/report/TextReport.ts"
import * as Search from "../../../../src/harness/search/Search.ts"
import { broadcast } from "../../../../src/harness/workload/Broadcast.ts"
import * as GSet from "../../../../src/harness/workload/GSet.ts"
import * as Broadcast from "../../../../src/node/protocol/Broadcast.ts"
import * as Message from "../../../../src/node/protocol/Message.ts"
import type { Value } from "../../../../src/node/protocol/Value.ts"
import * as Handler from "../../../../src/node/runtime/parts/Handler.ts"
import { assertMentions } from "../../../Mentions.ts"
import * as Histories from "../Histories.ts"

/** Broadcast nodes that never gossip, and all keep their values in one set. */
const sharing = (seen: Set<Value>) =>
  Layer.mergeAll(
    Handler.layer({
      request: Broadcast.Broadcast,
      sends: [Broadcast.BroadcastOk],
      handle: ({ message }, { reply }) =>
        Effect.as(
          Effect.sync(() => seen.add(message)),
          [reply({ type: "broadcast_ok" })]
        )
    }),
    Handler.layer({
      request: Broadcast.Read,
      sends: [Broadcast.ReadOk],
      handle: (_, { reply }) => Effect.sync(() => [reply({ type: "read_ok", messages: [...seen] })])
    }),
    Handler.layer({
      request: Message.body("topology", {}),
      sends: [Message.body("topology_ok", {})],
      handle: (_, { reply }) => Effect.succeed([reply({ type: "topology_ok" })])
    })
  )

const incomplete = { valid: true, complete: false, signature: ["shared-state"] }

it.effect("broadcast nodes that share a variable are not complete, and the report names both causes", () =>
  Effect.gen(function* () {
    const scenario = { ...Scenario.defaults, nemesis: ["partition" as const] }
    const report = yield* Simulation.simulate({ scenario, parts: sharing(new Set()) })
    assert.deepInclude(report.verdict, incomplete)
    const text = account(report, { evidence: true }).join("\n")
    assertMentions(text, "shared-state", "module's variable", "service", "#1", "broadcast", "#2", "read")
    assert.notInclude(text, "to trace values")
  })
)

class Elements extends Context.Service<Elements, Set<Value>>()("test/Elements") {}

it.effect("g-set nodes that share a service around the simulation are not complete", () =>
  Effect.gen(function* () {
    const parts = Layer.merge(
      Handler.layer({
        request: GSet.Add,
        sends: [GSet.AddOk],
        handle: ({ element }, { reply }) =>
          Effect.as(
            Elements.useSync((all) => all.add(element)),
            [reply({ type: "add_ok" })]
          )
      }),
      Handler.layer({
        request: GSet.Read,
        sends: [GSet.ReadOk],
        handle: (_, { reply }) => Elements.useSync((all) => [reply({ type: "read_ok", value: [...all] })])
      })
    )
    const { verdict } = yield* Simulation.simulate({ scenario: Scenario.defaults, parts, workload: GSet.gSet })
    assert.deepInclude(verdict, incomplete)
  }).pipe(Effect.provideService(Elements, new Set()))
)

it.effect("a search shrinks shared state to one value and two nodes, and its script fails again", () =>
  Effect.gen(function* () {
    const subject = { parts: sharing(new Set()), workload: broadcast }
    const found = yield* Effect.flip(Search.search({ ...subject, runs: 1 }))
    if (found._tag !== "Counterexample") return assert.fail(found.message)
    assert.deepStrictEqual(
      [found.kind, found.script.nodes.length, found.script.requests.length],
      ["shared-state", 2, 1]
    )
    const again = yield* Effect.flip(Search.replay({ ...subject, parts: sharing(new Set()), script: found.script }))
    assert.deepInclude(again, { kind: "shared-state" })
  })
)

const operations = [Histories.broadcast(1, [10, 11]), Histories.read([1], 50, { node: "n1" })]
const tell = (src: string, sent: number) => Histories.message(src, "n1", { type: "bitmap" }, sent)

it.each([
  { what: "no message", rest: {}, isShared: true },
  { what: "a message after the read", rest: { transmissions: [tell("n0", 51)] }, isShared: true },
  { what: "a message from itself", rest: { transmissions: [tell("n1", 20)] }, isShared: true },
  { what: "any message from a node", rest: { transmissions: [tell("n0", 50)] }, isShared: false },
  { what: "a message from a service", rest: { transmissions: [tell("seq-kv", 20)] }, isShared: false },
  {
    what: "a node's message in a client's name",
    rest: { transmissions: [{ ...tell("c0", 20), by: "n0" }] },
    isShared: false
  },
  {
    what: "the same value from a client",
    rest: { pending: [Histories.broadcast(1, [20, 60], { node: "n1" })] },
    isShared: false
  },
  { what: "no message, but is an executable", rest: { isSimulated: false }, isShared: false }
])("if a node shows another node's value and got $what, shared state is $isShared", ({ isShared, rest }) => {
  const history = Histories.history(operations, {
    nodes: ["n0", "n1"],
    services: ["seq-kv"],
    isSimulated: true,
    ...rest
  })
  const { signature = [] } = Report.assess(Scenario.defaults, broadcast, history).verdict
  assert.strictEqual(signature.includes("shared-state"), isShared)
})

it.effect.each(["broadcast", "g-set"] as const)(
  "nodes that publish the values of %s to all share no state",
  (workload) =>
    Effect.gen(function* () {
      const scenario = { ...Scenario.defaults, publish: true, node_count: 3, rate: 50, time_limit: 1000 }
      const node = { profile: "default", settings: {}, peers: "all", publish: true } as const
      assert.deepInclude((yield* Programs.simulate(workload, scenario, node)).verdict, { valid: true, complete: true })
    })
)

it.effect("a read that another node has answered proves no shared state", () =>
  Effect.gen(function* () {
    const { history } = yield* Simulation.simulate({ scenario: Scenario.defaults, parts: sharing(new Set()) })
    const transmissions = history.transmissions.map((one) =>
      history.nodes.includes(one.src) ? { ...one, by: one.src === "n0" ? "n1" : "n0" } : one
    )
    assert.isTrue(Report.assess(Scenario.defaults, broadcast, { ...history, transmissions }).verdict.complete)
    assert.isFalse(Report.assess(Scenario.defaults, broadcast, history).verdict.complete)
  })
)

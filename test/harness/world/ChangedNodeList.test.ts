/**
 * A part that changes the list of nodes has a defect in simulations and tests, but not on a real node.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import { Echo, echo, EchoOk } from "../../../src/harness/workload/Echo.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import { ReaderFactory } from "../../../src/node/runtime/contract/ReaderFactory.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import { assertMentions } from "../../Mentions.ts"

const { reply } = Output.of<typeof EchoOk.Type>()

const removeSelf = (nodes: ReadonlyArray<string>, self: string) =>
  (nodes as Array<string>).splice(nodes.indexOf(self), 1)

const parts = Component.layer({
  name: "peers",
  initial: 0,
  requests: Message.union(Echo),
  sends: Message.union(EchoOk),
  step: (state: number, input, { nodes, self }) => {
    if (input._tag !== "Received") return [state, []]
    removeSelf(nodes, self)
    return [state, [reply({ type: "echo_ok", echo: input.message.echo })]]
  }
})

const init = { type: "init", node_id: "n0", node_ids: ["n0", "n1"] }

it.effect.each([false, true])("in a simulation it is a defect with the user's stack, with publish: %s", (publish) =>
  Effect.gen(function* () {
    const nodes = ["a", "b", "c"]
    const scenario = { ...Scenario.defaults, node_count: 3, time_limit: 1000, quiet: 0, publish }
    const { history, verdict } = yield* Simulation.simulate({ nodes, parts, scenario, workload: echo })
    assertMentions(verdict.defects[0]?.stack.join(), "removeSelf")
    assert.deepStrictEqual([verdict.valid, history.nodes], [false, ["a", "b", "c"]])
    assert.isNotFrozen(nodes)
  })
)

it.effect("in a TestCluster it is a defect", () =>
  Effect.gen(function* () {
    const { ask, defects } = yield* TestCluster
    assert.deepInclude(yield* ask("n0", { type: "echo", echo: 1 }), { code: 13 })
    assert.lengthOf(yield* defects, 1)
  }).pipe(Effect.provide(TestCluster.layer(parts, { nodes: 2, seed: 1 })))
)

it.effect("in a TestNode it is a defect, also in the chunk of its init", () =>
  Effect.gen(function* () {
    const { defects, send } = yield* TestNode
    const fromClient = (body: Message.WireBody) => ({ src: "c0", dest: "n0", body })
    yield* send(fromClient(init), fromClient({ type: "echo", echo: 1, msg_id: 1 }))
    assert.lengthOf(yield* defects, 1)
  }).pipe(Effect.provide(TestNode.layer(parts, { seed: 1 })))
)

it.effect("a real node does not freeze its list", () =>
  Effect.gen(function* () {
    const reading = (yield* ReaderFactory)({ init: Message.Init })(
      JSON.stringify({ src: "c0", dest: "n0", body: init })
    )
    assert(reading._tag === "Received")
    assert.isNotFrozen(Reflect.get(reading.message, "node_ids"))
  })
)

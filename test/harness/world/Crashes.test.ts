/** What a simulated crash keeps, and what an exception in a finalizer does to a test. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import * as Schema from "effect/Schema"
import * as TestClock from "effect/testing/TestClock"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import { uniqueIds } from "../../../src/harness/workload/UniqueIds.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { body, union } from "../../../src/node/protocol/Message.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as State from "../../../src/node/runtime/step/State.ts"
import { assertMentions } from "../../Mentions.ts"
import { defectOf, init, lines, message, type Parts, runIn } from "../../node/runtime/Cluster.ts"

const GenerateOk = body("generate_ok", { id: Schema.String })
const { reply } = Output.of<typeof GenerateOk.Type>()
const generate = { type: "generate", msg_id: 2 }

/** Numbers its ids with a counter. */
const ids = (
  more: Partial<Component.Component<number, { readonly type: "generate" }, typeof GenerateOk.Type>> = {}
): Parts =>
  Component.layer({
    name: "ids",
    requests: union(body("generate", {})),
    sends: union(GenerateOk),
    initial: 0,
    step: (n, { _tag }, { self }) =>
      _tag === "Received" ? [n + 1, [reply({ type: "generate_ok", id: `${self}-${n}` })]] : [n, []],
    ...more
  })

const persistence: Component.Persistence<number> = {
  perStep: false,
  added: (_, n) => [{ kind: "n", at: 0, n }],
  restore: (_, { n }) => Number(n),
  without: () => 0
}

it.effect.each<[string, Parts, boolean]>([
  ["neither persistence nor recover", ids(), false],
  ["recover", ids({ recover: (n) => n }), true],
  ["persistence", ids({ persistence }), true]
])("a component with %s keeps its state through a simulated crash only if it says so", ([, parts, survives]) =>
  Effect.gen(function* () {
    const scenario: Scenario.Scenario = { ...Scenario.defaults, nemesis: ["crash"], nemesis_interval: 2000 }
    assert.strictEqual((yield* Simulation.simulate({ scenario, parts, workload: uniqueIds })).verdict.valid, survives)
    const { id } = yield* TestCluster.use(({ ask, restart }) =>
      ask("n0", generate).pipe(Effect.andThen(restart("n0")), Effect.andThen(ask("n0", generate)))
    ).pipe(Effect.provide(TestCluster.layer(Layer.merge(parts, Gossip.layer), { nodes: 1, seed: 1 })))
    assert.strictEqual(id, survives ? "n0-1" : "n0-0")
  })
)

it.effect("Node.runIn keeps the state of a component that has neither persistence nor recover", () =>
  Effect.gen(function* () {
    const run = runIn(Ref.makeUnsafe(State.initial), ids(), lines(init(1), message(generate)))
    assert.include((yield* Effect.andThen(run, run)).at(-1), "n1-1")
  })
)

it.effect.each([false, true])(
  "a restarted node ticks before its first message only if it has kept state: %s",
  (keeps) => {
    let ticks = 0
    const parts = ids({
      due: (n, awake) => awake + 10 * (n + 1),
      step: (n, { _tag }) => (_tag === "Tick" ? [++ticks, []] : [n, []]),
      ...(keeps && { recover: () => 0 })
    })
    return Effect.gen(function* () {
      const { request, restart } = yield* TestCluster
      yield* Effect.andThen(request("n0", generate), restart("n0"))
      yield* TestClock.adjust(10)
      assert.strictEqual(ticks, Number(keeps))
    }).pipe(Effect.provide(TestCluster.layer(parts, { nodes: 1, seed: 1 })))
  }
)

const scenario = { ...Scenario.defaults, time_limit: 200 }

const withFinalizer = (finalizer: Effect.Effect<void>, parts = ids()) =>
  Layer.merge(parts, Layer.effectDiscard(Effect.addFinalizer(() => finalizer)))

it.effect.each<[string, (parts: Parts) => Effect.Effect<unknown, Error>]>([
  ["a TestNode", (parts) => Effect.provide(Effect.void, TestNode.layer(parts, { seed: 1 }))],
  ["a TestCluster", (parts) => Effect.provide(Effect.void, TestCluster.layer(parts, { nodes: 2, seed: 1 }))],
  [
    "a crash in a TestCluster",
    (parts) =>
      Effect.provide(
        TestCluster.use(({ crash }) => crash("n0")),
        TestCluster.layer(parts, { nodes: 1, seed: 1 })
      )
  ],
  ["a simulation", (parts) => Simulation.simulate({ scenario, parts, workload: uniqueIds })],
  ["a simulation with disks", (parts) => Simulation.simulate({ scenario, parts, workload: uniqueIds, disks: true })]
])("an exception in a layer's finalizer fails %s", ([, run]) =>
  Effect.gen(function* () {
    assertMentions(yield* defectOf(run(withFinalizer(Effect.die(new Error("leak"))))), "leak")
    assert.isUndefined(yield* defectOf(run(withFinalizer(Effect.void))))
  })
)

it.effect.each<[string, Effect.Effect<void>, Partial<Scenario.Scenario>]>([
  ["sleeps", Effect.sleep(10), {}],
  ["awaits a promise", Effect.promise(() => Promise.resolve()), {}],
  ["belongs to a node on a broker", Effect.void, { publish: true }],
  [
    "belongs to a node that waits for its disk",
    Effect.void,
    { disks: true, sync_time: 500, rate: 100, max_messages: 50 }
  ]
])("a simulation runs a finalizer that %s to its end", ([, wait, changes]) =>
  Effect.gen(function* () {
    const simulate = (end: Effect.Effect<void>) =>
      Simulation.simulate({
        scenario: { ...Scenario.defaults, time_limit: 1000, ...changes },
        parts: withFinalizer(Effect.andThen(wait, end), Gossip.layer)
      })
    assertMentions(yield* defectOf(simulate(Effect.die(new Error("leak")))), "leak")
    assert.isUndefined(yield* defectOf(simulate(Effect.void)))
  })
)

it.effect("a simulation runs the finalizer of a layer whose fiber is in an uninterruptible sleep", () =>
  Effect.gen(function* () {
    const sleeper = Effect.andThen(
      Effect.addFinalizer(() => Effect.die(new Error("leak"))),
      Effect.forkScoped(Effect.forever(Effect.uninterruptible(Effect.sleep(777))))
    )
    const parts = Layer.merge(ids(), Layer.effectDiscard(sleeper))
    assertMentions(yield* defectOf(Simulation.simulate({ scenario, parts, workload: uniqueIds })), "leak")
  })
)

it.effect("a finalizer that never ends does not hang a simulation", () =>
  Simulation.simulate({ scenario, parts: withFinalizer(Effect.never), workload: uniqueIds })
)

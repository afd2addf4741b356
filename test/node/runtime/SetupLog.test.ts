/** Where setup warnings appear. A process emits each text only once, so each test has a mistake of its own. */
import { assert, it, vi } from "@effect/vitest"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Layer from "effect/Layer"
import * as Logger from "effect/Logger"
import * as References from "effect/References"
import * as TestConsole from "effect/testing/TestConsole"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import * as Search from "../../../src/harness/search/Search.ts"
import { broadcast } from "../../../src/harness/workload/Broadcast.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as SetupLog from "../../../src/node/runtime/diagnostics/SetupLog.ts"
import { body } from "../../../src/node/protocol/Message.ts"
import type * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { init, layerLog } from "./Cluster.ts"

type Parts = Layer.Layer<never, never, Node.Provided>
type Run = (parts: Parts) => Effect.Effect<unknown>

const fixed = { node_count: 2, rate: 5, time_limit: 200 }
const simulate: Run = (parts) =>
  Effect.orDie(Simulation.simulate({ parts, scenario: { ...Scenario.defaults, ...fixed } }))
const search: Run = (parts) => Effect.orDie(Search.search({ fixed, parts, runs: 2, workload: broadcast }))
const cluster: Run = (parts) =>
  Effect.orDie(Effect.provide(Effect.void, TestCluster.layer(parts, { nodes: 2, seed: 1 })))
const node: Run = (parts) =>
  TestNode.use(({ send }) => send(init(2))).pipe(Effect.provide(TestNode.layer(parts, { seed: 1 })), Effect.orDie)

const withWarning = (id: number): Parts =>
  Layer.merge(Gossip.layer, Layer.effectDiscard(SetupLog.warn(`mistake ${id}`)))

/** The process warnings that an effect emits. */
const emittedBy = <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<ReadonlyArray<string>, E, R> =>
  Effect.acquireUseRelease(
    Effect.sync(() => vi.spyOn(process, "emitWarning").mockImplementation(constVoid)),
    (spy) => Effect.map(effect, () => spy.mock.calls.map(([text]) => String(text))),
    (spy) => Effect.sync(() => spy.mockRestore())
  )

const runs: ReadonlyArray<readonly [string, Run, number]> = [
  ["TestNode", node, 1.1],
  ["TestCluster", cluster, 1.2],
  ["a simulation", simulate, 1.3],
  ["a search", search, 1.4]
]

it.effect.each(runs)("under a test console, %s emits a setup warning once", ([, run, id]) =>
  Effect.gen(function* () {
    assertEachMentions(yield* emittedBy(run(withWarning(id))), ["mistake", String(id)])
    assert.isEmpty(yield* TestConsole.logLines)
  })
)

it.effect.each(runs)("%s gives each setup warning once to a user's logger, and emits none", ([, run]) =>
  Effect.gen(function* () {
    const log: Array<string> = []
    const parts = withWarning(2.1)
    assert.isEmpty(yield* emittedBy(Effect.provide(run(parts), layerLog(log))))
    assertEachMentions(log, ["mistake", "2.1"])
  })
)

it.effect.each([
  [3.1, Logger.consoleJson],
  [3.2, Logger.withLeveledConsole(Logger.formatLogFmt)]
] as const)("the warning %d is emitted once if each node has a logger on the test console", ([id, logger]) =>
  Effect.gen(function* () {
    const parts = Layer.provide(withWarning(id), Logger.layer([logger]))
    assertEachMentions(yield* emittedBy(cluster(parts)), [String(id)])
  })
)

it.effect("on a real console, two simulations print their setup warning once, on stderr, and no other log", () =>
  Effect.gen(function* () {
    const lines: Array<string> = []
    const writeTo =
      (stream: string) =>
      (...words: ReadonlyArray<unknown>) =>
        lines.push([stream, ...words].join(" "))
    const run = simulate(Layer.merge(withWarning(4.1), Layer.effectDiscard(Effect.logError("other")))).pipe(
      Effect.provideService(Console.Console, { ...console, error: writeTo("stderr"), log: writeTo("stdout") })
    )
    assert.isEmpty(yield* emittedBy(Effect.andThen(run, run)))
    assertEachMentions(lines, ["stderr", "mistake", "4.1"])
  })
)

it.effect("the log level Error hides a setup warning, but not from a later run at the default level", () =>
  Effect.gen(function* () {
    const run = simulate(withWarning(5.1))
    assert.isEmpty(yield* emittedBy(Effect.provideService(run, References.MinimumLogLevel, "Error")))
    assertEachMentions(yield* emittedBy(run), ["5.1"])
  })
)

it.effect("a TestCluster emits one warning for an unknown destination to which all its nodes send", () =>
  Effect.gen(function* () {
    const parts = Handler.layer({
      request: body("go", {}),
      sends: [body("note", {})],
      handle: (_, { send }) => Effect.succeed([send("unstubbed", { type: "note" })])
    })
    const run = TestCluster.use(({ nodes, request }) => Effect.forEach(nodes, (name) => request(name, { type: "go" })))
    const emitted = yield* emittedBy(Effect.provide(run, TestCluster.layer(parts, { nodes: 2, seed: 1 })))
    assertEachMentions(emitted, ["unstubbed", "`others`"])
  })
)

it.effect("with Effect's default logger, a setup warning stays out of standard output", () =>
  Effect.gen(function* () {
    yield* emittedBy(SetupLog.warn("hosts"))
    assert.isEmpty(yield* TestConsole.logLines)
    assert.include((yield* TestConsole.errorLines).join(" "), "hosts")
  })
)

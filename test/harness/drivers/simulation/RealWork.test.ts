/** A simulation ends with an error if a node waits for a promise or for real I/O. */
import { createReadStream } from "node:fs"
import { assert, it } from "@effect/vitest"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as RealWork from "../../../../src/harness/drivers/simulation/RealWork.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { Fault } from "../../../../src/harness/history/History.ts"
import * as Echo from "../../../../src/harness/workload/Echo.ts"
import * as Handler from "../../../../src/node/runtime/parts/Handler.ts"
import { assertMentions } from "../../../Mentions.ts"
import { defectOf, type Parts } from "../../../node/runtime/Cluster.ts"

const echoAfter = (work: Effect.Effect<unknown>): Parts =>
  Handler.layer({
    request: Echo.Echo,
    sends: [Echo.EchoOk],
    handle: ({ echo }, { reply }) => Effect.as(work, [reply({ type: "echo_ok", echo })])
  })

const simulate = (parts: Parts, changes: Partial<Scenario.Scenario> = {}) =>
  Simulation.simulate({ scenario: { ...Scenario.defaults, time_limit: 1000, ...changes }, parts, workload: Echo.echo })

const promise = Effect.promise(() => Promise.resolve())
const realTimer = Effect.callback<void>((resume) => void setTimeout(() => resume(Effect.void), 60_000).unref())
const readStream = Effect.callback<void>((resume) => {
  createReadStream(import.meta.filename)
    .on("close", () => resume(Effect.void))
    .resume()
})

it.effect.each<[string, Parts, string]>([
  [
    "a timer that a microtask starts",
    echoAfter(Effect.callback<void>((resume) => queueMicrotask(() => setTimeout(resume, 1, Effect.void)))),
    "Timeout"
  ],
  ["I/O that a tick starts", echoAfter(readStream), "real I/O"],
  ["a promise in a handler's finalizer", echoAfter(Effect.ensuring(Effect.void, promise)), "a promise"],
  ["a promise in a handler", echoAfter(promise), "a promise"],
  ["a promise that never resolves", echoAfter(Effect.promise(() => new Promise(() => {}))), "a promise"],
  ["a promise under a timeout", echoAfter(Effect.timeoutOption(promise, 10)), "a promise"],
  ["a promise in a layer", Layer.provide(echoAfter(Effect.void), Layer.effectDiscard(promise)), "a promise"],
  ["a real timer", echoAfter(realTimer), "Timeout"]
])("a simulation dies of %s, and names the cause", ([, parts, cause]) =>
  Effect.map(defectOf(simulate(parts)), (defect) => assertMentions(defect, cause, "virtual time", "Effect.sleep"))
)

const throughDeferred = Effect.flatMap(Deferred.make<void>(), (done) => {
  void Promise.resolve().then(() => Deferred.doneUnsafe(done, Effect.void))
  return Deferred.await(done)
})
const unawaited = Effect.sync(() => void Promise.resolve().then(() => {}))

/** Waits for a fiber in virtual time, and calls `aside` in the operation that suspends. */
const waitBeside = (aside: () => void) =>
  Effect.flatMap(Effect.forkChild(Effect.sleep(1)), (sleeper) =>
    Effect.callback<void>((resume) => {
      aside()
      sleeper.addObserver(() => resume(Effect.void))
    })
  )
const throughTick = Effect.tap(Deferred.make<void>(), (done) =>
  Effect.sync(() => process.nextTick(() => Deferred.doneUnsafe(done, Effect.void)))
).pipe(Effect.flatMap(Deferred.await))

it.effect.each<[string, Effect.Effect<unknown>]>([
  ["calls nextTick beside a wait", waitBeside(() => process.nextTick(() => {}))],
  [
    "starts a promise in a microtask beside a wait, as vitest's console does,",
    waitBeside(() => queueMicrotask(() => void Promise.resolve()))
  ],
  ["waits for a tick", Effect.callback<void>((resume) => process.nextTick(resume, Effect.void))],
  ["waits for a Deferred that a tick completes", throughTick],
  ["sleeps", Effect.sleep(10)],
  ["waits for a Deferred that a resolved promise completes", throughDeferred],
  ["starts a promise, and then sleeps", Effect.andThen(unawaited, Effect.sleep(10))],
  ["starts a promise in a fiber that then ends", Effect.andThen(Effect.forkChild(unawaited), Effect.sleep(10))]
])("a handler that %s is simulated, also while the process waits for other promises", ([, work]) =>
  Effect.gen(function* () {
    yield* Effect.forkChild(Effect.forever(Effect.andThen(promise, Effect.yieldNow)))
    assert.isTrue((yield* simulate(echoAfter(work))).verdict.valid)
  })
)

it.effect.each([
  ["a promise", promise],
  ["a real timer", Effect.callback<void>((resume) => void setTimeout(resume, 1, Effect.void))]
] as const)("a node whose finalizer awaits %s survives a simulated crash", ([, close]) =>
  Effect.gen(function* () {
    const parts = Layer.merge(echoAfter(Effect.void), Layer.effectDiscard(Effect.addFinalizer(() => close)))
    const faults = [{ from: 300, to: 400, fault: Fault.Crash({ nodes: ["n0"] }) }]
    assert.isTrue((yield* simulate(parts, { faults })).verdict.valid)
  })
)

// With such an Effect, the tests above that expect an error fail.
it.effect("if Effect names the resource of a suspended fiber differently, no node is accused", () =>
  Effect.gen(function* () {
    const race = Effect.raceFirst(Effect.sleep(10), Effect.sleep(20))
    const run = Effect.provideService(simulate(echoAfter(race)), RealWork.SuspensionType, "another name")
    assert.isTrue((yield* run).verdict.valid)
  })
)

/** A simulation ends with an error if a node waits for a promise or for real I/O. */
import { assert, it } from "@effect/vitest"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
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

const simulate = (parts: Parts) =>
  Simulation.simulate({ scenario: { ...Scenario.defaults, time_limit: 1000 }, parts, workload: Echo.echo })

const promise = Effect.promise(() => Promise.resolve())
const realTimer = Effect.callback<void>((resume) => void setTimeout(() => resume(Effect.void), 60_000).unref())

it.effect.each<[string, Parts, string]>([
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

it.effect.each<[string, Effect.Effect<unknown>]>([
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

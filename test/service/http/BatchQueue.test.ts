/** The queue of batches, in virtual time. */
import { assert, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Logger from "effect/Logger"
import * as BatchQueue from "../../../src/service/http/BatchQueue.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"
import { pass } from "./Uploading.ts"

/** A queue whose turns are all taken. A batch runs until the test finishes it. */
const start = Effect.gen(function* () {
  const warnings: Array<string> = []
  const logger = Logger.layer([Logger.make(({ message }) => void warnings.push(String(message)))])
  const queue = yield* Effect.provide(BatchQueue.make, logger)
  const [begun, finished]: [Array<string>, Array<string>] = [[], []]
  const running: Array<() => void> = []
  const post = Effect.fnUntraced(function* (name: string, outcome: Effect.Effect<void, string> = Effect.void) {
    const closed = yield* Deferred.make<void>()
    const batch = Effect.callback<void>((resume) => {
      begun.push(name)
      running.push(() => resume(Effect.void))
    }).pipe(
      Effect.map(() => finished.push(name)),
      Effect.andThen(outcome)
    )
    const fiber = yield* Effect.forkDetach(
      queue.run({ clientClosed: closed, serverClosing: Deferred.makeUnsafe() }, batch),
      { startImmediately: true }
    )
    return { fiber, close: Deferred.succeed(closed, undefined) }
  })
  /** Finishes this many batches, one after the other. */
  const finish = (count: number) =>
    Effect.replicateEffect(
      Effect.suspend(() => (running.shift()?.(), pass(0))),
      count
    )
  yield* Effect.replicateEffect(post("first"), BatchQueue.maxRunning)
  begun.length = 0
  return { begun, finish, finished, post, running, warnings }
})

it.effect("500 batches whose clients wait all run, in the order of their arrival and four at a time", () =>
  Effect.gen(function* () {
    const { begun, finish, post, running, warnings } = yield* start
    const names = Arr.makeBy(500, String)
    for (const name of names) yield* post(name)
    yield* pass(3_600_000)
    for (const _ of names) {
      yield* finish(1)
      assert.lengthOf(running, 4)
    }
    assert.deepStrictEqual([begun, warnings], [names, []])
  })
)

it.effect("a queued batch gets 503 at once when its client gives up, and never runs", () =>
  Effect.gen(function* () {
    const { begun, finish, post } = yield* start
    const { close, fiber } = yield* post("abandoned")
    yield* pass(500)
    yield* close
    const error = yield* Effect.flip(Fiber.join(fiber))
    assert.propertyVal(error, "status", 503)
    assertMentions(JSON.stringify(error), "nothing was written")
    yield* finish(4)
    assert.isEmpty(begun)
  })
)

it.effect.each([0, 499])("a batch keeps its place if its client closes its side after %d ms in the queue", (ms) =>
  Effect.gen(function* () {
    const { begun, finish, post, warnings } = yield* start
    const [{ close }] = [yield* post("half-closed"), yield* post("next")]
    yield* pass(ms)
    yield* close
    yield* pass(3_600_000)
    yield* finish(2)
    assert.deepStrictEqual([begun, warnings], [["half-closed", "next"], []])
  })
)

it.effect("a batch that has begun is finished, although its client gives up and its request is interrupted", () =>
  Effect.gen(function* () {
    const { finish, finished, post, warnings } = yield* start
    const queued = yield* post("queued")
    yield* pass(1000)
    yield* finish(4)
    for (const { close, fiber } of [queued, yield* post("never queued")]) {
      yield* close
      fiber.interruptUnsafe()
    }
    yield* finish(2)
    assert.deepStrictEqual([finished.slice(4), warnings], [["queued", "never queued"], []])
  })
)

it.effect("failed, interrupted and dropped batches leave the queue with exactly four turns", () =>
  Effect.gen(function* () {
    const { finish, post, running } = yield* start
    const justAdmitted = yield* post("a")
    const interrupted = yield* post("b")
    const abandoned = yield* post("c")
    yield* post("invalid", Effect.fail("invalid"))
    yield* pass(1000)
    // This client gives up when its batch has its turn, but has not begun.
    running.shift()?.()
    yield* Effect.all([justAdmitted.close, abandoned.close, Fiber.interrupt(interrupted.fiber)])
    yield* finish(8)
    yield* Effect.replicateEffect(post("later"), 8)
    assert.lengthOf(running, 4)
  })
)

it.effect.each([1, 3])("after %d clients have given up, exactly one turn goes to the newest batch", (count) =>
  Effect.gen(function* () {
    const { begun, finish, post } = yield* start
    const abandoned = yield* Effect.replicateEffect(post("abandoned"), count)
    for (const name of "abcd") yield* post(name)
    yield* pass(1000)
    for (const { close } of abandoned) yield* close
    yield* finish(4)
    assert.strictEqual(begun.join(""), "dabc")
  })
)

it.effect("the batches of a client that sends and closes keep their order when another client gives up", () =>
  Effect.gen(function* () {
    const { begun, finish, post } = yield* start
    const abandoned = yield* post("abandoned")
    for (const name of "abc") yield* (yield* post(name)).close
    yield* Effect.all([pass(1000), abandoned.close, finish(3)])
    assert.strictEqual(begun.join(""), "abc")
  })
)

it.effect("while the oldest client gives up before every turn, every turn goes to the newest batch", () =>
  Effect.gen(function* () {
    const { begun, finish, post } = yield* start
    const clients = yield* Effect.forEach("abcdefgh", (name) => post(name))
    yield* pass(1000)
    for (const { close } of clients.slice(0, 3)) yield* Effect.andThen(close, finish(1))
    assert.strictEqual(begun.join(""), "hgf")
  })
)

it.effect("a batch without a timeout does not starve, although another client gives up before every turn", () =>
  Effect.gen(function* () {
    const { begun, finish, post } = yield* start
    for (const name of "ab") yield* post(name)
    for (let turn = 0; turn < 4; turn++) {
      const { close } = yield* post("abandoned")
      yield* pass(1000)
      yield* Effect.all([close, post("retry"), finish(1)])
    }
    assert.deepStrictEqual(begun, ["retry", "a", "retry", "b"])
  })
)

it.effect("dropped batches are logged with their count, at most once in 10 s", () =>
  Effect.gen(function* () {
    const { post, warnings } = yield* start
    const clients = yield* Effect.replicateEffect(post("abandoned"), 8)
    yield* pass(1000)
    for (const { close } of clients) yield* Effect.andThen(close, pass(1200))
    assertEachMentions(warnings, ["dropped 1"])
    yield* pass(60_000)
    assertEachMentions(warnings, ["dropped 1"], ["dropped 7"])
  })
)

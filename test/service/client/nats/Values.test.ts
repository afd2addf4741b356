/** `read` at a node that restarts or learns values between two requests, and `watch` at a node with large values. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Logger from "effect/Logger"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import * as CallError from "../../../../src/node/runtime/contract/CallError.ts"
import type { Client } from "../../../../src/service/client/Client.ts"
import * as Values from "../../../../src/service/client/nats/Values.ts"
import type { Requests } from "../../../../src/service/nats/Requests.ts"
import { assertEachMentions } from "../../../Mentions.ts"

const status = { node: "a", nodes: ["a"], current: true, ready: true }

const collect = (pages: Client["values"]) =>
  Stream.runCollect(Stream.flattenIterable(Stream.map(pages, ({ values }) => values)))

it.effect.each([
  { later: [1, null, 3, 4, 5], isComplete: true },
  { later: [3, 4, 1, null], isComplete: false },
  { later: [3, null, 1, 4], isComplete: false },
  { later: [4], isComplete: false }
])("read returns all values or fails, if the node has $later after the first page", ({ isComplete, later }) =>
  Effect.gen(function* () {
    const ask: Requests["ask"] = (_, { reply, request }) => {
      const all = request["after"] === 0 ? [1, null, 3, 4] : later
      const from = Math.min(Number(request["after"] ?? 0), all.length)
      const messages = all.slice(from, from + 2)
      const started = all === later && !isComplete ? 2 : 1
      const body = { type: `${request.type}_ok`, ...status, messages, next: from + messages.length, started }
      return Effect.orDie(Schema.decodeEffect(reply)(body))
    }
    const { values } = Values.make({ ask, askAll: () => Effect.never }, "a")
    const result = yield* Effect.result(collect(values))
    assert.deepStrictEqual<unknown>(Result.getOrUndefined(result), isComplete ? later : undefined)
  })
)

/** Reads in pages of two values. `valuesAt` gives the node's values for each request; request 0 is for the status. */
const readFrom = (valuesAt: (request: number) => ReadonlyArray<number>, ready = true) => {
  let requests = 0
  const ask: Requests["ask"] = (_, { reply, request }) =>
    Effect.suspend(() => {
      assert.isBelow(requests, 100, "read does not end")
      const all = valuesAt(requests++)
      const from = Math.min(Number(request["after"] ?? 0), all.length)
      const messages = all.slice(from, from + 2)
      const body = { type: `${request.type}_ok`, ...status, ready, messages, next: from + messages.length }
      return Effect.orDie(Schema.decodeEffect(reply)(body))
    })
  return collect(Values.make({ ask, askAll: () => Effect.never }, "a").values)
}

const range = (length: number) => Array.from({ length }, (_, index) => index)

it.effect.each([1, 10])("read ends while %i values arrive for each request", (rate) =>
  Effect.gen(function* () {
    const values = yield* readFrom((request) => range(5 + rate * request))
    assert.isAtLeast(values.length, 5 + rate)
    assert.deepStrictEqual(values, range(values.length))
  })
)

it.effect.each([0, 1, 2, 3, 8])("read returns all %i values of a node that syncs after its status", (count) =>
  Effect.gen(function* () {
    assert.deepStrictEqual(yield* readFrom((request) => range(request === 0 ? 0 : count)), range(count))
  })
)

it.effect("read fails if the node restarts with only the first of the values that it has counted", () =>
  Effect.gen(function* () {
    const error = yield* Effect.flip(readFrom((request) => range(request <= 3 ? 8 : 4)))
    assert.strictEqual(error._tag, "ClientError")
  })
)

it.effect("read ends while values keep arriving at a node that stays behind its peers", () =>
  Effect.gen(function* () {
    const values = yield* readFrom((request) => range(5 + request), false)
    assert.isAtLeast(values.length, 6)
    assert.deepStrictEqual(values, range(values.length))
  })
)

it.effect("watch skips only the values that are too large, and reports each once, even if it starts over", () =>
  Effect.gen(function* () {
    const all = ["a", "large", "b", "large", "large", "c"]
    const printed = new Array<unknown>()
    const warnings = new Array<string>()
    let hasHitBug = false
    const ask: Requests["ask"] = (_, { reply, request }) => {
      const crash = (text: string) => Effect.fail(new CallError.Crash({ dest: "a", request: request.type, text }))
      const from = Math.min(Number(request["after"] ?? 0), all.length)
      const messages = all.slice(from, from + Number(request["limit"] ?? 2))
      if (request["after"] === all.length) return Effect.never
      if (request.type === "read" && messages.includes("large")) return crash("too large; a read may ask for a part")
      if (messages.includes("c") && !hasHitBug) return ((hasHitBug = true), crash("a bug"))
      const body = { type: `${request.type}_ok`, ...status, messages, next: from + messages.length }
      return Effect.orDie(Schema.decodeEffect(reply)(body))
    }
    const { watchValues } = Values.make({ ask, askAll: () => Effect.never }, "a")
    const watcher = yield* Stream.runForEach(watchValues, (page) => Effect.sync(() => printed.push(...page))).pipe(
      Effect.provide(Logger.layer([Logger.make(({ message }) => void warnings.push(String(message)))])),
      Effect.forkChild
    )
    yield* TestClock.adjust("10 seconds")
    yield* Fiber.interrupt(watcher)
    assert.deepStrictEqual(printed, ["a", "b", "a", "b", "c"])
    const tooLarge = ["2", "4", "5"].map((index) => [index, "max_payload", "restart"])
    assertEachMentions(warnings, ...tooLarge, ["a bug"], ["resumed"])
  })
)

/** Watches a node whose fields the test changes. No request fails, as if the watcher were paused during a restart. */
const watchStub = Effect.fnUntraced(function* (node: {
  values: ReadonlyArray<string>
  started: number
  current: boolean
}) {
  const printed = new Array<unknown>()
  const log = new Array<string>()
  const ask: Requests["ask"] = (_, { reply, request }) =>
    Effect.suspend(() => {
      const { current, started, values } = node
      const messages = values.slice(Number(request["after"] ?? 0))
      const body = { type: `${request.type}_ok`, ...status, current, messages, next: values.length, started }
      return Effect.orDie(Schema.decodeEffect(reply)(body))
    })
  const { watchValues } = Values.make({ ask, askAll: () => Effect.never }, "a")
  yield* Stream.runForEach(watchValues, (page) => Effect.sync(() => printed.push(...page))).pipe(
    Effect.provide(Logger.layer([Logger.make(({ message }) => void log.push(String(message)))])),
    Effect.forkChild
  )
  yield* TestClock.adjust("1 second")
  return { printed, log }
})

it.effect.each([["x"], ["x", "b"], ["x", "b", "y"]].map((values) => ({ values })))(
  "watch skips no value if its node restarts empty, and then has $values",
  ({ values }) =>
    Effect.gen(function* () {
      const node = { values: ["a", "b"], started: 1, current: true }
      const { printed } = yield* watchStub(node)
      Object.assign(node, { values, started: 2 })
      yield* TestClock.adjust("1 second")
      assert.deepStrictEqual(printed, ["a", "b", ...values])
    })
)

it.effect("watch reads each value once from a node that keeps running, and logs when that node is current again", () =>
  Effect.gen(function* () {
    const node = { values: ["a"], started: 1, current: false }
    const { log, printed } = yield* watchStub(node)
    Object.assign(node, { values: ["a", "b"], current: true })
    yield* TestClock.adjust("3 seconds")
    assert.deepStrictEqual(printed, ["a", "b"])
    assertEachMentions(log, ["not current"], ["current again"])
  })
)

it.effect.each([
  { given: undefined, current: ["b"], expected: { values: ["b"], isCurrent: true } },
  { given: undefined, current: [], expected: { values: ["a"], isCurrent: false } },
  { given: "a", current: ["b"], expected: { values: ["a"], isCurrent: false } }
])("if $current are current, read at the node $given returns $expected", ({ current, expected, given }) =>
  Effect.gen(function* () {
    const statusOf = (node: string) => ({
      ...status,
      node,
      nodes: ["a", "b"],
      current: current.some((one) => one === node)
    })
    // The queue group always chooses the node a.
    const ask = (node = "a") => Effect.succeed({ ...statusOf(node), messages: [node], next: 1 })
    const askAll = () => Effect.succeed({ replies: ["a", "b"].map(statusOf), errors: [] })
    const { values } = Values.make({ ask, askAll } as unknown as Requests, given)
    assert.deepStrictEqual(yield* Stream.runCollect(values), [expected])
  }).pipe(Effect.provide(Logger.layer([])))
)

/** The warning of an error reply that nobody handles. */
import { assert, it, vi } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Layer from "effect/Layer"
import * as Metric from "effect/Metric"
import * as TestClock from "effect/testing/TestClock"
import * as TestConsole from "effect/testing/TestConsole"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { replyTo, TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import type { RawBody } from "../../../src/node/protocol/Wire.ts"
import * as Metrics from "../../../src/node/runtime/diagnostics/Metrics.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Rpc from "../../../src/node/runtime/loop/Rpc.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { init, layerLog, message, type Parts } from "./Cluster.ts"

const error = (fields: RawBody, peer = "n2") => message({ type: "error", in_reply_to: 3, msg_id: 4, ...fields }, peer)

/** The log of a node during a test. */
const logOf = <E>(parts: Parts, test: (node: TestNode["Service"]) => Effect.Effect<unknown, E>) => {
  const log: Array<string> = []
  return TestNode.use((node) => Effect.andThen(node.send(init(2)), test(node))).pipe(
    Effect.provide(Layer.provide(TestNode.layer(parts, { seed: 1 }), layerLog(log))),
    Effect.as(log)
  )
}

const logAfter = (...errors: Parameters<TestNode["Service"]["send"]>) =>
  logOf(Gossip.layer, ({ send }) => Effect.map(send(...errors), assert.isEmpty))

it.effect("a node logs its first unhandled error 10 and its first error 12, and counts every error as late", () =>
  Effect.gen(function* () {
    const log = yield* logAfter(
      error({ code: 10, text: "gossip: unknown" }),
      error({ code: 10, text: "another type" }, "n3"),
      error({ code: 12, text: "ttl: Expected number" }, "n3"),
      error({ code: 12, text: "another field" })
    )
    assertEachMentions(log, ["n2", "10", "gossip: unknown"], ["n3", "12", "ttl: Expected number"])
    assert.deepStrictEqual(yield* Metrics.report, { replies_late: 4 })
  }).pipe(Effect.provideService(Metric.MetricRegistry, new Map()))
)

it.effect.each([{ code: 0 }, { code: 11 }, { code: 13 }, { code: 22 }, { code: "10" }, {}, { type: "no", code: 10 }])(
  "an unhandled reply with %j is not logged",
  (fields) => Effect.map(logAfter(error({ text: "no", ...fields })), assert.isEmpty)
)

it.effect.each([undefined, null, { toString: 1 }])("error 10 with the text %j is logged by its code", (text) =>
  Effect.map(logAfter(error({ code: 10, ...(text !== undefined && { text }) })), (log) =>
    assertEachMentions(log, ["n2", "10"])
  )
)

it.effect("a peer's name and text are logged as one short line without control characters", () =>
  Effect.gen(function* () {
    const hostile = `begin\n\t\u001b[2J\u009b\u202e${"\0".repeat(100_000)}end`
    const [line = ""] = yield* logAfter(error({ code: 12, text: hostile }, hostile))
    assert.match(line, /^begin.*end.*begin.*end/)
    assert.match(line, /^[ -~…]{1,600}$/)
  })
)

const Go = Message.body("go", {})
const Note = Message.body("note", {})
const caller = Handler.layer({
  request: Go,
  handle: () => Effect.ignore(Rpc.call("n2", { type: "note" }, { sends: Note, reply: Note }))
})
const errorHandler = Handler.layer({ request: Message.ErrorReply, handle: () => Effect.void })

/** Answers a call with error 10 after a delay. */
const refuseCall = (delayMs: number) =>
  Effect.fnUntraced(function* ({ send }: TestNode["Service"]) {
    const calls = yield* send(message({ type: "go" }))
    assert.lengthOf(calls, 1)
    yield* TestClock.adjust(delayMs)
    for (const call of calls) yield* send(replyTo(call, { type: "error", code: 10, text: "note: unknown" }))
  })

it.effect("error 10 is not logged if a call gets it, but is logged if that call has timed out", () =>
  Effect.gen(function* () {
    assert.isEmpty(yield* logOf(caller, refuseCall(0)))
    assertEachMentions(yield* logOf(caller, refuseCall(2000)), ["n2", "10", "note: unknown"])
  })
)

it.effect("error 10 is not logged if a part handles errors", () =>
  Effect.gen(function* () {
    assert.isEmpty(yield* logOf(errorHandler, ({ send }) => send(error({ code: 10, text: "no" }))))
    assert.isEmpty(yield* logOf(Layer.merge(caller, errorHandler), refuseCall(2000)))
  })
)

it.effect("a TestCluster shows a refused message on standard error, even with Effect's default logger", () =>
  Effect.gen(function* () {
    const emitWarning = yield* Effect.acquireRelease(
      Effect.sync(() => vi.spyOn(process, "emitWarning").mockImplementation(constVoid)),
      (spy) => Effect.sync(() => spy.mockRestore())
    )
    const sender = Handler.layer({
      request: Go,
      sends: [Note],
      handle: (_, { send }) => Effect.succeed([send("n1", { type: "note" })])
    })
    const test = TestCluster.use(({ request }) => request("n0", { type: "go" }))
    yield* Effect.provide(test, TestCluster.layer(sender, { nodes: 2, seed: 1 }))
    assertEachMentions(emitWarning.mock.calls.map(String), ["n1", "10", "note"])
    assert.isEmpty(yield* TestConsole.logLines)
    assert.include((yield* TestConsole.errorLines).join(), "note")
  })
)

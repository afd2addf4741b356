/** What a node does with the results that `Effect<void>` and plain JavaScript allow. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import { TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import * as State from "../../../src/node/runtime/step/State.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { init, layerLog, lines, message, type Parts, runIn } from "./Cluster.ts"

const Go = Message.body("go", {})
const Ok = Message.body("ok", {})
const { call, reply, send } = Output.of<typeof Ok.Type>()
const ok = reply({ type: "ok" })

const handler = (work: Effect.Effect<void>, sends = [Ok]) => Handler.layer({ request: Go, sends, handle: () => work })

/** Sends `go` twice, and then `init`, whose reply shows that the node still runs. */
const run = (parts: Parts) => {
  const log: Array<string> = []
  return Effect.gen(function* () {
    const { defects, send: deliver } = yield* TestNode
    yield* deliver(init(1))
    const sent = yield* deliver(message({ type: "go", msg_id: 2 }), message({ type: "go", msg_id: 3 }))
    assert.lengthOf(yield* deliver(init(1)), 1)
    return { log, defects: yield* defects, replies: sent.map(({ body }) => body["code"] ?? body["type"]) }
  }).pipe(Effect.provide(Layer.provide(TestNode.layer(parts, { seed: 1 }), layerLog(log))))
}

const withoutOutputs: ReadonlyArray<{ name: string; work: Effect.Effect<void> }> = [
  { name: "the value of Ref.set", work: Ref.set(Ref.makeUnsafe(0), 1) },
  { name: "a list of undefined", work: Effect.forEach([1, 2], () => Effect.void) },
  { name: "a number", work: Effect.succeed(0) },
  { name: "null", work: Effect.succeed(null) },
  { name: "data of a type that it does not send", work: Effect.succeed({ type: "other" }) },
  { name: "data with the tag of an output", work: Effect.succeed([{ _tag: "Count", metric: "visits" }]) }
]

it.effect.each(withoutOutputs)("a handler that returns $name sends and logs nothing", ({ work }) =>
  Effect.gen(function* () {
    for (const sends of [[], [Ok]]) {
      assert.deepStrictEqual(yield* run(handler(work, sends)), { log: [], defects: [], replies: [] })
    }
  })
)

it.effect.each([{ result: undefined }, { result: [] }, { result: [ok] }])(
  "a handler with `sends` that returns $result gets no warning",
  ({ result }) =>
    Effect.gen(function* () {
      assert.deepStrictEqual((yield* run(handler(Effect.succeed(result)))).log, [])
    })
)

const mistakes = [
  { name: "a bare body", result: { type: "ok" }, facts: ["list"] },
  { name: "a bare body in a list", result: [{ type: "ok" }], facts: ["index 0"] },
  { name: "a Promise", result: Promise.resolve([ok]) as unknown, facts: ["Promise"] },
  { name: "an output outside a list", result: ok, facts: ["list"] },
  { name: "false before an output", result: [false, ok], facts: ["false", "index 0"] },
  { name: "undefined after an output", result: [ok, undefined], facts: ["undefined", "index 1"] },
  { name: "lists of outputs in a list", result: [[ok], [ok]], facts: ["index 0"] },
  { name: "a nested list after an output", result: [ok, [ok]], facts: ["index 1"] }
]

it.effect.each([...mistakes, { name: "a call", result: [call("n2", { type: "ok" })], facts: ["Rpc.call"] }])(
  "a handler that returns $name has a defect, and the node goes on",
  ({ facts, result }) =>
    Effect.gen(function* () {
      const { log, replies } = yield* run(handler(Effect.succeed(result)))
      assert.deepStrictEqual(replies, [13, 13])
      assertEachMentions(log, ["handler of go", ...facts], ["handler of go", ...facts])
    })
)

it.effect.each(mistakes)("a component that returns $name has a defect, and keeps its state", ({ facts, result }) =>
  Effect.gen(function* () {
    const { log, replies } = yield* run(
      Component.layer({
        name: "careless",
        requests: Message.union(Go),
        sends: Message.union(Ok),
        initial: 0,
        step: (count, { _tag }) => [count + 1, count === 0 && _tag === "Received" ? (result as never) : []]
      })
    )
    assert.deepStrictEqual(replies, [13, 13])
    assertEachMentions(log, ["careless", ...facts], ["careless", ...facts])
  })
)

/**
 * At `event`, a component answers the request `go` and sends to a peer. It passes the stored request if `isAddressed`.
 */
const answerAt = Effect.fnUntraced(function* (event: string, isAddressed: boolean) {
  const parts = Component.layer({
    name: "late",
    requests: Message.union(Go),
    sends: Message.union(Ok),
    returns: Message.union(Ok),
    initial: undefined as Component.Received<unknown> | undefined,
    due: (stored, awake) => (stored !== undefined && event === "Tick" ? awake : undefined),
    step: (stored, input) => {
      if (input._tag === "Received") return [input, [call("n3", { type: "ok" }, { timeout: 5 })]]
      if (input._tag !== event) return [stored, []]
      return [undefined, [reply({ type: "ok" }, isAddressed ? stored : undefined), send("n2", { type: "ok" })]]
    }
  })
  const log: Array<string> = []
  const node = runIn(Ref.makeUnsafe(State.initial), parts, lines(init(3), message({ type: "go", msg_id: 2 })))
  const sent = yield* Effect.provide(node, layerLog(log))
  return { log, destinations: sent.slice(2).map((line) => JSON.parse(line).dest) }
})

it.live.each(["Tick", "Returned"])("reply(body) at %s is a defect, unless it is given the stored request", (event) =>
  Effect.gen(function* () {
    const { destinations, log } = yield* answerAt(event, false)
    assert.isEmpty(destinations)
    assertEachMentions(log, ["late", "reply(body)", event, "reply(body, storedInput)"])
    assert.deepStrictEqual(yield* answerAt(event, true), { log: [], destinations: ["c1", "n2"] })
  })
)

it.live("reply(body) at Ended is dropped without a defect, and the step's other messages are sent", () =>
  Effect.map(answerAt("Ended", false), (outcome) => assert.deepStrictEqual(outcome, { log: [], destinations: ["n2"] }))
)

/** The reply deadline: requests that take longer than `Node.LatestReply` allows. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import * as Schema from "effect/Schema"
import * as TestClock from "effect/testing/TestClock"
import * as KvCounter from "../../../docs/examples/kv-counter.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import { RequestError } from "../../../src/node/runtime/contract/RequestError.ts"
import { body, union } from "../../../src/node/protocol/Message.ts"
import type { Envelope } from "../../../src/node/protocol/Wire.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { replyTo, TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import { pnCounter } from "../../../src/harness/workload/Counter.ts"
import { init, layerLog, message, type Parts } from "./Cluster.ts"

const Work = body("work", { ms: Schema.Int })
const WorkOk = body("work_ok", {})
const Done = body("done", {})

const deadline = Layer.succeed(Node.LatestReply, "4 seconds")

/** A node that answers within 4 seconds. What it logs goes to `log`. */
const node = (parts: Parts, log: Array<string> = []) =>
  Layer.provide(TestNode.layer(Layer.merge(parts, deadline), { seed: 1 }), layerLog(log))

/** A handler that sleeps, records the duration in `done`, replies, and notifies n2. */
const worker = (done: Ref.Ref<ReadonlyArray<number>>, wrap: <A>(work: Effect.Effect<A>) => Effect.Effect<A>) =>
  Handler.layer({
    request: Work,
    sends: [WorkOk, Done],
    handle: ({ ms }, { reply, send }) =>
      Effect.sleep(ms).pipe(
        Effect.andThen(Ref.update(done, (all) => [...all, ms])),
        wrap,
        Effect.as([reply({ type: "work_ok" }), send("n2", { type: "done" })])
      )
  })

const work = (ms: number, msg_id: number) => message({ type: "work", ms, msg_id })
const summarize = (sent: ReadonlyArray<Envelope>) =>
  sent.map(({ body: { code, in_reply_to, type } }) => [type, code, in_reply_to])

describe("a node with a reply deadline", () => {
  it.effect.each([
    { way: "interrupted", wrap: <A>(effect: Effect.Effect<A>) => effect, done: [3999] },
    { way: "left to finish if it is uninterruptible", wrap: Effect.uninterruptible, done: [3999, 4001] }
  ])("a client gets error 0 at the reply deadline, and the handler is $way", ({ done, wrap }) =>
    Effect.gen(function* () {
      const noted = yield* Ref.make<ReadonlyArray<number>>([])
      const log: Array<string> = []
      yield* Effect.gen(function* () {
        const test = yield* TestNode
        assert.lengthOf(yield* test.send(init(2), work(3999, 2), work(4001, 3)), 1)
        yield* TestClock.adjust(3999)
        assert.deepStrictEqual(summarize(yield* test.sent), [
          ["work_ok", undefined, 2],
          ["done", undefined, undefined]
        ])
        yield* TestClock.adjust(1)
        const late = yield* test.sent
        assert.deepStrictEqual(summarize(late), [["error", 0, 3]])
        assert.match(String(late[0]?.body["text"]), /^work: .*4s/)
        yield* TestClock.adjust(10_000)
        assert.deepStrictEqual([yield* test.sent, yield* Ref.get(noted), log], [[], done, []])
      }).pipe(Effect.provide(node(worker(noted, wrap), log)))
    })
  )

  it.effect("a component's reply after the deadline is dropped and logged", () =>
    Effect.suspend(() => {
      const log: Array<string> = []
      const Ask = body("ask", {})
      const Sent = union(body("ask_ok", {}), body("question", {}))
      const Answer = body("answer", {})
      const { call, reply } = Output.of<typeof Sent.Type>()
      const asker = Component.layer({
        name: "asker",
        requests: union(Ask),
        sends: Sent,
        returns: union(Answer),
        initial: { client: undefined as Component.Received<typeof Ask.Type> | undefined },
        step: (state, input) => {
          if (input._tag === "Received")
            return [{ client: input }, [call("n2", { type: "question" }, { timeout: 9000 })]]
          return [state, input._tag === "Returned" ? [reply({ type: "ask_ok" }, state.client)] : []]
        }
      })
      return Effect.gen(function* () {
        const test = yield* TestNode
        yield* test.send(init(2))
        for (const { answered, wait } of [
          { wait: 4000, answered: ["ask_ok"] },
          { wait: 4001, answered: [] }
        ]) {
          const [question] = yield* test.send(message({ type: "ask", msg_id: 2 }))
          if (question === undefined) return assert.fail("nobody was asked")
          yield* TestClock.adjust(wait)
          const sent = yield* test.send(replyTo(question, { type: "answer" }))
          assert.deepStrictEqual(
            sent.map(({ body: { type } }) => type),
            answered
          )
        }
        assert.lengthOf(log, 1)
        assert.include(log[0], "ask_ok to c1")
      }).pipe(Effect.provide(node(asker, log)))
    })
  )

  it.live("the kv-counter example replies before its clients time out, even under contention", () =>
    Effect.gen(function* () {
      const scenario = { ...Scenario.defaults, node_count: 5, rate: 50, latency: 200 }
      const { history, verdict } = yield* Simulation.simulate({
        scenario,
        parts: KvCounter.parts,
        workload: pnCounter
      })
      const waits = history.operations.map(({ completed, invoked }) => completed - invoked)
      assert.isAbove(Math.max(...waits), 4000)
      assert.isBelow(Math.max(...waits), 5000)
      assert.deepStrictEqual([verdict.valid, verdict.complete, verdict.problems], [true, true, []])
    })
  )
})

it.effect.each<[string, <A>(work: Effect.Effect<A>) => Effect.Effect<A>]>([
  ["in a finalizer", (sleep) => Effect.ensuring(sleep, Effect.die("NoSuchLease"))],
  [
    "after a refusal",
    (sleep) =>
      sleep.pipe(
        Effect.ensuring(Effect.die(new RequestError({ code: 11, text: "busy" }))),
        Effect.ensuring(Effect.die("NoSuchLease"))
      )
  ],
  ["while it is uninterruptible", (sleep) => Effect.uninterruptible(Effect.andThen(sleep, Effect.die("NoSuchLease")))]
])("a handler that dies %s after its deadline is a defect, and its client gets only the timeout", ([, wrap]) =>
  Effect.gen(function* () {
    const { defects, send, sent } = yield* TestNode
    yield* send(init(2), work(5000, 2))
    yield* TestClock.adjust(6000)
    assert.deepStrictEqual(summarize(yield* sent), [["error", 0, 2]])
    assert.deepStrictEqual(
      (yield* defects).map(({ cause }) => cause),
      ["NoSuchLease"]
    )
    assert.lengthOf(yield* send(init(2)), 1)
  }).pipe(Effect.provide(node(worker(Ref.makeUnsafe<ReadonlyArray<number>>([]), wrap))))
)

it.effect("a RequestError that a handler throws after its deadline is no defect", () => {
  const refusal = Effect.die(new RequestError({ code: 11, text: "busy" }))
  const parts = worker(Ref.makeUnsafe<ReadonlyArray<number>>([]), Effect.ensuring(refusal))
  return Effect.gen(function* () {
    const { defects, send } = yield* TestNode
    yield* send(init(2), work(5000, 2))
    yield* TestClock.adjust(6000)
    assert.isEmpty(yield* defects)
  }).pipe(Effect.provide(node(parts)))
})

/** Calls: what is sent, how each call ends, that ended calls are removed, and their type errors. */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Deferred from "effect/Deferred"
import * as Fiber from "effect/Fiber"
import * as HashMap from "effect/HashMap"
import * as Layer from "effect/Layer"
import * as Metric from "effect/Metric"
import * as Ref from "effect/Ref"
import * as Result from "effect/Result"
import * as Schedule from "effect/Schedule"
import * as Schema from "effect/Schema"
import * as TestClock from "effect/testing/TestClock"
import * as CallError from "../../../src/node/runtime/contract/CallError.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Metrics from "../../../src/node/runtime/diagnostics/Metrics.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import * as Rpc from "../../../src/node/runtime/loop/Rpc.ts"
import * as State from "../../../src/node/runtime/step/State.ts"
import { replyTo, TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import { body, ErrorCode, ErrorReply, union } from "../../../src/node/protocol/Message.ts"
import type { Answer, Envelope, RawBody } from "../../../src/node/protocol/Wire.ts"
import { awake, read, Read, ReadOk } from "./Calls.ts"
import { actionsOf, assemble, counted, init, layerLog, lines, message, type Parts, runIn } from "./Cluster.ts"

const Get = body("get", { key: Schema.String })
const GetOk = body("get_ok", { value: Schema.Json })

/** Answers `get` with the key's value in `seq-kv`. */
const get = Handler.layer({
  request: Get,
  sends: [GetOk],
  handle: ({ key }, { reply }) =>
    Rpc.call("seq-kv", { type: "read", key }, { sends: Read, reply: ReadOk, timeout: "500 millis" }).pipe(
      Effect.map(({ value }) => [reply({ type: "get_ok", value })]),
      Effect.catchTag("KeyDoesNotExist", () => Effect.succeed([reply({ type: "get_ok", value: null })]))
    )
})

const lateReplies = Effect.map(Metrics.report, ({ replies_late }) => replies_late ?? 0)
const withFreshMetrics = <A, E, R>(effect: Effect.Effect<A, E, R>) =>
  Effect.suspend(() => Effect.provideService(effect, Metric.MetricRegistry, new Map()))

const node = (parts: Parts = get) => TestNode.layer(parts, { seed: 1 })

const ask = (key: string, msg_id: number) => message({ type: "get", key, msg_id })

describe("Rpc", () => {
  it.effect("a handler calls a service and answers its client with what the service says", () =>
    Effect.gen(function* () {
      const test = yield* TestNode
      const [, call] = yield* test.lines(init(1), ask("x", 2))
      const id = /"msg_id": (\d{16})\}/.exec(call ?? "")?.[1]
      assert.strictEqual(call, `{"src": "n1", "dest": "seq-kv", "body": {"type": "read", "key": "x", "msg_id": ${id}}}`)
      assert.deepStrictEqual(
        yield* test.lines({
          src: "seq-kv",
          dest: "n1",
          body: { type: "read_ok", value: 7, in_reply_to: Number(id), msg_id: 4 }
        }),
        [`{"src": "n1", "dest": "c1", "body": {"type": "get_ok", "value": 7, "in_reply_to": 2, "msg_id": 1}}`]
      )
    }).pipe(Effect.provide(node()))
  )

  it.effect("an error reply can be caught by its name, and others reach the client with their code", () =>
    Effect.gen(function* () {
      const test = yield* TestNode
      yield* test.send(init(1))
      const answer = Effect.fnUntraced(function* (error: RawBody) {
        const [call] = yield* test.send(ask("x", 2))
        if (call === undefined) return assert.fail("nobody was called")
        const [reply] = yield* test.send(replyTo(call, { type: "error", ...error }))
        return reply?.body
      })
      assert.strictEqual((yield* answer({ code: 20, text: "no x" }))?.["value"], null)
      const { code, text, type } = (yield* answer({ code: 11, text: "later" })) ?? {}
      assert.deepStrictEqual([type, code], ["error", 11])
      assert.match(String(text), /read.*seq-kv.*later.*11/)
    }).pipe(Effect.provide(node()))
  )

  it.effect("a call without a reply fails with Timeout after a second, and its late reply is counted and dropped", () =>
    Effect.gen(function* () {
      const { calls, run, send, sent } = yield* awake
      const calling = yield* Effect.forkChild(Effect.flip(run(read("x"))))
      yield* TestClock.adjust(999)
      assert.strictEqual(yield* calls, 1)
      const [call] = yield* sent
      yield* TestClock.adjust(1)
      const error = yield* Fiber.join(calling)
      assert.instanceOf(error, CallError.Timeout)
      assert.deepStrictEqual([error.code, error.definite], [0, false])
      assert.match(error.message, /read.*seq-kv.*1s.*code 0/)
      assert.deepStrictEqual([yield* calls, yield* lateReplies], [0, 0])
      if (call === undefined) return assert.fail("nobody was called")
      assert.deepStrictEqual(yield* send(replyTo(call, { type: "read_ok", value: 1, msg_id: 3 })), [])
      assert.strictEqual(yield* lateReplies, 1)
    }).pipe(withFreshMetrics)
  )

  it.effect("a call retried by a schedule gets a new message id each time", () =>
    Effect.gen(function* () {
      const { calls, run, send, sent } = yield* awake
      const calling = yield* Effect.forkChild(
        run(Effect.retry(read("x"), Schedule.max([Schedule.spaced("100 millis"), Schedule.recurs(3)])))
      )
      yield* TestClock.adjust(2500)
      const all = yield* sent
      const [first, , third] = all
      if (first === undefined || third === undefined) return assert.fail("there were no three calls")
      const id = Number(first.body["msg_id"])
      assert.deepStrictEqual(
        all.map((one) => one.body["msg_id"]),
        [id, id + 1, id + 2]
      )
      yield* send(replyTo(first, { type: "read_ok", value: "late" }))
      yield* send(replyTo(third, { type: "read_ok", value: "in time" }))
      assert.strictEqual((yield* Fiber.join(calling)).value, "in time")
      assert.strictEqual(yield* calls, 0)
    })
  )

  it.effect("a reply to a killed process does not complete a call of its successor", () =>
    Effect.gen(function* () {
      /** Starts a process, which calls seq-kv at once. */
      const start = Effect.fnUntraced(function* (seed: string) {
        const test = Context.get(yield* Layer.build(Layer.fresh(TestNode.layer(get, { seed }))), TestNode)
        const [, call] = yield* test.send(init(1), ask("x", 2))
        return { ...test, call: call ?? assert.fail("nobody was called") }
      })
      const killed = yield* start("first")
      const next = yield* start("second")
      assert.deepStrictEqual(yield* next.send(replyTo(killed.call, { type: "read_ok", value: "to the first" })), [])
      const [answer] = yield* next.send(replyTo(next.call, { type: "read_ok", value: "to the second" }))
      assert.strictEqual(answer?.body["value"], "to the second")
    })
  )

  it.effect("an interrupted call is removed from the pending calls", () =>
    Effect.gen(function* () {
      const { calls, run } = yield* awake
      const calling = yield* Effect.forkChild(run(read("x")), { startImmediately: true })
      assert.strictEqual(yield* calls, 1)
      yield* Fiber.interrupt(calling)
      assert.strictEqual(yield* calls, 0)
    })
  )

  it.effect("a reply completes a call only if it comes from the callee with the call's id, and only once", () =>
    Effect.gen(function* () {
      const { calls, run, send, sent } = yield* awake
      const calling = yield* Effect.forkChild(run(read("x")), { startImmediately: true })
      const [call] = yield* sent
      if (call === undefined) return assert.fail("nobody was called")
      const reply = replyTo(call, { type: "read_ok", value: "right" })
      yield* send(
        { ...reply, src: "lin-kv" },
        { ...reply, body: { ...reply.body, in_reply_to: Number(call.body["msg_id"]) + 99 } },
        { ...reply, body: { ...reply.body, in_reply_to: "1" } }
      )
      assert.deepStrictEqual([yield* calls, yield* lateReplies], [1, 3])
      yield* send(reply, { ...reply, body: { ...reply.body, value: "again" } })
      assert.strictEqual((yield* Fiber.join(calling)).value, "right")
      assert.strictEqual(yield* lateReplies, 4)
    }).pipe(withFreshMetrics)
  )

  it.effect("a late error reply to a call is not taken for the reply to another message", () => {
    const Errors = body("errors", {})
    const ErrorsOk = body("errors_ok", { codes: Schema.Array(Schema.Int) })
    const { reply } = Output.of<typeof ErrorsOk.Type>()
    const errors = Component.layer({
      name: "errors",
      requests: union(ErrorReply, Errors),
      sends: union(ErrorsOk),
      initial: Arr.empty<number>(),
      step: (codes, input) => {
        if (input._tag !== "Received") return [codes, []]
        return input.message.type === "error"
          ? [[...codes, input.message.code], []]
          : [codes, [reply({ type: "errors_ok", codes })]]
      }
    })
    return Effect.gen(function* () {
      const { send, sent } = yield* TestNode
      const [, call] = yield* send(init(1), ask("x", 1))
      if (call === undefined) return assert.fail("nobody was called")
      yield* TestClock.adjust("1 second")
      const [refused] = yield* sent
      if (refused === undefined) return assert.fail("the client got no answer")
      yield* send(replyTo(call, { type: "error", code: 10, text: "late" }))
      yield* send(replyTo(refused, { type: "error", code: 11, text: "to another message" }))
      const [seen] = yield* send(message({ type: "errors", msg_id: 2 }))
      assert.deepStrictEqual(seen?.body["codes"], [11])
      assert.strictEqual(yield* lateReplies, 1)
    }).pipe(Effect.provide(node(Layer.merge(get, errors))), withFreshMetrics)
  })

  /** The failure of a call whose reply has these fields. */
  const failureFor = Effect.fnUntraced(function* (text: string) {
    const { run, send, sent } = yield* awake
    const calling = yield* Effect.forkChild(Effect.flip(run(read("x"))), { startImmediately: true })
    const [call] = yield* sent
    yield* send(`{"src": "seq-kv", "dest": "n1", "body": {"in_reply_to": ${String(call?.body["msg_id"])}, ${text}}}`)
    return yield* Fiber.join(calling)
  })

  it.effect.each([
    [`"type": "read_ok"`, /^read to seq-kv failed: the reply is not as expected: value: .* \(code 13\)$/],
    [`"type": "write_ok"`, /the reply is not as expected: type: /],
    [`"value": 1`, /the reply is not as expected: type: /],
    [`"type": "error", "code": "20"`, /the error reply is malformed: code: /],
    [`"type": "read_ok", "value": 9007199254740993`, /the reply cannot be read without loss: value: /],
    [`"type": "read_ok", "value": 1e999`, /the reply cannot be read without loss: value: /]
  ] as const)("a reply that says %s ends the call with BadReply", ([text, expected]) =>
    Effect.gen(function* () {
      const error = yield* failureFor(text)
      assert.instanceOf(error, CallError.BadReply)
      assert.isFalse(error.definite)
      assert.match(error.message, expected)
    })
  )

  it.effect.each([
    [0, "Timeout", false],
    [1, "NodeNotFound", true],
    [10, "NotSupported", true],
    [11, "TemporarilyUnavailable", true],
    [12, "MalformedRequest", true],
    [13, "Crash", false],
    [14, "Abort", true],
    [20, "KeyDoesNotExist", true],
    [21, "KeyAlreadyExists", true],
    [22, "PreconditionFailed", true],
    [30, "TxnConflict", true],
    [1234, "OtherError", false]
  ] as const)("an error reply with code %i is the failure %s, definite: %s", ([code, tag, definite]) =>
    Effect.gen(function* () {
      const error = yield* failureFor(`"type": "error", "code": ${code}`)
      assert.deepStrictEqual(
        [error._tag, error.code, error.definite, error.dest, error.request],
        [tag, code, definite, "seq-kv", "read"]
      )
    })
  )

  it("every code that Maelstrom defines has an error of its own", () => {
    const codes = Object.values(ErrorCode)
    const tags = codes.map((code) => CallError.fromReply({ dest: "n2", request: "read" }, { code })._tag)
    assert.strictEqual(new Set(tags).size, codes.length)
    assert.notInclude(tags, "OtherError")
  })

  it.effect("a reply to a call never reaches a part that handles its type, not even if it comes twice", () =>
    Effect.gen(function* () {
      const handled: Array<unknown> = []
      const spy = Handler.layer({
        request: ReadOk,
        handle: ({ value }) =>
          Effect.as(
            Effect.sync(() => handled.push(value)),
            []
          )
      })
      const test = Context.get(yield* Layer.build(node(Layer.merge(get, spy))), TestNode)
      const [, call] = yield* test.send(init(1), ask("x", 2))
      if (call === undefined) return assert.fail("nobody was called")
      const reply = replyTo(call, { type: "read_ok", value: 1 })
      assert.lengthOf(yield* test.send(reply), 1)
      assert.deepStrictEqual(handled, [])
      yield* test.send(reply)
      assert.deepStrictEqual(handled, [])
      yield* test.send(message({ type: "read_ok", value: 2 }))
      assert.deepStrictEqual(handled, [2])
    })
  )

  it.effect("a node calls nobody before its first message other than init", () =>
    Effect.gen(function* () {
      const started = Layer.effectDiscard(Effect.forkScoped(Effect.exit(read("x"))))
      const test = Context.get(yield* Layer.build(node(Layer.merge(started, get))), TestNode)
      yield* test.send(init(1))
      yield* TestClock.adjust(5000)
      assert.deepStrictEqual(yield* test.sent, [])
      assert.deepStrictEqual(
        (yield* test.send(ask("y", 2))).map((one) => one.body["key"]),
        ["x", "y"]
      )
    })
  )

  it.effect("1,500 handlers that all wait for replies are answered, although the concurrency limit is lower", () =>
    Effect.gen(function* () {
      const test = yield* TestNode
      yield* test.send(init(1))
      const [first, ...others] = yield* test.send(ask("0", 0), ...Arr.makeBy(1499, (index) => ask("x", index + 1)))
      assert.lengthOf(others, 1499)
      if (first === undefined) return assert.fail("nobody was called")
      const answered = (call: Envelope) => replyTo(call, { type: "read_ok", value: 1 })
      const answers = yield* test.send(answered(first), ...others.map(answered))
      assert.deepStrictEqual(
        answers.map(({ body: { in_reply_to, type } }) => [type, in_reply_to]),
        Arr.makeBy(1500, (index) => ["get_ok", index])
      )
    }).pipe(Effect.provide(node()))
  )

  it.effect("a node reads no further while 1,024 handlers wait for something other than a reply", () =>
    Effect.gen(function* () {
      const sleepy = Handler.layer({ request: Get, handle: () => Effect.sleep("1 second") })
      const test = Context.get(yield* Layer.build(node(sleepy)), TestNode)
      yield* test.send(init(1))
      const sending = yield* Effect.forkChild(test.send(ask("0", 0), ...Arr.makeBy(1024, (index) => ask("x", index))), {
        startImmediately: true
      })
      yield* TestClock.adjust(999)
      assert.isUndefined(sending.pollUnsafe())
      yield* TestClock.adjust(1)
      yield* Fiber.join(sending)
    })
  )

  it.effect("code that makes calls can be tested without a node: a function answers the calls", () =>
    Effect.gen(function* () {
      const answers = Rpc.Rpc.layerTest((dest, { key }) => {
        if (key === "slow") return Effect.never
        return key === "x"
          ? Effect.succeed({ type: "read_ok", value: dest })
          : Effect.fail(new CallError.KeyDoesNotExist({ dest, request: "read", text: "no such key" }))
      })
      const test = <A, E>(effect: Effect.Effect<A, E, Rpc.Rpc>) => Effect.provide(effect, answers)
      assert.strictEqual((yield* test(read("x"))).value, "seq-kv")
      assert.strictEqual((yield* Effect.flip(test(read("y"))))._tag, "KeyDoesNotExist")
      const slow = yield* Effect.forkChild(Effect.flip(test(read("slow"))))
      yield* TestClock.adjust("1 second")
      assert.strictEqual((yield* Fiber.join(slow))._tag, "Timeout")
    })
  )

  it.effect.each([
    { fields: { code: 20 }, tag: "KeyDoesNotExist" },
    { fields: { code: 1000, text: "own" }, tag: "OtherError" },
    { fields: { code: "20" }, tag: "BadReply" }
  ])("a stub that answers with the error body $fields fails the call with $tag", ({ fields, tag }) =>
    Effect.gen(function* () {
      const stub = Rpc.Rpc.layerTest(() => Effect.succeed({ type: "error", ...fields }))
      assert.strictEqual((yield* Effect.flip(Effect.provide(read("x"), stub)))._tag, tag)
    })
  )

  it("a misspelt request, reply or error of a call does not compile", () => {
    const calls = () => [
      // @ts-expect-error -- the type is misspelt
      Rpc.call("seq-kv", { type: "raed", key: "x" }, { sends: Read, reply: ReadOk }),
      // @ts-expect-error -- the field is misspelt
      Rpc.call("seq-kv", { type: "read", kay: "x" }, { sends: Read, reply: ReadOk }),
      // @ts-expect-error -- the field of the reply is misspelt
      Effect.map(read("x"), ({ valeu }) => valeu),
      // @ts-expect-error -- there is no such error
      Effect.catchTag(read("x"), "KeyDoesNotExists", () => Effect.succeed(0)),
      // @ts-expect-error -- a timeout is not definite
      Effect.catchTag(read("x"), "Timeout", ({ definite }): Effect.Effect<true> => Effect.succeed(definite))
    ]
    assert.isFunction(calls)
  })
})

const Incr = body("incr", {})
const IncrOk = body("incr_ok", { value: Schema.Int })
const Cas = body("cas", { key: Schema.String, from: Schema.Int, to: Schema.Int })
const CasOk = body("cas_ok", {})

const Request = union(Incr, body("wake", {}))
const Sent = union(IncrOk, Cas, ErrorReply)
const Replies = union(CasOk)
type Sent = typeof Sent.Type
type Replies = typeof Replies.Type
type Input = Component.Input<typeof Request.Type, Sent, Replies>
const counting = Output.of<Sent>()

/** A counter's last known value, and the client that waits for its reply. */
interface Counter {
  readonly value: number
  readonly client: Component.Received<typeof Request.Type> | undefined
}

/** Increments a counter in `lin-kv`, one client at a time. If its call fails, it replies with the error's details. */
const step = (state: Counter, input: Input): Component.Step<Counter, Sent, Replies> => {
  const { client, value } = state
  switch (input._tag) {
    case "Received":
      return input.message.type === "wake"
        ? [state, []]
        : [
            { value, client: input },
            [counting.call("lin-kv", { type: "cas", key: "n", from: value, to: value + 1 }, { timeout: 200 })]
          ]
    case "Returned":
      return Result.match(input.result, {
        onSuccess: () => [
          { value: value + 1, client: undefined },
          [counting.reply({ type: "incr_ok", value: value + 1 }, client)]
        ],
        onFailure: ({ _tag, code, definite }) => [
          { value, client: undefined },
          [
            counting.reply(
              { type: "error", code, text: `${_tag}, ${input.to}, ${input.request.type}, ${definite}` },
              client
            )
          ]
        ]
      })
    default:
      return [state, []]
  }
}

const counter: Component.Component<Counter, typeof Request.Type, Sent, Replies> = {
  name: "counter",
  requests: Request,
  sends: Sent,
  returns: Replies,
  initial: { value: 0, client: undefined },
  step
}

const incr = (msg_id: number) => message({ type: "incr", msg_id })

describe("a component that calls", () => {
  it.effect(
    "a component gets the reply to its call as an input, and then answers the client whose request it saved",
    () =>
      Effect.gen(function* () {
        const test = yield* TestNode
        const [, call] = yield* test.send(init(1), incr(5))
        if (call === undefined) return assert.fail("nobody was called")
        assert.deepStrictEqual(call, {
          src: "n1",
          dest: "lin-kv",
          body: { type: "cas", key: "n", from: 0, to: 1, msg_id: call.body["msg_id"] }
        })
        const [answer] = yield* test.send(replyTo(call, { type: "cas_ok" }))
        assert.deepStrictEqual(answer, message({ type: "incr_ok", value: 1, in_reply_to: 5, msg_id: 1 }, "n1", "c1"))
      }).pipe(Effect.provide(node(Component.layer(counter))))
  )

  it.effect(
    "a component gets an error as an input when its call is refused, gets the wrong type of reply, or times out",
    () =>
      Effect.gen(function* () {
        const test = yield* TestNode
        yield* test.send(init(1))
        const texts: Array<unknown> = []
        for (const said of [{ type: "error", code: 22, text: "it is 4" }, { type: "read_ok" }]) {
          const [call] = yield* test.send(incr(5))
          if (call === undefined) return assert.fail("nobody was called")
          texts.push((yield* test.send(replyTo(call, said)))[0]?.body["text"])
        }
        yield* test.send(incr(5))
        yield* TestClock.adjust(199)
        assert.deepStrictEqual(yield* test.sent, [])
        yield* TestClock.adjust(1)
        texts.push((yield* test.sent)[0]?.body["text"])
        assert.deepStrictEqual(texts, [
          "PreconditionFailed, lin-kv, cas, true",
          "BadReply, lin-kv, cas, false",
          "Timeout, lin-kv, cas, false"
        ])
      }).pipe(Effect.provide(node(Component.layer(counter))))
  )

  it.effect("a component that throws on the reply to its call keeps its state, and the node keeps running", () =>
    Effect.suspend(() => {
      const log: Array<string> = []
      const broken = Component.layer({
        ...counter,
        step: (state, input) => {
          if (input._tag === "Returned") throw new Error("broken")
          return step(state, input)
        }
      })
      return Effect.gen(function* () {
        const test = yield* TestNode
        yield* test.send(init(1))
        for (const from of [0, 0]) {
          const [call] = yield* test.send(incr(5))
          if (call === undefined) return assert.fail("nobody was called")
          assert.strictEqual(call.body["from"], from)
          assert.deepStrictEqual(yield* test.send(replyTo(call, { type: "cas_ok" })), [])
        }
        assert.lengthOf(log, 2)
        assert.match(String(log[0]), /^a defect in counter, Returned\nError: broken/)
        assert.lengthOf(yield* test.defects, 2)
      }).pipe(Effect.provide(Layer.provide(node(broken), layerLog(log))))
    })
  )

  it.effect("a component's call without a timeout uses the CallTimeout of its layer", () => {
    const withoutTimeout = Component.layer({
      ...counter,
      step: (state, input): Component.Step<Counter, Sent, Replies> => {
        const [next, outputs] = step(state, input)
        return [next, outputs.map((one) => (one._tag === "Call" ? counting.call(one.to, one.body) : one))]
      }
    })
    return Effect.gen(function* () {
      const test = yield* TestNode
      yield* test.send(init(1), incr(5))
      yield* TestClock.adjust(299)
      assert.deepStrictEqual(yield* test.sent, [])
      yield* TestClock.adjust(1)
      assert.match(String((yield* test.sent)[0]?.body["text"]), /^Timeout/)
    }).pipe(Effect.provide(node(Layer.provide(withoutTimeout, Layer.succeed(Rpc.CallTimeout, 300)))))
  })

  it.effect("a component that calls gets one Timeout for a call, and nothing for a reply that comes later", () =>
    Effect.gen(function* () {
      const test = yield* TestNode
      const [, call] = yield* test.send(init(1), incr(5))
      if (call === undefined) return assert.fail("nobody was called")
      yield* TestClock.adjust(200)
      assert.lengthOf(yield* test.sent, 1)
      assert.deepStrictEqual(yield* test.send(replyTo(call, { type: "cas_ok" })), [])
      assert.strictEqual(yield* lateReplies, 1)
    }).pipe(Effect.provide(node(Component.layer(counter))), withFreshMetrics)
  )

  it.effect("at the end of input, a node waits for a component's pending call", () =>
    Effect.gen(function* () {
      const state = yield* Ref.make(State.initial)
      const running = yield* Effect.forkChild(runIn(state, Component.layer(counter), lines(init(1), incr(5))))
      yield* TestClock.adjust(200)
      const sent = yield* Fiber.join(running)
      assert.match(String(sent[2]), /"code": 0, "text": "Timeout, lin-kv/)
      assert.isTrue(HashMap.isEmpty((yield* Ref.get(state)).calls))
    })
  )

  it.effect("handling a call's reply twice from the same state gives the same result both times", () =>
    Effect.gen(function* () {
      const assembled = yield* assemble(Component.layer(counter))
      const waiter = yield* Deferred.make<Answer, CallError.CallError>()
      const state = yield* assembled.after(assembled.initial, lines(init(1), message({ type: "wake" })), {
        _tag: "Ask",
        to: "lin-kv",
        body: { type: "cas" },
        waiter
      })
      const reply = lines({
        src: "lin-kv",
        dest: "n1",
        body: { type: "cas_ok", in_reply_to: [...HashMap.keys(state.calls)][0] }
      })
      const turns = [yield* assembled.step(state, reply), yield* assembled.step(state, reply)]
      assert.deepStrictEqual(
        turns.map(([next, turn]) => [
          actionsOf(turn, "Deliver").length,
          counted(turn, Metrics.repliesLate),
          HashMap.size(next.calls)
        ]),
        [
          [1, 0, 0],
          [1, 0, 0]
        ]
      )
      assert.strictEqual(HashMap.size(state.calls), 1)
      const { calls, nextCallId, nextId } = State.recover(state)
      assert.deepStrictEqual([HashMap.size(calls), nextCallId, nextId], [0, 0, 1])
    })
  )

  it("a component that misspells a call or a reply, or does not declare `returns`, does not compile", () => {
    const { call, reply } = counting
    const steps: ReadonlyArray<typeof counter.step> = [
      // @ts-expect-error -- the field is misspelt
      (state) => [state, [call("lin-kv", { type: "cas", kee: "n", from: 0, to: 1 })]],
      (state, input) => {
        if (input._tag !== "Returned" || Result.isFailure(input.result)) return [state, []]
        // @ts-expect-error -- the reply has no such field
        return [state, [reply({ type: "incr_ok", value: input.result.success.value })]]
      }
    ]
    // @ts-expect-error -- it makes calls, but does not declare `returns`
    const silent: Component.Component<Counter, typeof Request.Type, Sent> = counter
    // @ts-expect-error -- a component that makes no calls gets no `Returned`
    const idle = (input: Component.Input<typeof Request.Type>): boolean => input._tag === "Returned"
    assert.lengthOf([...steps, silent, idle], 4)
  })
})

/**
 * The clients of the key-value services and the timestamp oracle, in memory and over the network.
 */
import { assert, describe, it } from "@effect/vitest"
import * as DateTime from "effect/DateTime"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Option from "effect/Option"
import * as Ref from "effect/Ref"
import * as Schema from "effect/Schema"
import * as TestClock from "effect/testing/TestClock"
import * as CallError from "../../../src/node/runtime/contract/CallError.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Rpc from "../../../src/node/runtime/loop/Rpc.ts"
import { layerRandom, TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import { body, type WireBody } from "../../../src/node/protocol/Message.ts"
import type { Value } from "../../../src/node/protocol/Value.ts"
import * as Kv from "../../../src/node/kv/Kv.ts"
import { LinKv } from "../../../src/node/kv/LinKv.ts"
import * as LinKvModule from "../../../src/node/kv/LinKv.ts"
import { LinTso } from "../../../src/node/kv/LinTso.ts"
import { LwwKv } from "../../../src/node/kv/LwwKv.ts"
import { SeqKv } from "../../../src/node/kv/SeqKv.ts"
import * as SeqKvModule from "../../../src/node/kv/SeqKv.ts"
import type * as Service from "../../../src/node/kv/Service.ts"
import { init, message } from "../runtime/Cluster.ts"
import { start } from "./Client.ts"

const memory = Layer.mergeAll(SeqKv.layerMemory, LinKv.layerMemory, LwwKv.layerMemory, LinTso.layerMemory).pipe(
  Layer.provide(layerRandom(1))
)

/** A service that records its requests, and lets another node write between any two of them. */
const watched = <State>(service: Service.Service<State>, seed: number) =>
  Effect.gen(function* () {
    const asked = yield* Ref.make<ReadonlyArray<WireBody>>([])
    const answer = yield* start(service, seed)
    const layer = Rpc.Rpc.layerTest((dest, request) =>
      Effect.gen(function* () {
        yield* Ref.update(asked, (all) => [...all, request])
        const reply = answer("n0", request)
        if (reply["type"] !== "error") return reply
        const error = { code: Number(reply["code"]), text: String(reply["text"]) }
        return yield* CallError.fromReply({ dest, request: request.type }, error)
      })
    )
    const client = Kv.make(service.name).pipe(Effect.provide(layer))
    return { kv: yield* client, asked: Ref.get(asked), others: (request: WireBody) => answer("n1", request) }
  })

describe("a client of a key-value service", () => {
  it.effect("a key-value client reads what was written, and fails on a missing key", () =>
    Effect.gen(function* () {
      const kv = yield* LinKv
      assert.deepStrictEqual(yield* kv.readOption("x"), Option.none())
      const error = yield* Effect.flip(kv.read("x"))
      assert.instanceOf(error, CallError.KeyDoesNotExist)
      assert.strictEqual(error.message, "read to lin-kv failed: key does not exist (code 20)")
      yield* kv.write("x", { a: [null] })
      assert.deepStrictEqual(yield* kv.read("x"), { a: [null] })
      assert.deepStrictEqual(yield* kv.readOption("x"), Option.some({ a: [null] }))
    }).pipe(Effect.provide(memory))
  )

  it.effect("a key-value client's cas succeeds only if the key has the expected value", () =>
    Effect.gen(function* () {
      const kv = yield* LinKv
      assert.instanceOf(yield* Effect.flip(kv.cas("x", 0, 1)), CallError.KeyDoesNotExist)
      yield* kv.cas("x", 0, 1, { createIfNotExists: true })
      assert.instanceOf(yield* Effect.flip(kv.cas("x", 0, 2)), CallError.PreconditionFailed)
      yield* kv.cas("x", 1, 2)
      assert.strictEqual(yield* kv.read("x"), 2)
    }).pipe(Effect.provide(memory))
  )

  it.effect("a key-value client creates a key only once, whatever its value", () =>
    Effect.gen(function* () {
      for (const kv of [yield* LinKv, yield* SeqKv]) {
        for (const value of [null, 1, "x"] satisfies ReadonlyArray<Value>) {
          assert.isTrue(yield* kv.createIfAbsent(value, value))
          assert.isFalse(yield* kv.createIfAbsent(value, value))
          assert.isFalse(yield* kv.createIfAbsent(value, 2))
          assert.strictEqual(yield* kv.read(value), value)
        }
      }
    }).pipe(Effect.provide(memory))
  )

  it.effect("a key-value client updates a key with a function of its value, or creates it", () =>
    Effect.gen(function* () {
      const increment = (value: Value) => Number(value) + 1
      for (const kv of [yield* LinKv, yield* SeqKv]) {
        assert.instanceOf(yield* Effect.flip(kv.update("x", increment)), CallError.KeyDoesNotExist)
        assert.strictEqual(yield* kv.update("x", increment, { initial: 5 }), 6)
        assert.strictEqual(yield* kv.update("x", increment, { initial: 5 }), 7)
        assert.strictEqual(yield* kv.update("x", increment), 8)
        assert.strictEqual(yield* kv.read("x"), 8)
      }
    }).pipe(Effect.provide(memory))
  )

  it.effect("a key-value client changes nothing if the update function fails", () =>
    Effect.gen(function* () {
      const kv = yield* LinKv
      yield* kv.write("balance", 10)
      const withdraw = (amount: number) =>
        kv.update("balance", (balance) =>
          Number(balance) < amount
            ? Effect.fail(new CallError.PreconditionFailed({ dest: "bank", request: "withdraw", text: "too much" }))
            : Effect.succeed(Number(balance) - amount)
        )
      assert.strictEqual(yield* withdraw(7), 3)
      // The function's own error must not be retried, although the service has one of the same type.
      assert.strictEqual((yield* Effect.flip(withdraw(7))).text, "too much")
      assert.strictEqual(yield* kv.read("balance"), 3)
    }).pipe(Effect.provide(memory))
  )

  it.effect("a client of lww-kv can update a key, but can create one only by write", () =>
    Effect.gen(function* () {
      const kv = yield* LwwKv
      const increment = (value: Value) => Number(value) + 1
      assert.instanceOf(yield* Effect.flip(kv.update("x", increment, { initial: 0 })), CallError.KeyDoesNotExist)
      assert.instanceOf(yield* Effect.flip(kv.createIfAbsent("x", 0)), CallError.KeyDoesNotExist)
      yield* kv.write("x", 0)
      // Until both replicas have the key, a request may hit the one without it.
      const created = yield* Effect.eventually(kv.update("x", increment))
      assert.strictEqual(created, 1)
    }).pipe(Effect.provide(memory))
  )

  it.effect("a key-value client retries an update after a concurrent write", () =>
    Effect.gen(function* () {
      const { asked, kv, others } = yield* watched(LinKvModule.service, 1)
      others({ type: "write", key: "x", value: 10 })
      let attempts = 0
      const value = yield* kv.update("x", (before) => {
        if (attempts++ < 3) others({ type: "write", key: "x", value: 10 * (attempts + 1) })
        return Number(before) + 1
      })
      assert.deepStrictEqual([value, attempts], [41, 4])
      assert.strictEqual((yield* asked).length, 8)
    })
  )

  it.effect("a client of seq-kv completes an update despite stale reads, however far behind it is", () =>
    Effect.gen(function* () {
      for (let seed = 0; seed < 100; seed++) {
        const { asked, kv, others } = yield* watched(SeqKvModule.service, seed)
        for (let value = 1; value <= 40; value++) others({ type: "write", key: "x", value })
        assert.strictEqual(yield* kv.update("x", (value) => Number(value) + 1, { initial: 0 }), 41)
        assert.strictEqual(yield* kv.read("x"), 41)
        assert.isAtMost((yield* asked).length, 2 * SeqKvModule.maxStates)
      }
    })
  )

  it.effect("a key-value client has typed keys and values if it is given their schemas", () =>
    Effect.gen(function* () {
      const raw = yield* LinKv
      const kv = Kv.schema(raw, {
        key: Schema.Struct({ day: Schema.DateTimeUtcFromString }),
        value: Schema.Struct({ count: Schema.Int })
      })
      const day = DateTime.makeUnsafe("2026-01-01T00:00:00Z")
      yield* kv.update({ day }, ({ count }) => ({ count: count + 1 }), { initial: { count: 0 } })
      assert.deepStrictEqual(yield* kv.read({ day }), { count: 1 })
      assert.deepStrictEqual(yield* raw.read({ day: "2026-01-01T00:00:00.000Z" }), { count: 1 })
      assert.isTrue(yield* kv.createIfAbsent({ day: DateTime.add(day, { days: 1 }) }, { count: 7 }))
      assert.match(String(yield* Effect.exit(kv.write({ day }, { count: 0.5 }))), /Die.*Expected an integer/)
      // @ts-expect-error -- a count is a number
      yield* Effect.exit(kv.write({ day }, { count: "1" }))
    }).pipe(Effect.provide(memory))
  )

  it.effect("a key-value client reports a stored value that does not match its schema, and leaves it unchanged", () =>
    Effect.gen(function* () {
      const raw = yield* LinKv
      const kv = Kv.schema(raw, { key: Schema.String, value: Schema.Int })
      yield* raw.write("x", "many")
      const increment = (value: number) => value + 1
      for (const error of [yield* Effect.flip(kv.read("x")), yield* Effect.flip(kv.update("x", increment))]) {
        assert.instanceOf(error, CallError.BadReply)
        assert.match(
          error.message,
          /^read to lin-kv failed: the value does not fit its schema: .*number.* \(code 13\)$/
        )
      }
      assert.strictEqual(yield* raw.read("x"), "many")
    }).pipe(Effect.provide(memory))
  )

  it.effect("a key-value client updates a value that has more fields than its schema", () =>
    Effect.gen(function* () {
      const raw = yield* LinKv
      const kv = Kv.schema(raw, { key: Schema.String, value: Schema.Struct({ count: Schema.Int }) })
      yield* raw.write("x", { count: 1, by: "somebody" })
      assert.deepStrictEqual(yield* kv.update("x", ({ count }) => ({ count: count + 1 })), { count: 2 })
    }).pipe(Effect.provide(memory))
  )
})

const Visit = body("visit", {})
const VisitOk = body("visit_ok", { visits: Schema.Json })

/** Counts its requests in seq-kv. */
const visits = Handler.layer({
  request: Visit,
  sends: [VisitOk],
  handle: Effect.fnUntraced(function* (_, { reply }) {
    const kv = yield* SeqKv
    return [reply({ type: "visit_ok", visits: yield* kv.update("visits", (n) => Number(n) + 1, { initial: 0 }) })]
  })
})

describe("a handler that uses seq-kv", () => {
  it.effect("a handler sends requests in the format of Maelstrom's seq-kv, with a timeout of one second", () =>
    Effect.gen(function* () {
      const node = yield* TestNode
      const [, read = ""] = yield* node.lines(init(1), message({ type: "visit", msg_id: 1 }))
      const id = Number(/\d{16}/.exec(read)?.[0])
      assert.strictEqual(
        read,
        `{"src": "n1", "dest": "seq-kv", "body": {"type": "read", "key": "visits", "msg_id": ${id}}}`
      )
      const missing = { type: "error", code: 20, text: "no such key", in_reply_to: id }
      const [cas] = yield* node.lines({ src: "seq-kv", dest: "n1", body: missing })
      assert.strictEqual(
        cas,
        `{"src": "n1", "dest": "seq-kv", "body": {"type": "cas", "key": "visits", "from": 0, "to": 1, "create_if_not_exists": true, "msg_id": ${id + 1}}}`
      )
      yield* TestClock.adjust(1000)
      const [reply] = yield* node.sent
      assert.deepInclude(reply?.body, { type: "error", code: 0, in_reply_to: 1 })
    }).pipe(Effect.provide(TestNode.layer(Layer.provide(visits, SeqKv.layer), { seed: 1 })))
  )

  it.effect("a handler's calls to seq-kv time out after `Rpc.CallTimeout`", () =>
    Effect.gen(function* () {
      const node = yield* TestNode
      yield* node.send(init(1), message({ type: "visit", msg_id: 1 }))
      yield* TestClock.adjust(299)
      assert.deepStrictEqual(yield* node.sent, [])
      yield* TestClock.adjust(1)
      assert.match(String((yield* node.sent)[0]?.body["text"]), /^read to seq-kv failed: no reply within 300ms/)
    }).pipe(
      Effect.provide(
        TestNode.layer(Layer.provide(visits, [SeqKv.layer, Layer.succeed(Rpc.CallTimeout, 300)]), { seed: 1 })
      )
    )
  )

  it.effect("a handler that uses seq-kv also runs on the in-memory service", () =>
    Effect.gen(function* () {
      const node = yield* TestNode
      yield* node.send(init(1))
      for (let count = 1; count <= 3; count++) {
        const [reply] = yield* node.send(message({ type: "visit", msg_id: count }))
        assert.deepInclude(reply?.body, { type: "visit_ok", visits: count })
      }
    }).pipe(Effect.provide(TestNode.layer(Layer.provide(visits, SeqKv.layerMemory), { seed: 1 })))
  )
})

describe("a client of lin-tso", () => {
  it.effect("a client of lin-tso gets a greater timestamp each time", () =>
    Effect.gen(function* () {
      const { next } = yield* LinTso
      assert.deepStrictEqual(yield* Effect.all([next, next, next]), [0, 1, 2])
    }).pipe(Effect.provide(memory))
  )
})

it.effect("update loses no write, and leaves `initial` alone, if its function mutates its argument", () =>
  Effect.gen(function* () {
    const kv = yield* LinKv
    const initial = { n: 0 }
    const increment = kv.update(
      "k",
      (value) =>
        Effect.as(Effect.yieldNow, Object.assign(value as typeof initial, { n: (value as typeof initial).n + 1 })),
      { initial }
    )
    yield* Effect.all([increment, increment, increment], { concurrency: 2 })
    assert.deepStrictEqual([yield* kv.read("k"), initial], [{ n: 3 }, { n: 0 }])
  }).pipe(Effect.provide(memory))
)

it.effect("a service in memory keeps a value although its writer or a reader mutates it", () =>
  Effect.gen(function* () {
    const kv = yield* LinKv
    const list = [1]
    yield* kv.write("k", list)
    list.push(2)
    Object.assign((yield* kv.read("k")) ?? {}, [3])
    assert.deepStrictEqual(yield* kv.read("k"), [1])
  }).pipe(Effect.provide(memory))
)

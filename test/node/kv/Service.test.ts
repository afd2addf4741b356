/**
 * How a service handles arbitrary messages.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as TestClock from "effect/testing/TestClock"
import * as Rpc from "../../../src/node/runtime/loop/Rpc.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as LinKv from "../../../src/node/kv/LinKv.ts"
import * as LinTso from "../../../src/node/kv/LinTso.ts"
import * as LwwKv from "../../../src/node/kv/LwwKv.ts"
import * as SeqKv from "../../../src/node/kv/SeqKv.ts"
import * as Service from "../../../src/node/kv/Service.ts"
import { seeded } from "../gossip/Seeded.ts"
import { cas, read, start, write } from "./Client.ts"

const stores = Effect.all([start(LinKv.service, 1), start(SeqKv.service, 1), start(LwwKv.service, 1)])

describe("a service", () => {
  it.effect.each([
    { type: "delete", key: "x" },
    { type: "__proto__" },
    { type: "toString" },
    { type: 1 },
    { key: "x" }
  ])("a service ignores the unknown request %j, and keeps running", (body) =>
    Effect.gen(function* () {
      const answer = Service.start(LinKv.service, yield* seeded(1))
      answer("n1", write("x", 1))
      assert.isUndefined(answer("n1", body))
      assert.deepStrictEqual(answer("n1", read("x")), { type: "read_ok", value: 1 })
    })
  )

  it.effect("a call that an in-memory service does not answer times out", () =>
    Effect.gen(function* () {
      const call = Rpc.call("lin-tso", { type: "now" }, { sends: Message.body("now", {}), reply: LinTso.TsOk })
      const calling = yield* Effect.forkChild(Effect.flip(call))
      yield* TestClock.adjust("1 second")
      assert.strictEqual((yield* Fiber.join(calling))._tag, "Timeout")
    }).pipe(Effect.provide(Service.layerRpc(LinTso.service)))
  )

  it.effect("a service treats a missing key or value as null", () =>
    Effect.gen(function* () {
      for (const ask of yield* stores) {
        assert.deepStrictEqual(ask("n1", { type: "write", value: 1 }), { type: "write_ok" })
        assert.deepStrictEqual(ask("n1", { type: "cas", key: null, from: 1 }), { type: "cas_ok" })
      }
    })
  )

  it.effect.each([false, null])("a service creates no key by a cas with create_if_not_exists: %s", (flag) =>
    Effect.gen(function* () {
      const ask = yield* start(LinKv.service, 1)
      assert.deepInclude(ask("n1", { ...cas("x", 1, 2), create_if_not_exists: flag }), { code: 20 })
      assert.deepStrictEqual(ask("n1", { ...cas("x", 1, 2), create_if_not_exists: 0 }), { type: "cas_ok" })
    })
  )

  it.effect("a service ignores the msg_id in a body", () =>
    Effect.gen(function* () {
      for (const ask of yield* stores) {
        assert.deepStrictEqual(ask("n1", { ...write("x", 1), msg_id: 7 }), { type: "write_ok" })
      }
    })
  )
})

describe("a service", () => {
  it.effect("an invalid request gets no reply, and leaves the state of a service unchanged", () =>
    Effect.gen(function* () {
      const { handle, initial } = LinKv.service
      const [state, reply] = handle(initial, { from: "n1", body: { type: "delete" } }, yield* seeded(1))
      assert.isTrue(reply === undefined)
      assert.strictEqual(state, initial)
    })
  )
})

describe("lin-tso", () => {
  it.effect("lin-tso answers with the integers from 0 up", () =>
    Effect.gen(function* () {
      const ask = yield* start(LinTso.service, 1)
      for (let ts = 0; ts < 5; ts++) {
        assert.deepStrictEqual(ask(`n${ts % 2}`, { type: "ts" }), { type: "ts_ok", ts })
      }
    })
  )
})

/** When a node cannot be sure that it is the only process with its name. */
import { assert, it } from "@effect/vitest"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import { identity } from "effect/Function"
import * as Latch from "effect/Latch"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import * as NameDoubt from "../../../src/service/nats/NameDoubt.ts"
import { NameTaken, type NatsError } from "../../../src/service/nats/NatsError.ts"
import { yieldToOthers } from "../../node/runtime/SlowDisk.ts"
import { makeServer } from "./MemoryServer.ts"

const start = Effect.gen(function* () {
  const server = yield* makeServer
  const changes = yield* Queue.unbounded<void>()
  const pongs = yield* Latch.make(true)
  const nameTaken = yield* Deferred.make<never, NatsError>()
  let connects = 1
  const connection = {
    ...server.connect(identity),
    connects: () => connects,
    changes: Stream.fromQueue(changes),
    flush: pongs.await
  }
  const isInDoubt = yield* NameDoubt.make(connection, { nameTaken: Deferred.await(nameTaken) }, "c", "a")
  const deliver = Effect.fnUntraced(function* (subject: string, payload: object) {
    server.publish(undefined, `gossip.c.${subject}`, JSON.stringify(payload))
    yield* yieldToOthers
  })
  const reconnect = (): void => {
    connects++
    Queue.offerUnsafe(changes, undefined)
  }
  return { deliver, isInDoubt, nameTaken, pongs, reconnect }
})

const heartbeat = { type: "here", process: "p", current: false, components: [], timeout_ms: 4500, seq: 0, age: 3 }

it.effect.each([
  { event: "a rival that joins", subject: "@members.a", payload: { type: "who", from: heartbeat }, doubts: true },
  { event: "a rival's answer", subject: "a.a", payload: heartbeat, doubts: true },
  { event: "a duplicate's name check", subject: "@members.a", payload: { type: "who", ask: 1 }, doubts: false },
  { event: "a predecessor's leave", subject: "@members.a", payload: { type: "gone", process: "p" }, doubts: false },
  { event: "a peer's heartbeat", subject: "@members.b", payload: heartbeat, doubts: false }
])("$event puts the name in doubt for some seconds: $doubts", ({ doubts, payload, subject }) =>
  Effect.gen(function* () {
    const { deliver, isInDoubt } = yield* start
    yield* deliver(subject, payload)
    assert.strictEqual(isInDoubt(), doubts)
    yield* TestClock.adjust("4 seconds")
    assert.strictEqual(isInDoubt(), doubts)
    yield* TestClock.adjust("1 second")
    assert.isFalse(isInDoubt())
  })
)

it.effect("after a reconnect, the name is in doubt until a rival's answer would have arrived", () =>
  Effect.gen(function* () {
    const { isInDoubt, pongs, reconnect } = yield* start
    yield* pongs.close
    reconnect()
    assert.isTrue(isInDoubt())
    yield* TestClock.adjust("1 minute")
    assert.isTrue(isInDoubt())
    yield* pongs.open
    yield* TestClock.adjust("200 millis")
    assert.isFalse(isInDoubt())
  })
)

it.effect("a name that is taken stays in doubt, however long the shutdown lasts", () =>
  Effect.gen(function* () {
    const { isInDoubt, nameTaken } = yield* start
    yield* Deferred.fail(nameTaken, new NameTaken({ message: "" }))
    yield* TestClock.adjust("1 minute")
    assert.isTrue(isInDoubt())
  })
)

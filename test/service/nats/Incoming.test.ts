/** What a leaving node does with the messages that NATS has delivered, or still delivers. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import { constFalse, constVoid } from "effect/Function"
import * as Latch from "effect/Latch"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import * as Inbox from "../../../src/service/nats/Inbox.ts"
import * as Incoming from "../../../src/service/nats/Incoming.ts"
import { yieldToOthers } from "../../node/runtime/SlowDisk.ts"
import { makeServer } from "./MemoryServer.ts"

/** A node that reads one message, and then waits until `resume`, as for a commit. */
const startBlocked = Effect.fnUntraced(function* (
  flush: Effect.Effect<void> = Effect.void,
  overrides: Partial<Incoming.Options> = {}
) {
  const server = yield* makeServer
  const replies: Array<Record<string, unknown>> = []
  const connection = { ...server.connect((text) => void replies.push(JSON.parse(text))), flush }
  const presence = { intercept: constFalse, join: () => Effect.void }
  const options = { connection, presence, cluster: "c", self: "n1", count: constVoid, onDrop: assert.fail }
  const { end, lines } = yield* Incoming.make({
    ...options,
    onPeerOverflow: assert.fail,
    isNameInDoubt: constFalse,
    ...overrides
  })
  const resumed = yield* Latch.make()
  const types: Array<string> = []
  const reader = yield* Effect.forkScoped(
    Stream.runForEach(lines, (line) => Effect.map(resumed.await, () => types.push(JSON.parse(String(line)).body.type)))
  )
  /** A message with a reply subject is a client's. */
  const deliver = (body: object, reply?: string) =>
    Effect.andThen(
      Effect.sync(() => server.publish(undefined, "gossip.c.n1.other", JSON.stringify(body), reply)),
      yieldToOthers
    )
  yield* yieldToOthers
  yield* deliver({ type: "first" })
  return { deliver, end, reader, replies, types, resume: resumed.open }
})

it.effect("the input ends only after the messages that the server has sent before its answer to a ping", () =>
  Effect.gen(function* () {
    const { deliver, end, reader, resume, types } = yield* startBlocked(Effect.sleep(50))
    yield* resume
    yield* Effect.forkChild(end, { startImmediately: true })
    yield* deliver({ type: "in_the_socket" })
    yield* TestClock.adjust(50)
    yield* deliver({ type: "too_late" })
    yield* Fiber.join(reader)
    assert.deepStrictEqual(types, ["first", "in_the_socket"])
  })
)

it.effect("the input ends even if the server never answers the ping", () =>
  Effect.gen(function* () {
    const { end, reader, resume } = yield* startBlocked(Effect.never)
    yield* resume
    yield* Effect.forkChild(end)
    yield* TestClock.adjust(450)
    assert.isDefined(reader.pollUnsafe())
  })
)

it.effect("at the end of the input, waiting and later writes of clients get error 11, and reads get no reply", () =>
  Effect.gen(function* () {
    const { deliver, end, reader, replies, resume, types } = yield* startBlocked()
    yield* deliver({ type: "map_put", msg_id: 1 }, "inbox")
    yield* deliver({ type: "gossip_map", msg_id: 2 })
    yield* Effect.forkChild(end)
    yield* yieldToOthers
    for (const type of ["gossip_status", "map_get", "map_list", "map_watch", "read"]) yield* deliver({ type }, "inbox")
    yield* deliver({ type: "gossip_map", msg_id: 3 })
    yield* deliver({ type: "broadcast" }, "inbox")
    yield* deliver({ type: "of_a_program", msg_id: 4 }, "inbox")
    assert.deepStrictEqual(
      replies.map(({ in_reply_to }) => in_reply_to),
      [1, 0, 4]
    )
    for (const reply of replies) assert.include(reply, { type: "error", code: 11, kind: "shutting-down" })
    yield* Effect.andThen(resume, Fiber.join(reader))
    assert.deepStrictEqual(types, ["first", "gossip_map"])
  })
)

it.effect.each([
  { isInDoubt: false, refused: [1, 2] },
  { isInDoubt: true, refused: [] }
])(
  "a node that stops reading refuses the writes $refused (its name is in doubt: $isInDoubt)",
  ({ isInDoubt, refused }) =>
    Effect.gen(function* () {
      const { deliver, reader, replies } = yield* startBlocked(Effect.void, { isNameInDoubt: () => isInDoubt })
      yield* deliver({ type: "map_put", msg_id: 1 }, "inbox")
      yield* Fiber.interrupt(reader)
      yield* deliver({ type: "map_put", msg_id: 2 }, "inbox")
      assert.deepStrictEqual<unknown>(
        replies.map(({ in_reply_to }) => in_reply_to),
        refused
      )
    })
)

it.effect("of the messages that overflow the inbox, only those of peers count as possibly lost writes", () =>
  Effect.gen(function* () {
    const counts = { all: 0, ofPeers: 0 }
    const overrides = { onDrop: () => void counts.all++, onPeerOverflow: () => void counts.ofPeers++ }
    const { deliver } = yield* startBlocked(Effect.void, overrides)
    yield* deliver({ type: "map_put", msg_id: 1 }, "inbox")
    yield* deliver({ type: "gossip_map" })
    yield* deliver({ type: "gossip_map", padding: "x".repeat(Inbox.capacity.bytes) })
    assert.deepStrictEqual(counts, { all: 2, ofPeers: 1 })
  })
)

it.effect.each([
  { server: "answers the ping", flush: Effect.void, sends: false, isFrozen: false },
  { server: "is busy sending", flush: Effect.never, sends: true, isFrozen: false },
  { server: "sends nothing", flush: Effect.never, sends: false, isFrozen: true }
])(
  "if the NATS server $server, a leaving node skips the wait for its leave message: $isFrozen",
  ({ flush, isFrozen, sends }) =>
    Effect.gen(function* () {
      let isServerFrozen: (() => boolean) | undefined
      const presence: Incoming.Options["presence"] = {
        intercept: constFalse,
        join: (_, given) => Effect.sync(() => void (isServerFrozen = given))
      }
      const { deliver, end, resume } = yield* startBlocked(flush, { presence })
      yield* resume
      yield* Effect.forkChild(end, { startImmediately: true })
      if (sends) yield* deliver({ type: "gossip_map" })
      yield* TestClock.adjust(450)
      assert.strictEqual(isServerFrozen?.(), isFrozen)
    })
)

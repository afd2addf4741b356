/** The Effect library at a node in its initial sync. */
import { assert, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import type * as Cause from "effect/Cause"
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Fiber from "effect/Fiber"
import * as Layer from "effect/Layer"
import * as Option from "effect/Option"
import * as Queue from "effect/Queue"
import * as Schema from "effect/Schema"
import * as Semaphore from "effect/Semaphore"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { LocalNode } from "../../../src/node/api/LocalNode.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import type { WireBody } from "../../../src/node/protocol/Message.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import type { Identity } from "../../../src/node/runtime/step/State.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import { removePrefix, ReplicatedMap, schema } from "../../../src/service/map/ReplicatedMap.ts"
import { assertMentions } from "../../Mentions.ts"
import { layerLog } from "../../node/runtime/Cluster.ts"

/** Each call, for the key or value "k". Its result is true if it has found that. */
const calls = {
  get: ReplicatedMap.use((map) => Effect.map(map.get("k"), Option.isSome)),
  "a typed get": ReplicatedMap.use((map) => Effect.map(schema(map, Schema.Int).get("k"), Option.isSome)),
  entries: ReplicatedMap.use((map) => Effect.map(map.entries("k"), ({ length }) => length > 0)),
  list: ReplicatedMap.use((map) => Effect.map(Stream.runCount(map.list("k")), (count) => count > 0)),
  removePrefix: ReplicatedMap.use((map) => Effect.map(removePrefix(map, "k"), (count) => count > 0)),
  remove: ReplicatedMap.use((map) => Effect.as(map.remove("k"), true)),
  has: LocalNode.use(({ has }) => has("k")),
  known: Gossip.use(({ known }) => Effect.map(known, (values) => values.includes("k")))
} satisfies Record<string, Effect.Effect<boolean, unknown, Gossip | LocalNode | ReplicatedMap>>

type Call = keyof typeof calls

const replicas = Layer.merge(Gossip.layer, ReplicatedMap.layer)

const caller = Handler.layer({
  request: Message.body("call", { name: Schema.String }),
  sends: [Message.body("call_ok", { found: Schema.Boolean })],
  handle: ({ name }, { reply }) =>
    Effect.map(Effect.orDie<boolean, unknown, Gossip | LocalNode | ReplicatedMap>(calls[name as Call]), (found) => [
      reply({ type: "call_ok", found })
    ])
})

const identityOf = (isDiscovered: boolean): Identity => ({
  self: "n0",
  nodes: ["n0"],
  link: { isConnected: true, connects: 1, isDiscovered, hasLostPeers: false, all: undefined, maxBytes: 1 << 20 }
})

/** A node whose initial sync lasts until `finishSync` ends its discovery. */
const joining = Effect.fnUntraced(function* (
  parts: Layer.Layer<never, never, Gossip | LocalNode | ReplicatedMap | Node.Provided> = caller,
  shutsDownGracefully = false
) {
  const incoming = yield* Queue.unbounded<string, Cause.Done>()
  const members = yield* Queue.unbounded<Identity>()
  const replies = new Array<WireBody>()
  const log = new Array<string>()
  const transport = Transport.of({
    incoming: Stream.fromQueue(incoming),
    members: Stream.fromQueue(members),
    send: (messages) => Effect.sync(() => void replies.push(...messages.map(({ body }) => body))),
    ...(shutsDownGracefully && { farewell: "1 second" })
  })
  const node = yield* Node.run(Layer.provide(parts, replicas)).pipe(
    Effect.provideService(Transport, transport),
    Effect.provide(layerLog(log)),
    Effect.forkChild
  )
  /** Lets the node work, and returns its replies since the last call. */
  const settle = Effect.map(Effect.replicateEffect(TestClock.adjust(5), 100), () => replies.splice(0))
  const send = (...bodies: ReadonlyArray<object>) => {
    const lines = bodies.map((body, msg_id) => JSON.stringify({ src: "c1", dest: "n0", body: { ...body, msg_id } }))
    return Effect.andThen(Queue.offerAll(incoming, lines), settle)
  }
  yield* Queue.offer(members, identityOf(false))
  const finishSync = Effect.andThen(Queue.offer(members, identityOf(true)), settle)
  return { endInput: Queue.end(incoming), finishSync, log, node, send, settle }
})

const writes = [
  { type: "map_put", key: "k", value: 1 },
  { type: "broadcast", message: "k" }
]

it.effect.each(Object.keys(calls))("%s waits for the initial sync, and then sees what has arrived meanwhile", (name) =>
  Effect.gen(function* () {
    const { finishSync, send } = yield* joining()
    assert.isEmpty(yield* send({ type: "call", name }))
    assert.lengthOf(yield* send(...writes), 2)
    assert.deepStrictEqual(yield* finishSync, [{ type: "call_ok", found: true }])
    const [{ entry } = assert.fail()] = yield* send({ type: "map_get", key: "k" })
    assert.strictEqual(entry === null, name.startsWith("remove"))
  })
)

it.effect.each(["get", "entries", "remove", "has"])("%s does not wait for what the node already has", (name) =>
  Effect.gen(function* () {
    const { send } = yield* joining()
    yield* send(...writes)
    assert.deepStrictEqual(yield* send({ type: "call", name }), [{ type: "call_ok", found: true }])
  })
)

it.effect.each(["get", "list", "has"])("after the initial sync, %s says at once that nothing is there", (name) =>
  Effect.gen(function* () {
    const { finishSync, send } = yield* joining()
    yield* finishSync
    assert.deepStrictEqual(yield* send({ type: "call", name }), [{ type: "call_ok", found: false }])
  })
)

const manyCalls = Arr.makeBy(3000, (index) => ({ type: "call", name: ["get", "list", "has"][index % 3] }))

it.effect("a node goes on reading its input while 3,000 handlers wait for the initial sync", () =>
  Effect.gen(function* () {
    const { finishSync, log, send } = yield* joining()
    assert.isEmpty(yield* send(...manyCalls))
    assert.lengthOf(yield* send(...writes), 2)
    const replies = yield* finishSync
    assert.strictEqual(replies.filter(({ found }) => found === true).length, 3000)
    assert.notMatch(log.join(), /deadlock|defect/)
  })
)

/**
 * The handler `locked` reads under a lock, and `lockedLater` takes that lock after its read. `slow` takes 4 s after
 * its read, and `wide` makes 600 reads at once under the lock. `ping` does not read.
 */
const mixed = (running = { now: 0, most: 0 }) => {
  const lock = Semaphore.makeUnsafe(1)
  const work = Effect.acquireUseRelease(
    Effect.sync(() => (running.most = Math.max(running.most, ++running.now))),
    () => Effect.sleep("4 seconds"),
    () => Effect.sync(() => running.now--)
  )
  const handlerOf = (type: string, effect: Effect.Effect<unknown, never, ReplicatedMap>) =>
    Handler.layer({
      request: Message.body(type, {}),
      sends: [Message.body("ok", {})],
      handle: (_, { reply }) => Effect.as(effect, [reply({ type: "ok" })])
    })
  return Layer.mergeAll(
    caller,
    handlerOf("locked", lock.withPermit(calls.get)),
    handlerOf("lockedLater", Effect.andThen(calls.get, lock.withPermit(Effect.void))),
    handlerOf("wide", lock.withPermit(Effect.replicateEffect(calls.get, 600, { concurrency: "unbounded" }))),
    handlerOf("slow", Effect.andThen(calls.get, work)),
    handlerOf("ping", Effect.void)
  )
}

const times = (count: number, type: string) => Arr.replicate({ type }, count)

/** Waits for this many replies, and returns their types or codes without repetition. */
const collect = Effect.fnUntraced(function* (
  count: number,
  settle: Effect.Effect<Array<WireBody>>,
  first: Array<WireBody>
) {
  for (let round = 0; round < 100 && first.length < count; round++) first.push(...(yield* settle))
  assert.lengthOf(first, count)
  return Arr.dedupe(first.map(({ code, type }) => code ?? type))
})

it.effect.each([
  ["alone", []],
  ["behind 3,000 reads without a lock", manyCalls]
] as const)("2,000 reads under one lock, %s, let the node read on, and are answered after the sync", ([, earlier]) =>
  Effect.gen(function* () {
    const { finishSync, log, send, settle } = yield* joining(mixed())
    assert.isEmpty(yield* send(...earlier, ...times(2000, "locked")))
    assert.lengthOf(yield* send(...writes), 2)
    const beganMs = yield* Clock.currentTimeMillis
    const types = yield* collect(earlier.length + 2000, settle, yield* finishSync)
    assert.isBelow((yield* Clock.currentTimeMillis) - beganMs, 5000, "the handlers have stalled")
    assert.sameMembers(types, earlier.length === 0 ? ["ok"] : ["call_ok", "ok"])
    assert.notMatch(log.join(), /deadlock|defect/)
  })
)

it.effect.each([
  ["the lock's holder comes first", [{ type: "locked" }, ...times(600, "lockedLater"), ...times(600, "locked")]],
  ["the lock's holder comes last", [...times(2000, "lockedLater"), ...times(2000, "locked")]],
  ["the lock's holder makes 600 reads at once", [{ type: "wide" }, ...times(2000, "locked")]]
] as const)("all requests are answered after the sync if %s", ([, requests]) =>
  Effect.gen(function* () {
    const { finishSync, send, settle } = yield* joining(mixed())
    yield* send(...requests)
    assert.deepStrictEqual(yield* collect(requests.length, settle, yield* finishSync), ["ok"])
  })
)

it.effect("if the input ends during the sync, 2,000 reads under one lock are answered with error 11", () =>
  Effect.gen(function* () {
    const { endInput, node, send, settle } = yield* joining(mixed())
    yield* Effect.andThen(send(...times(2000, "locked")), endInput)
    assert.deepStrictEqual(yield* collect(2000, settle, []), [11])
    yield* Fiber.join(node)
  })
)

it.effect("while 3,000 handlers wait for the initial sync, a handler that does not read is answered", () =>
  Effect.gen(function* () {
    const { send } = yield* joining(mixed())
    assert.deepStrictEqual(yield* send(...manyCalls, { type: "ping" }), [{ type: "ok" }])
  })
)

it.effect("after the initial sync, at most 1,024 handlers run, and the node stops reading while more are waiting", () =>
  Effect.gen(function* () {
    const running = { now: 0, most: 0 }
    const { finishSync, send, settle } = yield* joining(mixed(running))
    yield* Effect.all([send(...times(2000, "slow")), finishSync, send({ type: "ping" })])
    assert.isEmpty(yield* send(...writes))
    yield* collect(2003, Effect.andThen(TestClock.adjust("1 second"), settle), [])
    assert.strictEqual(running.most, 1024)
  })
)

it.effect.each(["a shutdown", "the end of the input"])("at %s, 3,000 waiting handlers answer with error 11", (end) =>
  Effect.gen(function* () {
    const { endInput, log, node, send, settle } = yield* joining(caller, end === "a shutdown")
    yield* send(...manyCalls)
    yield* end === "a shutdown" ? Effect.sync(() => node.interruptUnsafe()) : endInput
    assert.strictEqual((yield* settle).filter(({ code }) => code === 11).length, 3000)
    yield* Effect.all([TestClock.adjust("10 seconds"), Fiber.await(node)])
    assert.notMatch(log.join(), /defect/)
  })
)

it.effect.each<Call>(["get", "has", "known"])(
  "a layer that waits for %s while it is built fails with the cause",
  (name) =>
    Effect.gen(function* () {
      const { node } = yield* joining(
        Layer.effectDiscard(Effect.orDie<boolean, unknown, Gossip | LocalNode | ReplicatedMap>(calls[name]))
      )
      const exit = yield* Fiber.await(node)
      assertMentions(Exit.isFailure(exit) ? String(exit.cause) : "", "Effect.forkScoped")
    })
)

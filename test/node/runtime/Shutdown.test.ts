/** How long a node goes on reading after it is interrupted. */
import { assert, it } from "@effect/vitest"
import type * as Cause from "effect/Cause"
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Fiber from "effect/Fiber"
import { identity } from "effect/Function"
import * as Latch from "effect/Latch"
import * as Layer from "effect/Layer"
import * as Queue from "effect/Queue"
import * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import { print } from "../../../src/node/protocol/JsonText.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Journal from "../../../src/node/runtime/persistence/Journal.ts"
import type { Identity } from "../../../src/node/runtime/transport/Identity.ts"
import { connected } from "../gossip/transitions/ScriptedNode.ts"
import { layerLog, message } from "./Cluster.ts"
import { runNode, slowDisk, yieldToOthers } from "./SlowDisk.ts"

it.effect.each([
  { hasDisk: true, peerHasDisk: false, farewell: 450, stopMs: 400 },
  { hasDisk: true, peerHasDisk: undefined, farewell: 450, stopMs: 400 },
  { hasDisk: true, peerHasDisk: false, farewell: 350, stopMs: 350 },
  { hasDisk: true, peerHasDisk: true, farewell: 450, stopMs: 0 },
  { hasDisk: false, peerHasDisk: false, farewell: 450, stopMs: 0 }
])(
  "with a disk: $hasDisk, a peer with a disk: $peerHasDisk and a grace period of $farewell ms, a node stores for $stopMs ms",
  ({ farewell, hasDisk, peerHasDisk, stopMs }) =>
    Effect.gen(function* () {
      const { journal, records } = slowDisk()
      const link = { ...connected, peers: new Map([["n2", { process: "first", isDurable: peerHasDisk }]]) }
      const members = Stream.concat(Stream.make({ self: "n1", nodes: ["n1", "n2"], link }), Stream.never)
      const scope = yield* Scope.make()
      const keeper = hasDisk ? { ...journal, synced: Effect.void } : Journal.none
      const { write } = yield* Scope.provide(runNode(keeper, Layer.empty, { farewell, members }), scope)
      yield* yieldToOthers
      const stopped = yield* Effect.forkChild(Effect.andThen(Scope.close(scope, Exit.void), Clock.currentTimeMillis))
      yield* yieldToOthers
      yield* TestClock.adjust(300)
      yield* write(message({ type: "gossip", messages: ["late"], meeting: 0, wait: 0 }, "n2"))
      yield* TestClock.adjust(1000)
      assert.strictEqual(yield* Fiber.join(stopped), stopMs)
      assert.strictEqual(JSON.stringify(records).includes("late"), stopMs > 0)
    })
)

interface Setup {
  readonly commitMs: number
  readonly peerHasDisk?: boolean
  /** Whether the transport has `endIncoming`. Default: true. */
  readonly canEndInput?: boolean
  readonly keeper?: Partial<Journal.Keeper>
  readonly parts?: Parameters<typeof runNode>[1]
  /** A further source of lines, which a program has merged into `incoming`. */
  readonly other?: Stream.Stream<string>
  /** What a program does with `incoming`. */
  readonly wrap?: (incoming: Stream.Stream<string>) => Stream.Stream<string>
}

/** A node whose commits take `commitMs`, on a transport that can end its input. It reads one line at a time. */
const startWithInbox = Effect.fnUntraced(function* (setup: Setup) {
  const { canEndInput = true, commitMs, keeper, other, parts, peerHasDisk = false, wrap = identity } = setup
  const log: Array<string> = []
  const records: Array<Journal.Entry> = []
  let syncedCount = 0
  let delayMs = 0
  let inFlight: Fiber.Fiber<void> | undefined
  /** Group commit: one commit at a time, for the records that were noted before it began. */
  const awaitSynced = Effect.fnUntraced(function* (count: number) {
    if (delayMs === 0) syncedCount = records.length
    const isSynced = () => syncedCount >= count
    while (!isSynced()) {
      const coveredCount = records.length
      const commit = Effect.map(Effect.sleep(delayMs), () => {
        syncedCount = coveredCount
        inFlight = undefined
      })
      inFlight ??= yield* Effect.forkDetach(commit, { startImmediately: true })
      yield* Fiber.await(inFlight)
    }
  })
  const journal: Journal.Keeper = {
    ...Journal.none,
    // The record shows that the initial sync is done.
    open: (_, start, restore) => Effect.succeed(restore(start, { set: "gossip", kind: "add", at: 0, values: ["old"] })),
    note: (more) => void records.push(...more),
    synced: Effect.interruptible(Effect.suspend(() => awaitSynced(records.length))),
    awaitFailed: Effect.never,
    ...keeper
  }
  const inbox = yield* Queue.unbounded<string, Cause.Done>()
  const scope = yield* Scope.make()
  const link = { ...connected, peers: new Map([["n2", { process: "first", isDurable: peerHasDisk }]]) }
  const identities = yield* Queue.unbounded<Identity>()
  yield* Queue.offer(identities, { self: "n1", nodes: ["n1", "n2"], link })
  const ended = yield* Latch.make()
  const pull = Effect.map(Queue.take(inbox), (line) => [line] as const)
  const incoming = Stream.onEnd(Stream.fromPull(Effect.succeed(pull)), ended.open)
  const running = runNode(journal, parts, {
    incoming: other === undefined ? wrap(incoming) : Stream.merge(incoming, other),
    ...(canEndInput && { endIncoming: Effect.andThen(Queue.end(inbox), ended.await) }),
    members: Stream.fromQueue(identities),
    batches: true,
    farewell: 450
  })
  const { sent } = yield* running.pipe(Scope.provide(scope), Effect.provide(layerLog(log)))
  yield* yieldToOthers
  delayMs = commitMs
  const receive = (body: Parameters<typeof message>[0]) => Queue.offer(inbox, print(message(body, "n2")))
  return {
    log,
    records,
    receive,
    sent,
    removePeer: Queue.offer(identities, { self: "n1", nodes: ["n1"], link: { ...link, peers: new Map() } }),
    /** A peer's write. If it has an `id`, it asks for an acknowledgement, so that the node waits for its commit. */
    write: (value: string, id?: number) =>
      receive({ type: "gossip", messages: [value], meeting: 0, wait: 0, ...(id && { ack: { by: "n1", id } }) }),
    isStored: (value: string) => JSON.stringify(records.slice(0, syncedCount)).includes(`"${value}"`),
    /** Interrupts the node, and returns the time at which it has ended. */
    stop: Effect.gen(function* () {
      yield* yieldToOthers
      const stopped = yield* Effect.forkDetach(Effect.andThen(Scope.close(scope, Exit.void), Clock.currentTimeMillis))
      while (stopped.pollUnsafe() === undefined) {
        assert.isBelow(yield* Clock.currentTimeMillis, 60_000, "the node does not end")
        yield* Effect.andThen(yieldToOthers, TestClock.adjust(50))
      }
      return yield* Fiber.join(stopped)
    })
  }
})

it.effect.each([0, 300, 5000])(
  "with commits of %i ms, a node stores and acknowledges what arrived during its linger, and leaves amid further writes",
  (commitMs) =>
    Effect.gen(function* () {
      const { isStored, sent, stop, write } = yield* startWithInbox({ commitMs })
      yield* Effect.forkChild(
        Effect.gen(function* () {
          for (let id = 1; ; id++) yield* Effect.andThen(write(`v${id}`, id), Effect.sleep(130))
        })
      )
      assert.isAtMost(yield* stop, 500 + 4 * commitMs)
      assert.deepStrictEqual(["v1", "v2", "v3", "v4", "v5"].map(isStored), [true, true, true, true, false])
      const acks = (yield* sent).filter(({ body }) => body.type === "gossip_ack").map(({ body }) => body["id"])
      assert.includeMembers(acks, [1, 2, 3, 4])
    })
)

it.effect.each([
  { commitMs: 0, canEndInput: true },
  { commitMs: 5000, canEndInput: true },
  { commitMs: 5000, canEndInput: false }
])(
  "among disks, with commits of $commitMs ms, a leaving node answers the write that it stores (endIncoming: $canEndInput)",
  (setup) =>
    Effect.gen(function* () {
      const { isStored, receive, sent, stop } = yield* startWithInbox({ ...setup, peerHasDisk: true })
      yield* receive({ type: "broadcast", message: "of a client", msg_id: 7 })
      assert.isAtMost(yield* stop, 500 + 2 * setup.commitMs)
      assert.isTrue(isStored("of a client"))
      assert.strictEqual((yield* sent).find(({ in_reply_to }) => in_reply_to === 7)?.body.type, "broadcast_ok")
    })
)

it.effect("a leaving node also waits for the commit of a last write that asks for no acknowledgement", () =>
  Effect.gen(function* () {
    const { isStored, stop, write } = yield* startWithInbox({ commitMs: 5000 })
    yield* Effect.andThen(write("first", 1), write("last"))
    yield* stop
    assert.isTrue(isStored("last"))
  })
)

it.effect.each([0, 5000])(
  "with commits of %i ms, a node stores the waiting writes of a peer in memory that is gone, and does not linger",
  (commitMs) =>
    Effect.gen(function* () {
      const { isStored, removePeer, stop, write } = yield* startWithInbox({ commitMs })
      const values = ["first", "second", "third"]
      yield* Effect.forEach(values, (value, index) => write(value, index + 1))
      yield* Effect.andThen(yieldToOthers, removePeer)
      assert.isAtMost(yield* stop, 50 + 3 * commitMs)
      assert.deepStrictEqual(values.filter(isStored), values)
    })
)

it.effect.each([0, 5000])(
  "with commits of %i ms, a node whose input has a second, endless source stores the waiting writes, and leaves",
  (commitMs) =>
    Effect.gen(function* () {
      const { isStored, stop, write } = yield* startWithInbox({ commitMs, other: Stream.never })
      const values = ["first", "second", "third"]
      yield* Effect.forEach(values, (value, index) => write(value, index + 1))
      assert.isAtMost(yield* stop, 900 + 3 * commitMs)
      assert.deepStrictEqual(values.filter(isStored), values)
    })
)

it.effect.each<Omit<Setup, "commitMs"> & { when: string; stopMs: number }>([
  { when: "its journal has failed", keeper: { awaitFailed: Effect.void }, stopMs: 900 },
  { when: "its journal fails meanwhile", keeper: { awaitFailed: Effect.sleep(2000) }, stopMs: 2900 },
  { when: "its journal reports no failures", keeper: { awaitFailed: undefined as never }, stopMs: 1350 }
])("a node does not wait for a commit that never ends if $when", ({ stopMs, ...setup }) =>
  Effect.gen(function* () {
    const { stop, write } = yield* startWithInbox({ commitMs: Infinity, ...setup })
    yield* Effect.andThen(write("first", 1), write("second", 2))
    assert.strictEqual(yield* stop, stopMs)
  })
)

it.effect(
  "handlers that hold all permits neither keep a node from leaving, nor from storing the writes behind them",
  () =>
    Effect.gen(function* () {
      const parts = Handler.layer({ request: Message.body("hang", {}), sends: [], handle: () => Effect.never })
      const { isStored, receive, sent, stop, write } = yield* startWithInbox({ commitMs: 0, parts })
      for (let id = 1; id <= 1030; id++) yield* receive({ type: "hang", msg_id: id })
      yield* write("behind", 1)
      yield* Effect.repeat(yieldToOthers, { times: 20 })
      assert.isFalse(isStored("behind"))
      assert.isBelow(yield* stop, 1000)
      assert.isTrue(isStored("behind"))
      // 1,024 handlers run, and one was already waiting for its permit.
      assert.lengthOf(
        (yield* sent).filter(({ body }) => body["code"] === 11),
        5
      )
    })
)

const numbered = (count: number) => Array.from({ length: count }, (_, index) => index + 1)

it.effect("a leaving node stores a backlog of 100 chunks with a few commits, and acknowledges them in order", () =>
  Effect.gen(function* () {
    const { isStored, sent, stop, write } = yield* startWithInbox({ commitMs: 1000 })
    for (const id of numbered(100)) yield* write(`v${id}`, id)
    assert.isAtMost(yield* stop, 3000)
    assert.isTrue(isStored("v100"))
    const acks = (yield* sent).filter(({ body }) => body.type === "gossip_ack").map(({ body }) => body["id"])
    assert.deepStrictEqual(
      acks.filter((id) => id !== 0),
      numbered(100)
    )
  })
)

it.effect(
  "a leaving node sends the messages of its steps in order, even if a later step's wait for the disk ends first",
  () =>
    Effect.gen(function* () {
      const delaysMs: Array<number> = []
      const keeper = { synced: Effect.interruptible(Effect.suspend(() => Effect.sleep(delaysMs.shift() ?? 0))) }
      const { sent, stop, write } = yield* startWithInbox({ commitMs: 0, keeper })
      const writes = Effect.gen(function* () {
        yield* Effect.sleep(100)
        delaysMs.push(200, 100)
        for (const id of numbered(2)) yield* write(`v${id}`, id)
      })
      yield* Effect.forkChild(writes)
      yield* stop
      const acks = (yield* sent).filter(({ body }) => body.type === "gossip_ack").map(({ body }) => body["id"])
      assert.deepStrictEqual(
        acks.filter((id) => id !== 0),
        [1, 2]
      )
    })
)

it.effect("a leaving node acknowledges no write, and reads only about 16 MB ahead, while its commit hangs", () =>
  Effect.gen(function* () {
    const keeper = { awaitFailed: Effect.sleep(2000) }
    const { records, sent, stop, write } = yield* startWithInbox({ commitMs: Infinity, keeper })
    const backlog = Effect.forEach(numbered(24), (id) => write(`${id}`.padEnd(1_000_000, "x"), id))
    yield* Effect.forkChild(Effect.delay(backlog, 100))
    yield* stop
    assert.closeTo(records.filter(({ set }) => set === "gossip").length, 16, 2)
    assert.isEmpty((yield* sent).filter(({ body }) => body.type === "gossip_ack"))
  })
)

it.effect("a leaving node refuses a write at once, although its commit hangs", () =>
  Effect.gen(function* () {
    const keeper = { awaitFailed: Effect.sleep(2000) }
    const { receive, sent, stop, write } = yield* startWithInbox({ commitMs: Infinity, keeper })
    const requests = Effect.andThen(write("of a peer", 1), receive({ type: "broadcast", message: 1, msg_id: 7 }))
    yield* Effect.forkChild(Effect.delay(requests, 100))
    yield* stop
    const refusals = (yield* sent).filter(({ body }) => body["code"] === 11).map(({ in_reply_to }) => in_reply_to)
    assert.deepStrictEqual(refusals, [7])
  })
)

it.effect.each([
  { commitMs: 300, lineCount: 0 },
  { commitMs: 5000, lineCount: 1 }
])("with commits of $commitMs ms, a node logs $lineCount lines on storing its last writes", ({ commitMs, lineCount }) =>
  Effect.gen(function* () {
    const { log, stop, write } = yield* startWithInbox({ commitMs })
    yield* Effect.andThen(write("first", 1), write("second", 2))
    yield* stop
    yield* TestClock.adjust(5000)
    assert.lengthOf(
      log.filter((line) => line.includes("storing")),
      lineCount
    )
  })
)

it.effect("a node whose disk is idle stops, although a wrapper holds its input back", () =>
  Effect.gen(function* () {
    const { stop, write } = yield* startWithInbox({ commitMs: 0, wrap: Stream.tap(() => Effect.never) })
    yield* write("held back", 1)
    assert.isAtMost(yield* stop, 1500)
  })
)

it.effect("a leaving node keeps reading for as long as a slow wrapper delivers lines", () =>
  Effect.gen(function* () {
    const { isStored, stop, write } = yield* startWithInbox({ commitMs: 0, wrap: Stream.tap(() => Effect.sleep(800)) })
    for (const id of numbered(6)) yield* write(`v${id}`, id)
    yield* stop
    assert.isTrue(isStored("v6"))
  })
)

it.effect("a node leaves although a second source of its input never falls silent", () =>
  Effect.gen(function* () {
    const other = Stream.map(Stream.tick(100), () => print(message({ type: "read", msg_id: 1 })))
    const { stop } = yield* startWithInbox({ commitMs: 0, other })
    assert.isAtMost(yield* stop, 1000)
  })
)

it.effect("a slow disk sends its digest even if its last step needs a commit of its own", () =>
  Effect.gen(function* () {
    const parts = Component.layer({
      name: "checkpoint",
      requests: Message.union(Message.body("unused", {})),
      sends: Message.union(Message.body("unused_ok", {})),
      initial: 0,
      step: (count, { _tag }) => [_tag === "Ended" ? count + 1 : count, []],
      persistence: { perStep: false, added: () => [{ kind: "end", at: 0 }], restore: identity, without: () => 0 }
    })
    const { sent, stop, write } = yield* startWithInbox({ commitMs: 2000, parts })
    yield* write("last", 1)
    yield* stop
    assert.containsSubset((yield* sent).at(-1)?.body, { type: "gossip_ack", id: 0, digest: { count: 2 } })
  })
)

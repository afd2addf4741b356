/** The membership of nodes whose disks stall, on a NATS server in memory and in virtual time. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { constTrue, constVoid } from "effect/Function"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import * as InitialSync from "../../../src/node/runtime/persistence/InitialSync.ts"
import type { Connection, Message } from "../../../src/service/nats/ConnectionShape.ts"
import * as FailureTimeout from "../../../src/service/nats/FailureTimeout.ts"
import * as Presence from "../../../src/service/nats/Presence.ts"
import * as Subjects from "../../../src/service/nats/Subjects.ts"

const components = ["gossip"]

const makeCluster = Effect.gen(function* () {
  const subscriptions = new Set<{ owner: Connection; pattern: RegExp; onMessage: (message: Message) => void }>()
  const deliveries = yield* Queue.unbounded<() => void>()
  yield* Effect.forkScoped(Stream.runForEach(Stream.fromQueue(deliveries), Effect.sync))

  const start = Effect.fnUntraced(function* (name: string, initialSync = InitialSync.done) {
    const seen = { members: "", sources: "", isDiscovered: false, isServing: false, sentCount: 0 }
    const connection: Connection = {
      maxBytes: () => 1 << 20,
      isConnected: constTrue,
      connects: () => 1,
      changes: Stream.never,
      publish: (subject, text, reply) => {
        const message = { subject, payload: Buffer.from(text), reply, isNoResponders: false }
        for (const { onMessage, owner, pattern } of subscriptions)
          if (owner !== connection && pattern.test(subject)) Queue.offerUnsafe(deliveries, () => onMessage(message))
        seen.sentCount++
        return true
      },
      subscribe: (subject, onMessage) => {
        const subscription = { owner: connection, pattern: new RegExp(`^${subject.replace(/[*>]/, ".+")}$`), onMessage }
        subscriptions.add(subscription)
        return () => void subscriptions.delete(subscription)
      },
      request: () => Effect.never,
      requestAll: () => Effect.never,
      flush: Effect.void,
      expectHeartbeats: constVoid,
      refused: Effect.never
    }
    const presence = yield* Presence.make(connection, "c", name, FailureTimeout.defaultMs)
    const setStalled = (isDiskStalled: boolean) =>
      presence.onHealth(
        {
          notCurrent: isDiskStalled ? "disk" : undefined,
          undelivered: 0,
          isDraining: false,
          isDiskStalled,
          initialSync
        },
        components
      )
    setStalled(false)
    connection.subscribe(Subjects.wildcard("c", name), presence.intercept)
    yield* presence.join((isServing) => void (seen.isServing = isServing))
    yield* Effect.forkScoped(
      Stream.runForEach(presence.members, ({ link, nodes }) =>
        Effect.sync(() =>
          Object.assign(seen, {
            members: nodes.join(""),
            sources: [...(link?.sources ?? [])].toSorted().join(""),
            isDiscovered: link?.isDiscovered
          })
        )
      )
    )
    return { seen, setStalled }
  })

  const [a, b, c] = yield* Effect.all([start("a"), start("b"), start("c"), TestClock.adjust("6 seconds")], {
    concurrency: "unbounded"
  })
  return { a, b, c, start, views: () => [a, b, c].map(({ seen }) => seen.members) }
})

it.effect("a node with a stalled disk sends nothing, is declared dead by its peers, and returns with its disk", () =>
  Effect.gen(function* () {
    const { a, views } = yield* makeCluster
    const { sentCount } = a.seen
    a.setStalled(true)
    yield* TestClock.adjust("5 seconds")
    assert.deepStrictEqual(views(), ["abc", "bc", "bc"])
    assert.include(a.seen, { sentCount, isServing: false })
    a.setStalled(false)
    yield* TestClock.adjust("500 millis")
    assert.deepStrictEqual(views(), ["abc", "abc", "abc"])
    assert.isTrue(a.seen.isServing)
  })
)

it.effect.each([0, 3000, 8000])(
  "after all disks have stalled, nodes that return %d ms apart find each other",
  (gapMs) =>
    Effect.gen(function* () {
      const { a, b, c, views } = yield* makeCluster
      for (const node of [a, b, c]) node.setStalled(true)
      yield* TestClock.adjust("2 minutes")
      for (const node of [a, b, c]) {
        yield* TestClock.adjust(gapMs)
        node.setStalled(false)
      }
      yield* TestClock.adjust("500 millis")
      assert.deepStrictEqual(views(), ["abc", "abc", "abc"])
    })
)

it.effect("a new node learns that stalled nodes have data, but does not take them for members", () =>
  Effect.gen(function* () {
    const { a, b, c, start } = yield* makeCluster
    for (const node of [a, b, c]) node.setStalled(true)
    const [{ seen }] = yield* Effect.zip(start("d", InitialSync.begun), TestClock.adjust("10 seconds"), {
      concurrent: true
    })
    assert.include(seen, { members: "d", sources: "abc" })
  })
)

it.effect("a new node that finds healthy peers does not wait for a stalled node", () =>
  Effect.gen(function* () {
    const { a, start } = yield* makeCluster
    a.setStalled(true)
    yield* TestClock.adjust("5 seconds")
    const [{ seen }] = yield* Effect.zip(start("d", InitialSync.begun), TestClock.adjust("1 second"), {
      concurrent: true
    })
    assert.include(seen, { members: "bcd", isDiscovered: true })
  })
)

it.effect("a second process cannot take the name of a node with a stalled disk", () =>
  Effect.gen(function* () {
    const { a, start } = yield* makeCluster
    a.setStalled(true)
    yield* TestClock.adjust("10 seconds")
    const [error] = yield* Effect.zip(Effect.flip(start("a")), TestClock.adjust("1 second"), { concurrent: true })
    assert.include(error.message, "--node")
  })
)

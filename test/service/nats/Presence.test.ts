/** The membership with stalled disks and undecodable heartbeats, on a NATS server in memory and in virtual time. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Logger from "effect/Logger"
import * as References from "effect/References"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import * as InitialSync from "../../../src/node/runtime/persistence/InitialSync.ts"
import * as FailureTimeout from "../../../src/service/nats/FailureTimeout.ts"
import * as Presence from "../../../src/service/nats/Presence.ts"
import * as Subjects from "../../../src/service/nats/Subjects.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { makeServer } from "./MemoryServer.ts"

const components = ["gossip"]

const makeCluster = Effect.gen(function* () {
  const { connect, publish } = yield* makeServer

  const start = Effect.fnUntraced(function* (name: string, initialSync = InitialSync.done) {
    const warnings: Array<string> = []
    const logger = Logger.make(({ logLevel, message }) => void (logLevel === "Warn" && warnings.push(String(message))))
    const seen = { members: "", sources: "", isDiscovered: false, isServing: false, sentCount: 0 }
    const connection = connect((text) => (seen.sentCount++, text))
    const presence = yield* Presence.make(connection, "c", name, FailureTimeout.defaultMs).pipe(
      Effect.provide(Logger.layer([logger]))
    )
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
    return { seen, setStalled, warnings }
  })

  const [a, b, c] = yield* Effect.all([start("a"), start("b"), start("c"), TestClock.adjust("6 seconds")], {
    concurrency: "unbounded"
  })
  /** Publishes a payload in the name of the node z, and waits for its delivery. */
  const inject = (to: string, payload: object | string) =>
    Effect.suspend(() => {
      publish(undefined, `gossip.c.${to}.z`, typeof payload === "string" ? payload : JSON.stringify(payload))
      return TestClock.adjust("200 millis")
    })
  return { a, b, c, inject, start, views: () => [a, b, c].map(({ seen }) => seen.members) }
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

const before040 = { type: "here", process: "p", current: true, components, age: 100 }

it.effect.each([
  { version: "0.2.0", to: "@members", payload: { type: "here", process: "p" } },
  { version: "0.3.0", to: "@members", payload: before040 },
  { version: "0.4.0", to: "a", payload: { ...before040, seq: 1 } },
  { version: "0.4.0", to: "@members", payload: { type: "who", from: { ...before040, seq: 1 } } }
])("a node warns once a minute of a peer whose $payload.type to $to is that of $version", ({ payload, to }) =>
  Effect.gen(function* () {
    const { a, inject } = yield* makeCluster
    for (let count = 0; count < 10; count++) yield* inject(to, payload)
    assertEachMentions(a.warnings, ["heartbeat of z", "older version"])
    assert.strictEqual(a.seen.members, "abc")
    yield* TestClock.adjust("1 minute")
    yield* inject(to, payload)
    assert.lengthOf(a.warnings, 2)
  })
)

it.effect("a log of warnings says when the heartbeats of an ignored peer can be decoded again", () =>
  Effect.gen(function* () {
    const { a, inject } = yield* makeCluster
    const heartbeat = { type: "here", process: "p", current: false, components: [], timeout_ms: 4500, seq: 0, age: 3 }
    yield* inject("a", { ...heartbeat, timeout_ms: undefined })
    yield* inject("a", { type: "roll_call" })
    assert.lengthOf(a.warnings, 1)
    yield* inject("a", heartbeat)
    assertEachMentions(a.warnings, ["cannot decode", "z"], ["can decode", "z"])
  }).pipe(Effect.provideService(References.MinimumLogLevel, "Warn"))
)

it.effect("a node does not warn of the messages of 0.9.0, of a later version, or of an application", () =>
  Effect.gen(function* () {
    const { a, inject } = yield* makeCluster
    const first = { type: "here", process: "p", current: false, components: [], timeout_ms: 4500, seq: 0, age: 3 }
    const health = { stale: false, initial_sync_done: true, has_data: true, components, revisions: {} }
    const discovering = { ...first, ...health, max_bytes: 1 << 20, seq: 9 }
    const running = { ...discovering, current: true, view: [4, -7] }
    const heartbeats = [first, discovering, running, { ...running, ask: 5, echo: 6, away: false }]
    const payloads = [
      { type: "who", starting: true, ask: 1 },
      { type: "starting", process: "p", has_data: false },
      ...heartbeats.flatMap((heartbeat) => [heartbeat, { type: "who", from: { ...heartbeat, ask: 2 } }]),
      { type: "suspect", node: "b" },
      { type: "roll_call" },
      { type: "gone", process: "p", initial_sync_done: true, has_data: true, durable: false },
      { ...running, zone: "a field of a later version" },
      { type: "a_later_type", process: "p" },
      { type: "here", process: "of an application", msg_id: 1 },
      "not JSON"
    ]
    for (const payload of payloads) for (const to of ["@members", "a"]) yield* inject(to, payload)
    assert.isEmpty(a.warnings)
  })
)

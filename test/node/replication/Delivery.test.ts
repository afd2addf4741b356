/**
 * A node with a link knows which writes only it has, and hands them over before it leaves.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import type { Options } from "../gossip/StepCluster.ts"
import { connect, connected, hasConverged, advanceUntil, service } from "../gossip/Service.ts"
import { blocklist } from "../gossip/Sets.ts"

/** A cluster whose network can be partitioned. */
const partitionable = Effect.fnUntraced(function* (options: Options = {}) {
  const network = { isCut: false }
  const cluster = yield* connected({ count: 2, delaysMs: () => (network.isCut ? [] : [10]), ...options })
  return { ...cluster, network }
})

const ways: ReadonlyArray<readonly [string, Options]> = [
  ["publishes", {}],
  ["forwards", { options: { publishes: false } }],
  ["only meets", { options: { publishes: false }, settings: { fanout: 0 } }],
  ["holds no meetings", { options: { publishes: false }, settings: { meeting_ms: 0 } }]
]

describe.each(ways)("a node that %s", (way, options) => {
  it.effect(`a node that ${way} has its writes acknowledged within a meeting, whichever node hosts it`, () =>
    Effect.gen(function* () {
      const cluster = yield* partitionable(options)
      for (let value = 0; value < 20; value++) {
        cluster.broadcast("n1", value)
        assert.strictEqual(cluster.health("n1").undelivered, 1)
        assert.isBelow(
          advanceUntil(cluster, () => cluster.health("n1").undelivered === 0),
          500
        )
        assert.include(cluster.known("n2"), String(value))
      }
    })
  )

  it.effect(
    `a node that ${way} reports a growing lag while it is partitioned, even after its peers have timed out`,
    () =>
      Effect.gen(function* () {
        const cluster = yield* partitionable(options)
        cluster.network.isCut = true
        cluster.broadcast("n1", "only here")
        cluster.advance(5000)
        cluster.announce("n1", ["n1"], { hasLostPeers: true })
        cluster.advance(55_000)
        assert.deepStrictEqual([cluster.lagMs("n1"), cluster.health("n1").undelivered], [60_000, 1])
        cluster.network.isCut = false
        cluster.announce("n1", cluster.names, { hasLostPeers: false })
        assert.isBelow(
          advanceUntil(cluster, () => cluster.lagMs("n1") === 0),
          500
        )
        assert.deepStrictEqual(cluster.known("n2"), ['"only here"'])
      })
  )

  it.effect(`a node that ${way} drains until a peer has its last write, though the first message is lost`, () =>
    Effect.gen(function* () {
      const cluster = yield* partitionable(options)
      cluster.network.isCut = true
      cluster.broadcast("n1", "last")
      cluster.drain("n1")
      cluster.advance(1000)
      assert.isTrue(cluster.health("n1").isDraining)
      cluster.network.isCut = false
      advanceUntil(cluster, () => !cluster.health("n1").isDraining)
      assert.deepStrictEqual([cluster.health("n1").undelivered, cluster.known("n2")], [0, ['"last"']])
    })
  )
})

describe("replayed data", () => {
  it.effect(
    "data replayed from the journal counts as undelivered while the node is cut off, until a peer pulls it",
    () =>
      Effect.gen(function* () {
        const cluster = yield* service({ count: 2 })
        cluster.load("n1", blocklist(0, 3))
        cluster.announce("n1", ["n1"], { isConnected: false })
        cluster.advance(10_000)
        assert.deepStrictEqual([cluster.health("n1").undelivered, cluster.lagMs("n1")], [3, 10_000])
        for (const name of cluster.names) cluster.announce(name, cluster.names, { isConnected: true })
        advanceUntil(cluster, () => cluster.health("n1").undelivered === 0, 2000)
        assert.isTrue(hasConverged(cluster))
        assert.strictEqual(cluster.lagMs("n1"), 0)
      })
  )

  it.effect(
    "data replayed from the journal counts as delivered once a peer's digest is equal, without an acknowledgement",
    () =>
      Effect.gen(function* () {
        const cluster = yield* service({ count: 2, delaysMs: ({ kind }) => (kind === "gossip_ack" ? [] : [10]) })
        for (const name of cluster.names) cluster.load(name, blocklist(0, 3))
        for (const name of cluster.names) cluster.announce(name)
        assert.strictEqual(cluster.health("n1").undelivered, 3)
        advanceUntil(cluster, () => cluster.names.some((name) => cluster.health(name).undelivered === 0))
      })
  )

  it.effect("data replayed from the journal causes no lag at a connected node without peers", () =>
    Effect.gen(function* () {
      const cluster = yield* service({ count: 1 })
      cluster.load("n1", blocklist(0, 3))
      cluster.announce("n1", ["n1"], { isConnected: false })
      cluster.announce("n1", ["n1"], { isConnected: true })
      cluster.advance(10_000)
      assert.deepStrictEqual([cluster.health("n1").undelivered, cluster.lagMs("n1")], [0, 0])
    })
  )
})

describe("delivery", () => {
  it.effect.each([
    { node: "in memory", isDurable: false, isStandalone: false, undelivered: 2 },
    { node: "with a disk", isDurable: true, isStandalone: false, undelivered: 0 },
    { node: "that is standalone", isDurable: false, isStandalone: true, undelivered: 0 }
  ])(
    "a node $node that has always been alone has no lag, and waits for a peer only if $undelivered writes are undelivered",
    ({ isDurable, isStandalone, undelivered }) =>
      Effect.gen(function* () {
        const cluster = yield* connected({ count: 1 })
        cluster.announce("n1", ["n1"], { isStandalone })
        cluster.broadcast("n1", 1, 2)
        cluster.advance(10_000)
        assert.strictEqual(cluster.lagMs("n1"), 0)
        assert.strictEqual(cluster.health("n1").undelivered, 0)
        cluster.drain("n1", isDurable)
        assert.include(cluster.health("n1"), { isDraining: undelivered > 0, undelivered })
        cluster.advance(3000)
        assert.include(cluster.health("n1"), { isDraining: false, undelivered })
      })
  )

  it.effect("a node that finds out during its drain that it is alone keeps counting its writes as undelivered", () =>
    Effect.gen(function* () {
      const cluster = yield* connected({ count: 1 })
      cluster.announce("n1", ["n1"], { isDiscovered: false })
      cluster.broadcast("n1", 1)
      cluster.drain("n1")
      cluster.announce("n1", ["n1"], { isDiscovered: true })
      cluster.advance(3000)
      assert.include(cluster.health("n1"), { isDraining: false, undelivered: 1 })
    })
  )

  it.effect("a node whose peers have said goodbye shows lag, but leaves without an error", () =>
    Effect.gen(function* () {
      const cluster = yield* partitionable()
      cluster.end("n2")
      cluster.announce("n1", ["n1"])
      cluster.broadcast("n1", 1)
      cluster.advance(10_000)
      assert.strictEqual(cluster.lagMs("n1"), 10_000)
      cluster.drain("n1")
      assert.include(cluster.health("n1"), { isDraining: false, undelivered: 0 })
    })
  )

  it.effect.each([
    { what: "has no connection", link: { isConnected: false } },
    { what: "has lost its peers", link: { hasLostPeers: true } }
  ])("a node that $what gives up draining within seconds, and reports its undelivered writes", ({ link }) =>
    Effect.gen(function* () {
      const cluster = yield* connected({ count: 1 })
      cluster.broadcast("n1", 1, 2)
      cluster.advance(10_000)
      cluster.announce("n1", ["n1"], link)
      cluster.drain("n1")
      assert.isAtMost(
        advanceUntil(cluster, () => !cluster.health("n1").isDraining),
        3000
      )
      assert.strictEqual(cluster.health("n1").undelivered, 2)
    })
  )

  it.effect("a node without a disk stays until a joiner has all of the set, however long that takes", () =>
    Effect.gen(function* () {
      const cluster = yield* service({ count: 2, delaysMs: () => [150], settings: { message_values: 100 } })
      cluster.load("n1", blocklist(0, 2000))
      connect(cluster, ["n1"])
      for (const name of cluster.names) cluster.announce(name)
      cluster.drain("n1")
      assert.isAbove(
        advanceUntil(cluster, () => !cluster.health("n1").isDraining),
        3000
      )
      assert.isTrue(hasConverged(cluster))
    })
  )

  it.effect("a node without a disk reports the whole set as undelivered if its only peer never finishes joining", () =>
    Effect.gen(function* () {
      const cluster = yield* service({ count: 2, delaysMs: () => [] })
      cluster.load("n1", blocklist(0, 100))
      connect(cluster, ["n1"])
      cluster.announce("n1", cluster.names, { hasReadyPeer: false })
      cluster.drain("n1")
      advanceUntil(cluster, () => !cluster.health("n1").isDraining)
      assert.strictEqual(cluster.health("n1").undelivered, 100)
    })
  )

  it.effect(
    "a write that only a short-lived peer has acknowledged counts as undelivered again when that peer leaves",
    () =>
      Effect.gen(function* () {
        const cluster = yield* partitionable()
        cluster.announce("n1", cluster.names, { hasLostPeers: true })
        cluster.broadcast("n1", "only here and at the job")
        advanceUntil(cluster, () => cluster.health("n1").undelivered === 0)
        cluster.drain("n2")
        advanceUntil(cluster, () => !cluster.health("n2").isDraining)
        cluster.end("n2")
        cluster.announce("n1", ["n1"])
        cluster.advance(10_000)
        assert.strictEqual(cluster.health("n1").undelivered, 1)
        assert.isAbove(cluster.lagMs("n1"), 10_000)
      })
  )

  it.effect("a node that is leaving without a disk refuses writes, and acknowledges none of its peers'", () =>
    Effect.gen(function* () {
      const cluster = yield* partitionable()
      cluster.drain("n2")
      cluster.broadcast("n2", "refused")
      assert.include(cluster.replies.at(-1), { type: "error", code: 11 })
      cluster.broadcast("n1", "not safe yet")
      cluster.advance(300)
      assert.strictEqual(cluster.health("n1").undelivered, 1)
    })
  )

  it.effect("more writes than a node tracks individually are acknowledged when a peer has pulled them", () =>
    Effect.gen(function* () {
      const cluster = yield* partitionable()
      cluster.network.isCut = true
      cluster.broadcast("n1", ...Arr.range(1, 10_100))
      cluster.advance(5000)
      assert.strictEqual(cluster.health("n1").undelivered, 10_100)
      assert.isBelow(cluster.state("n1").delivery.unacknowledged.tracked.count, 10_000)
      cluster.network.isCut = false
      advanceUntil(cluster, () => cluster.health("n1").undelivered === 0)
      assert.isTrue(hasConverged(cluster))
    })
  )
})

/**
 * Repair costs what differs and goes in bounded steps, at one size and at ten times that. A joiner gets the set once.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as Iblt from "../../../src/node/gossip/data/Iblt.ts"
import * as Settings from "../../../src/node/gossip/Settings.ts"
import { print } from "../../../src/node/protocol/JsonText.ts"
import { findFlaw } from "../../../src/node/protocol/Literals.ts"
import type { Value } from "../../../src/node/protocol/Value.ts"
import { makeCluster, type Options } from "../gossip/StepCluster.ts"
import {
  bytesOf,
  connect,
  connected,
  hasConverged,
  isCurrent,
  isRepair,
  meter,
  advanceUntil,
  service
} from "../gossip/Service.ts"
import { blocklist } from "../gossip/Sets.ts"

/** Runs two nodes with these values, over a link or as under Maelstrom, until they converge. */
const repair = Effect.fnUntraced(function* (
  transport: "link" | "stdio",
  ours: ReadonlyArray<Value>,
  theirs: ReadonlyArray<Value>,
  options: Options = {}
) {
  const { around, maxStep, total } = meter()
  const cluster = yield* transport === "link"
    ? service({ count: 2, around, ...options })
    : makeCluster({ count: 2, around, ...options, settings: { ...Settings.defaults, ...options.settings } })
  cluster.load("n1", ours)
  cluster.load("n2", theirs)
  for (const name of cluster.names) {
    // A set adds a value to its IBLT at the first repair after it was learned. That is a cost of the value, and not of the repair.
    if (transport === "stdio") cluster.state(name).gossip.store.iblt?.(Iblt.smallCellCount)
    if (transport === "link") cluster.announce(name)
    else cluster.deliver("c1", name, { type: "gossip_stats" })
  }
  advanceUntil(cluster, () => hasConverged(cluster), 600_000)
  return { cluster, maxStep, total, bytes: bytesOf(cluster.sent) }
})

describe.each(["link", "stdio"] as const)("repair over %s", (transport) => {
  it.effect("a difference of 10 costs no more among 50,000 objects than twice what it does among 5,000", () =>
    Effect.gen(function* () {
      const at = (size: number) => repair(transport, blocklist(0, size), blocklist(5, size + 5))
      const small = yield* at(5000)
      const large = yield* at(50_000)
      assert.isAtMost(large.total.multiplications, 2 * small.total.multiplications)
      assert.isAtMost(large.total.unpacked, 2 * small.total.unpacked)
      assert.isAtMost(large.bytes, 2 * small.bytes)
      assert.isBelow(large.bytes, 20_000)
    })
  )

  it.effect("3,000 missing objects cost bytes for those, not for the set", () =>
    Effect.gen(function* () {
      const missingBytes = print(blocklist(0, 3000)).length
      for (const size of [15_000, 150_000]) {
        const { bytes, maxStep } = yield* repair(transport, blocklist(0, size), blocklist(3000, size))
        assert.isAtMost(bytes, 6 * missingBytes, `among ${size}`)
        assert.isAtMost(maxStep.unpacked, 15_000, `among ${size}`)
      }
    })
  )

  it.effect("no step of a join to 120,000 objects costs much more than one of a join to 12,000", () =>
    Effect.gen(function* () {
      const small = yield* repair(transport, blocklist(0, 12_000), [])
      const large = yield* repair(transport, blocklist(0, 120_000), [])
      assert.isAtMost(large.maxStep.multiplications, 2 * small.maxStep.multiplications)
      assert.isAtMost(large.maxStep.unpacked, 2 * small.maxStep.unpacked)
      // Each value is hashed once, by the joiner.
      assert.isAtMost(large.total.multiplications, 12 * small.total.multiplications)
      assert.isAtMost(large.bytes, 1.1 * print(blocklist(0, 120_000)).length)
    })
  )
})

describe("a pull", () => {
  it.effect.prop(
    "any two sets converge by pull, whatever is lost or duplicated, in messages within their bound",
    {
      shared: Schema.Literals([0, 3, 200, 2000]),
      ours: Schema.Literals([0, 1, 17, 900]),
      theirs: Schema.Literals([0, 1, 17, 900]),
      loss: Schema.Literals([0, 0.1]),
      message_bytes: Schema.Literals([4000, 1_000_000]),
      seed: Schema.Int
    },
    Effect.fnUntraced(function* ({ loss, message_bytes, ours, seed, shared, theirs }) {
      const { cluster } = yield* repair("link", blocklist(0, ours + shared), blocklist(ours, ours + shared + theirs), {
        seed,
        settings: { message_bytes },
        delaysMs: (_, random) =>
          [5, 40].filter((_delay, copy) => random.nextDoubleUnsafe() < (copy === 0 ? 1 - loss : loss))
      })
      assert.strictEqual(cluster.state("n1").gossip.store.size, ours + shared + theirs)
      for (const { bytes } of cluster.sent) assert.isAtMost(bytes, message_bytes)
    }),
    { arbitrary: { runs: 60, seed: 1 } }
  )

  it.effect(
    "a pull carries values that are larger than a page, and leaves out one that the transport no longer carries",
    () =>
      Effect.gen(function* () {
        const cluster = yield* service({ count: 2 })
        cluster.load("n1", [
          ...["a", "b", "c"].map((letter) => letter.repeat(200_000)),
          "d".repeat(400_000),
          ...blocklist(0, 50)
        ])
        for (const name of cluster.names) cluster.announce(name, cluster.names, { maxBytes: 300_000 })
        cluster.advance(10_000)
        assert.strictEqual(cluster.state("n2").gossip.store.size, 53)
        assert.include(cluster.health("n2").notCurrent, "max_payload")
      })
  )

  it.effect("a pull carries large numbers in a form that the peer accepts", () =>
    Effect.gen(function* () {
      const { cluster } = yield* repair("link", [1.798e18, { ns: 1.798e18 }, "1798000000000000000"], [])
      for (const { body } of cluster.sent) assert.isUndefined(findFlaw(print({ body }), {}))
    })
  )

  it.effect("a node without room for its peers' values drops them, and reports that it is not current", () =>
    Effect.gen(function* () {
      const cluster = yield* service({ count: 2, options: { maxHeapBytes: 100_000 } })
      cluster.load("n1", blocklist(0, 5000))
      for (const name of cluster.names) cluster.announce(name)
      cluster.advance(10_000)
      assert.isAtMost(cluster.state("n2").gossip.store.heapBytes, 150_000)
      assert.include(cluster.health("n2").notCurrent, "--max-memory-mb")
    })
  )
})

describe("a joiner", () => {
  const values = blocklist(0, 5000)

  /** Nodes that have the values, and one more that then connects. */
  const joining = Effect.fnUntraced(function* (count: number, options: Options = {}) {
    const cluster = yield* service({ count, ...options })
    const [joiner = "", ...holders] = cluster.names
    for (const name of holders) cluster.load(name, values)
    connect(cluster, holders)
    cluster.advance(5000)
    const fromMs = cluster.now()
    for (const name of cluster.names) cluster.announce(name)
    return { cluster, fromMs, holders, joiner }
  })

  for (const publishes of [true, false]) {
    it.effect.each([3, 30])(
      `a joiner to %d nodes that ${publishes ? "publish" : "forward"} gets one copy from one peer, and sends no value`,
      (count) =>
        Effect.gen(function* () {
          const { cluster, fromMs, joiner } = yield* joining(count, { options: { publishes } })
          assert.isFalse(isCurrent(cluster, joiner))
          advanceUntil(cluster, () => isCurrent(cluster, joiner))
          assert.strictEqual(cluster.state(joiner).gossip.store.size, values.length)
          cluster.advance(5000)
          const carrying = cluster.since(fromMs).filter((sentMessage) => sentMessage.values.length > 0)
          assert.lengthOf(
            carrying.flatMap((sentMessage) => sentMessage.values),
            values.length
          )
          assert.lengthOf(new Set(carrying.map(({ from, to }) => `${from} ${to}`)), 1)
          assert.isAtMost(bytesOf(cluster.since(fromMs)), 1.5 * print(values).length)
        })
    )
  }

  it.effect("a joiner on a slow link has one page in flight at a time", () =>
    Effect.gen(function* () {
      const delayMs = (bytes: number) => 5 + bytes / 250
      const { cluster, fromMs, joiner } = yield* joining(3, { delaysMs: ({ bytes }) => [delayMs(bytes)] })
      advanceUntil(cluster, () => isCurrent(cluster, joiner))
      const pages = cluster.since(fromMs).filter(({ kind, to }) => kind === "gossip_page" && to === joiner)
      assert.isAbove(pages.length, 3)
      pages
        .slice(1)
        .forEach(({ at }, index) =>
          assert.isAtLeast(at, (pages[index]?.at ?? 0) + delayMs(pages[index]?.bytes ?? 0) - 1)
        )
    })
  )

  it.effect("a joiner whose peer dies continues with another one, which sends only the rest", () =>
    Effect.gen(function* () {
      let dead: string | undefined
      const { cluster, fromMs, joiner } = yield* joining(3, { delaysMs: ({ from }) => (from === dead ? [] : [10]) })
      advanceUntil(cluster, () => cluster.state(joiner).gossip.store.size > 0)
      dead = cluster.state(joiner).gossip.pull?.peer
      advanceUntil(cluster, () => isCurrent(cluster, joiner))
      assert.strictEqual(cluster.state(joiner).gossip.store.size, values.length)
      const rest = cluster
        .since(fromMs)
        .filter(({ from }) => from !== dead)
        .flatMap((sentMessage) => sentMessage.values)
      assert.isBelow(rest.length, 0.8 * values.length)
    })
  )

  it.effect("two joiners do not mistake each other for the whole cluster while discovery is incomplete", () =>
    Effect.gen(function* () {
      const cluster = yield* service({
        count: 3,
        delaysMs: ({ from, to }) => [from === "n3" || to === "n3" ? 600 : 10]
      })
      cluster.load("n3", values)
      connect(cluster, ["n3"])
      for (const name of ["n1", "n2"]) cluster.announce(name, ["n1", "n2"], { isDiscovered: false })
      cluster.advance(500)
      assert.deepStrictEqual([isCurrent(cluster, "n1"), isCurrent(cluster, "n2")], [false, false])
      for (const name of cluster.names) cluster.announce(name)
      advanceUntil(cluster, () => isCurrent(cluster, "n1"))
      assert.strictEqual(cluster.state("n1").gossip.store.size, values.length)
    })
  )

  it.effect("nodes that start together from different disks are current only with the values of all", () =>
    Effect.gen(function* () {
      const cluster = yield* service({ count: 4 })
      cluster.names.forEach((name, index) => cluster.load(name, blocklist(100 * index, 100 * index + 100)))
      for (const name of cluster.names) cluster.announce(name)
      for (const name of cluster.names) {
        advanceUntil(cluster, () => isCurrent(cluster, name))
        assert.strictEqual(cluster.state(name).gossip.store.size, 400, name)
      }
    })
  )

  it.effect("a node is not current from a disconnect until it has pulled what it missed", () =>
    Effect.gen(function* () {
      let isAway = false
      const cluster = yield* connected({ count: 2, delaysMs: () => (isAway ? [] : [10]) })
      isAway = true
      cluster.announce("n1", cluster.names, { isConnected: false })
      cluster.broadcast("n2", "missed")
      cluster.advance(100)
      assert.isFalse(isCurrent(cluster, "n1"))
      isAway = false
      cluster.announce("n1", cluster.names, { isConnected: true, connects: 2 })
      assert.isFalse(isCurrent(cluster, "n1"))
      advanceUntil(cluster, () => isCurrent(cluster, "n1"))
      assert.deepStrictEqual(cluster.known("n1"), ['"missed"'])
    })
  )

  it.effect("a cluster that has repaired a difference falls silent again", () =>
    Effect.gen(function* () {
      const { cluster } = yield* joining(5)
      cluster.advance(10_000)
      const fromMs = cluster.now()
      cluster.advance(60_000)
      assert.deepStrictEqual(cluster.since(fromMs).filter(isRepair), [])
    })
  )
})

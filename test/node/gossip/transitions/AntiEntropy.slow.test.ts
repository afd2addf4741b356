/**
 * Anti-entropy: when a node compares digests, what finding and repairing a difference costs, and that any message may
 * be lost.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as TestClock from "effect/testing/TestClock"
import { type Digest, equals } from "../../../../src/node/gossip/data/Digest.ts"
import * as Settings from "../../../../src/node/gossip/Settings.ts"
import { GSet } from "../../../../src/node/gossip/data/GSet.ts"
import { TestNode } from "../../../../src/harness/drivers/testing/TestNode.ts"
import type { Value } from "../../../../src/node/protocol/Value.ts"
import type { Envelope, RawBody } from "../../../../src/node/protocol/Wire.ts"
import { layerGossip, message, names } from "../../runtime/Cluster.ts"
import { type SentMessage, makeCluster } from "../StepCluster.ts"
import * as Sets from "../Sets.ts"

const integers = (from: number, to: number): ReadonlyArray<number> => Arr.range(from, to - 1)

const digestOf = (...values: ReadonlyArray<Value>): Digest => Sets.digestOf(values)

const AsOf = Schema.Struct({ up_to: Schema.Int, count: Schema.Int, sum: Schema.Int })

/** The digest in a message, without its time. */
const digestIn = (confirmed: unknown): Digest => {
  const { count, sum } = Schema.decodeUnknownSync(AsOf)(confirmed)
  return { count, sum }
}

/**
 * The settings of a pair, the index of the one message that is lost, and whether only the first node starts
 * comparisons.
 */
interface Options {
  readonly settings?: Partial<Settings.SettingsShape>
  readonly lose?: number
  readonly onlyFirst?: boolean
}

/** Two nodes, each with some listed values. Messages take no time. */
const pair = Effect.fnUntraced(function* (
  known: readonly [ReadonlyArray<Value>, ReadonlyArray<Value>],
  { lose, onlyFirst = false, settings }: Options = {}
) {
  let count = 0
  const cluster = yield* makeCluster({
    count: 2,
    settings: { ...Settings.defaults, ...settings },
    delaysMs: () => (count++ === lose ? [] : [0])
  })
  if (onlyFirst) cluster.deliver("c1", "n2", { type: "configure", repair_interval_ms: 3_600_000 })
  // Values from a list are listed, so they are neither forwarded nor brought to meetings.
  for (const [index, name] of cluster.names.entries())
    cluster.deliver("n0", name, { type: "gossip", messages: known[index], meeting: -1_000_000, wait: 0 })
  const everything = known.reduce(Sets.addTo, GSet.empty).digest
  return {
    ...cluster,
    /** Whether both nodes know all that either of them knew. */
    knowAll: () => cluster.names.every((name) => equals(cluster.state(name).gossip.store.digest, everything))
  }
})

/** One comparison of two nodes: the messages between them, and whether both know everything afterwards. */
const compared = Effect.fnUntraced(function* (
  ours: ReadonlyArray<Value>,
  theirs: ReadonlyArray<Value>,
  settings: Partial<Settings.SettingsShape> = {}
) {
  const { knowAll, advance, sent } = yield* pair([ours, theirs], { settings, onlyFirst: true })
  advance(1000)
  const known = Sets.setOf(ours)
  const knownThere = Sets.setOf(theirs)
  return {
    messages: sent,
    bytes: sent.reduce((sum, { bytes }) => sum + bytes, 0),
    knowAll: knowAll(),
    /** Values that were sent to a node that had them already. */
    wasted: sent.flatMap(({ to, values }) => values.filter((value) => (to === "n1" ? known : knownThere).has(value)))
  }
})

describe("a comparison", () => {
  it.effect("a comparison of equal sets of 100,000 values costs one message of less than 300 bytes", () =>
    Effect.gen(function* () {
      const { bytes, messages } = yield* compared(integers(0, 100_000), integers(0, 100_000).toReversed())
      assert.lengthOf(messages, 1)
      assert.isBelow(bytes, 300)
    })
  )

  for (const [what, ours, theirs, most, mostBytes] of [
    ["100,000 that differ in 5 on either side", integers(0, 100_000), integers(5, 100_005), 6, 20_000],
    ["100,000 that differ in 10 that the node lacks", integers(0, 99_990), integers(0, 100_000), 6, 20_000],
    ["100,000 that differ in 10 that its peer lacks", integers(0, 100_000), integers(0, 99_990), 6, 20_000],
    ["100,000 that differ in 500 on either side", integers(0, 100_000), integers(500, 100_500), 10, 200_000],
    ["100,000 that differ in 1,000 that the node lacks", integers(0, 99_000), integers(0, 100_000), 10, 200_000],
    ["100,000 that differ in 1,000 that its peer lacks", integers(0, 100_000), integers(0, 99_000), 10, 200_000]
  ] as const) {
    it.effect(
      `a comparison of sets of ${what} takes at most ${most} messages and ${mostBytes / 1000} kB and sends no value that is known`,
      () =>
        Effect.gen(function* () {
          const { bytes, knowAll, messages, wasted } = yield* compared(ours, theirs)
          assert.isTrue(knowAll)
          assert.isAtMost(messages.length, most)
          assert.isAtMost(bytes, mostBytes)
          assert.deepStrictEqual(wasted, [])
        })
    )
  }

  it.effect("a comparison with an empty node gives it everything, in messages of bounded size", () =>
    Effect.gen(function* () {
      for (const [ours, theirs] of [
        [[], integers(0, 20_000)],
        [integers(0, 20_000), []]
      ] as const) {
        const { knowAll, messages, wasted } = yield* compared(ours, theirs, { message_bytes: 20_000 })
        assert.isTrue(knowAll)
        assert.deepStrictEqual(wasted, [])
        for (const { bytes } of messages) assert.isAtMost(bytes, 20_000)
      }
    })
  )

  it.effect("a comparison keeps every message within its bound, however much both sides lack", () =>
    Effect.gen(function* () {
      const texts = (from: number, to: number) => integers(from, to).map((value) => `${value} ${"é".repeat(20)}`)
      for (const message_bytes of [4000, 10_000, 50_000]) {
        const { knowAll, messages } = yield* compared(texts(0, 1700), texts(1700, 3400), { message_bytes })
        assert.isTrue(knowAll)
        for (const { bytes, kind } of messages) assert.isAtMost(bytes, message_bytes, kind)
      }
    })
  )

  it.effect("a comparison costs the same in a large cluster as in a small one", () =>
    Effect.gen(function* () {
      const sizes: Array<number> = []
      for (const count of [2, 1000]) {
        const lines = Effect.gen(function* () {
          const test = yield* TestNode
          const node_ids = [
            "n1",
            ...names(count)
              .slice(1)
              .map(() => "n2")
          ]
          yield* test.lines(
            message({ type: "init", node_id: "n1", node_ids: count === 2 ? node_ids : names(count) }),
            message({ type: "read" })
          )
          yield* TestClock.adjust(1000)
          return yield* test.lines("")
        })
        const [line] = yield* Effect.provide(lines, layerGossip())
        sizes.push((line ?? "").replace(/"dest": "n\d+"|"up_to": -?\d+/g, "").length)
      }
      assert.strictEqual(sizes[0], sizes[1])
    })
  )
})

describe("losing any one message only costs time", () => {
  for (const [what, ours, theirs] of [
    ["a few values", integers(0, 505), [...integers(5, 500), ...integers(1000, 1005)]],
    ["more than a small IBLT decodes", integers(0, 5000), integers(150, 5150)],
    ["all that one of them knows", [], integers(0, 300)],
    ["so much that IBLTs are split into parts", integers(0, 2000), integers(1000, 3000)]
  ] as const) {
    it.effect(`losing any one message only costs time when two nodes differ in ${what}`, () =>
      Effect.gen(function* () {
        const settings = what.endsWith("parts") ? { message_bytes: 5000 } : {}
        const untilEqual = Effect.fnUntraced(function* (lose: number) {
          const { knowAll, advance, sent } = yield* pair([ours, theirs], { settings, lose })
          for (let ms = 0; ms < 60_000; ms += 500) {
            advance(500)
            if (knowAll()) return sent.length
          }
          return assert.fail(`message ${lose} lost, not equal after a minute`)
        })
        const needed = yield* untilEqual(-1)
        assert.isAbove(needed, 2)
        const step = Math.ceil(needed / 12)
        for (let lose = 0; lose < needed; lose += step) yield* untilEqual(lose)
      })
    )
  }
})

describe("while values spread", () => {
  it.effect("while values spread, those in flight are not mistaken for lost", () =>
    Effect.gen(function* () {
      const { known, advance, sent, broadcast } = yield* pair([integers(0, 50), integers(0, 50)])
      for (let value = 0; value < 100; value++) {
        broadcast(value % 3 === 0 ? "n1" : "n2", `v${value}`)
        advance(70)
      }
      assert.sameMembers([...new Set(sent.map(({ kind }) => kind))], ["forward", "arrival", "list"])
      advance(2000)
      assert.lengthOf(known("n1"), 150)
      assert.deepStrictEqual(known("n1"), known("n2"))
    })
  )

  it.effect("while values spread, an old value that one node missed is still found", () =>
    Effect.gen(function* () {
      const { known, advance, broadcast } = yield* pair([[...integers(0, 50), "old"], integers(0, 50)])
      for (let value = 0; value < 40; value++) {
        broadcast("n2", `v${value}`)
        advance(70)
      }
      assert.include(known("n2"), `"old"`)
    })
  )
})

describe("what is in flight", () => {
  it.effect("values in flight are in neither digest, so reordered lists are not mistaken for a loss", () =>
    Effect.gen(function* () {
      const isSlow = ({ kind, meeting = 1, to }: SentMessage) => kind === "list" && to === "n1" && meeting % 600 === 0
      const cluster = yield* makeCluster({
        settings: { meeting_ms: 60 },
        delaysMs: (sentMessage) => [isSlow(sentMessage) ? 172 : 108]
      })
      for (let turn = 0; turn < 50; turn++) {
        for (const name of cluster.names) cluster.broadcast(name, `${name} ${turn}`)
        cluster.advance(60)
      }
      assert.isAtLeast(cluster.sent.filter(isSlow).length, 3)
      assert.deepStrictEqual(
        cluster.sent.filter(({ kind }) => kind === "gossip_sketch"),
        []
      )
    })
  )
})

const settings: Partial<Settings.SettingsShape> = { fanout: 1, meeting_ms: 100, rounds: 2, repair_interval_ms: 1000 }

/** A host's list. Default: of a meeting long ago. */
const listed = (messages: ReadonlyArray<Value>, fields: RawBody = {}, src = "n2") =>
  message({ type: "gossip", messages, meeting: -1_000_000, wait: 100, ...fields }, src)

/** A node of five that has long had the values 1, 2 and 3, and has received nothing since. */
const started = Effect.gen(function* () {
  const test = yield* TestNode
  yield* test.lines(message({ type: "init", node_id: "n1", node_ids: names(5) }), listed([1, 2, 3]))
  return test
})

const provide = Effect.provide(layerGossip({ settings }))

/** Advances time in steps of 100 ms, and records when the node starts comparisons. */
const comparisons = Effect.fnUntraced(function* (ms: number) {
  const test = yield* TestNode
  const at: Array<number> = []
  for (let now = 100; now <= ms; now += 100) {
    yield* TestClock.adjust(100)
    for (const { body } of yield* test.sent)
      if (Array.isArray(body["messages"]) && body["messages"].length === 0) at.push(now)
  }
  return at
})

/** A peer's comparison with this digest. */
const comparison = ({ count, sum }: Digest, src = "n2") =>
  message({ type: "gossip", messages: [], confirmed: { up_to: 0, count, sum } }, src)

const same = comparison(digestOf(3, 2, 1))
const other = comparison(digestOf(1, 2))

const hasValues = ({ body: { messages } }: Envelope) => Array.isArray(messages) && messages.length > 0

const typesOf = (sent: ReadonlyArray<Envelope>) => sent.map(({ body, dest }) => [dest, body["type"]])

describe("the backoff of comparisons", () => {
  it.effect("silence causes no backoff, and every peer is compared with in turn", () =>
    Effect.gen(function* () {
      const test = yield* started
      const reached: Array<string> = []
      for (let turn = 1; turn <= 40; turn++) {
        yield* TestClock.adjust(1000)
        const sent = yield* test.sent
        assert.deepStrictEqual(
          sent.map(({ body: { confirmed, msg_id: _id, ...body } }) => [body, digestIn(confirmed)]),
          [[{ type: "gossip", messages: [] }, digestOf(1, 2, 3)]]
        )
        reached.push(...sent.map(({ dest }) => dest))
      }
      for (const name of names(5).slice(1))
        assert.lengthOf(
          reached.filter((dest) => dest === name),
          10
        )
    }).pipe(provide)
  )

  it.effect(
    "the comparison interval doubles with every equal digest received, up to 32 times, and an equal digest is not answered",
    () =>
      Effect.gen(function* () {
        const test = yield* started
        for (const interval of [2, 4, 8, 16, 32, 32, 32]) {
          assert.deepStrictEqual(yield* test.send(same), [])
          assert.deepStrictEqual(yield* comparisons(interval * 1000), [interval * 1000])
        }
      }).pipe(provide)
  )

  it.effect("a new value resets the backoff of comparisons", () =>
    Effect.gen(function* () {
      const test = yield* started
      for (let times = 0; times < 9; times++) yield* test.lines(same)
      yield* test.lines(message({ type: "broadcast", message: 4 }))
      assert.deepStrictEqual(yield* comparisons(3200), [1000, 2000, 3000])
    }).pipe(provide)
  )

  it.effect("a long silence brings back the base interval of comparisons", () =>
    Effect.gen(function* () {
      const test = yield* started
      yield* test.lines(same, same)
      const slow = Arr.range(1, 65).map((turn) => 4000 * turn)
      assert.deepStrictEqual(yield* comparisons(263_000), [...slow, 261_000, 262_000, 263_000])
    }).pipe(provide)
  )

  it.effect("the backoff of comparisons is kept while peers send only known values", () =>
    Effect.gen(function* () {
      const test = yield* started
      yield* test.lines(same, same)
      for (let turn = 0; turn < 12; turn++) {
        assert.deepStrictEqual(yield* comparisons(4000), [4000])
        yield* test.lines(message({ type: "gossip", messages: [1] }, "n3"))
      }
    }).pipe(provide)
  )

  it.effect("where repair is off, nothing is compared, and digests are neither sent nor answered", () =>
    Effect.gen(function* () {
      const test = yield* started
      yield* test.lines(message({ type: "configure", repair_interval_ms: 0 }))
      assert.deepStrictEqual(yield* test.send(other), [])
      // This node hosts a meeting, and sends its list.
      yield* test.lines(message({ type: "gossip", messages: [4], meeting: 0 }, "n2"))
      yield* TestClock.adjust(2000)
      const lists = (yield* test.sent).filter(({ body }) => body["wait"] !== undefined)
      assert.lengthOf(lists, 4)
      for (const { body } of lists) for (const name of ["ago", "count", "sum"]) assert.notProperty(body, name)
      assert.deepStrictEqual(yield* comparisons(100_000), [])
    }).pipe(provide)
  )
})

describe("a different digest", () => {
  it.effect("a different digest starts one reconciliation, and another only after a while", () =>
    Effect.gen(function* () {
      const test = yield* started
      assert.deepStrictEqual(typesOf(yield* test.send(other)), [["n2", "gossip_sketch"]])
      assert.deepStrictEqual(yield* test.send(other, comparison(digestOf(9), "n3")), [])
      yield* TestClock.adjust(50)
      assert.deepStrictEqual(yield* test.send(other), [])
      yield* TestClock.adjust(950)
      yield* test.sent
      assert.deepStrictEqual(typesOf(yield* test.send(other)), [["n2", "gossip_sketch"]])
    }).pipe(provide)
  )

  it.effect("values that no meeting has listed yet are left out when a node compares digests", () =>
    Effect.gen(function* () {
      const test = yield* started
      yield* test.lines(message({ type: "broadcast", message: 4 }), message({ type: "gossip", messages: [5] }, "n3"))
      assert.deepStrictEqual(yield* test.send(same), [])
      assert.deepStrictEqual(typesOf(yield* test.send(comparison(digestOf(1, 2, 3, 4, 5)))), [["n2", "gossip_sketch"]])
    }).pipe(provide)
  )

  it.effect("values that were confirmed after a digest's timestamp are left out when that digest is compared", () =>
    Effect.gen(function* () {
      const test = yield* started
      yield* test.lines(listed([4], { meeting: 100 }, "n3"))
      const compare = (up_to: number, digest: Digest) =>
        message({ type: "gossip", messages: [], confirmed: { up_to, ...digest } }, "n2")
      assert.deepStrictEqual(yield* test.send(compare(99, digestOf(1, 2, 3))), [])
      assert.deepStrictEqual(yield* test.send(compare(100, digestOf(1, 2, 3, 4))), [])
      assert.lengthOf(yield* test.send(compare(100, digestOf(1, 2, 3))), 1)
    }).pipe(provide)
  )

  it.effect("a node ignores a digest whose timestamp is older than the meetings that it remembers", () =>
    Effect.gen(function* () {
      const test = yield* started
      for (let meeting = 0; meeting < 20_000; meeting += 100) yield* test.lines(listed([`v${meeting}`], { meeting }))
      const confirmed = { up_to: 0, ...digestOf(7) }
      assert.deepStrictEqual(yield* test.send(message({ type: "gossip", messages: [], confirmed }, "n3")), [])
    }).pipe(provide)
  )

  it.effect("a host's list whose digest differs starts a reconciliation with that host at once", () =>
    Effect.gen(function* () {
      const list = (digest: Digest) => listed([4], { meeting: 100, ago: 50, ...digest }, "n3")
      const equal = Effect.flatMap(started, (test) => test.send(list(digestOf(1, 2, 3))))
      assert.deepStrictEqual(yield* provide(equal), [])
      for (const digest of [digestOf(1, 2), digestOf(1, 2, 3, 9), digestOf(1, 2, 9)]) {
        const [sketch, ...rest] = yield* provide(Effect.flatMap(started, (test) => test.send(list(digest))))
        assert.deepStrictEqual(rest, [])
        assert.isDefined(sketch)
        assert.strictEqual(sketch.dest, "n3")
        assert.strictEqual(sketch.body["type"], "gossip_sketch")
        // It includes its own digest, so that the host can group the peers that lack the same values.
        assert.deepStrictEqual(sketch.body["confirmed"], { up_to: 50, ...digestOf(1, 2, 3) })
      }
    })
  )

  it.effect("values that a host sends as a repair are confirmed, and not brought to a meeting", () =>
    Effect.gen(function* () {
      const test = yield* started
      yield* test.lines(listed([], { meeting: 0, ago: 0, ...digestOf(1, 2, 3, 9) }, "n3"))
      yield* test.lines(message({ type: "gossip_repair", messages: [9], want: [] }, "n3"))
      yield* TestClock.adjust(900)
      assert.deepStrictEqual((yield* test.sent).filter(hasValues), [])
      assert.deepStrictEqual(yield* test.send(comparison(digestOf(1, 2, 3, 9))), [])
    }).pipe(provide)
  )

  it.effect("values that any other peer sends as a repair are brought to the next meeting", () =>
    Effect.gen(function* () {
      const test = yield* started
      yield* test.lines(comparison(digestOf(1, 2, 3, 9), "n3"))
      yield* test.lines(message({ type: "gossip_repair", messages: [9], want: [] }, "n3"))
      yield* TestClock.adjust(900)
      const withValues = (yield* test.sent).filter(hasValues)
      assert.isNotEmpty(withValues)
      for (const { body } of withValues) assert.deepStrictEqual([body["messages"], "meeting" in body], [[9], true])
    }).pipe(provide)
  )
})

describe("a peer that replies with an error", () => {
  // It may be about a message of another part of this node.
  const refuses = (src: string, code: number) => message({ type: "error", code, text: "what?", in_reply_to: 1 }, src)

  it.effect.each([10, 11, 13])("a peer that replies with error %i is compared with as before", (code) =>
    Effect.gen(function* () {
      const test = yield* started
      assert.deepStrictEqual(yield* test.send(refuses("n3", code), refuses("n2", code)), [])
      yield* TestClock.adjust(40_000)
      const partners = new Set((yield* test.sent).map(({ dest }) => dest))
      assert.sameMembers([...partners], ["n2", "n3", "n4", "n5"])
    }).pipe(provide)
  )

  it.effect("a peer that replied with an error still gets an IBLT if its digest differs", () =>
    Effect.gen(function* () {
      for (const differs of [
        listed([], { meeting: 100, ago: 50, ...digestOf(9) }, "n3"),
        comparison(digestOf(9), "n3")
      ]) {
        const sent = yield* provide(Effect.flatMap(started, (test) => test.send(refuses("n3", 10), differs)))
        assert.deepStrictEqual(typesOf(sent), [["n3", "gossip_sketch"]])
      }
    })
  )
})

describe("when a partition heals", () => {
  /** Partitions a cluster in two halves that learn different values, heals it, and returns the messages sent since. */
  const healed = Effect.fnUntraced(function* (count: number, values: number) {
    let isCut = true
    const half = (name: string) => Number(name.slice(1)) <= count / 2
    const cluster = yield* makeCluster({
      count,
      // The only comparisons are the digests in hosts' lists.
      settings: { meeting_ms: 460, repair_interval_ms: 3_600_000 },
      delaysMs: ({ from, to }) => (isCut && half(from) !== half(to) ? [] : [50])
    })
    for (let value = 0; value < values; value++) {
      cluster.broadcast(`n${1 + (value % count)}`, `v${value}`)
      if (value % 100 === 0) cluster.advance(50)
    }
    cluster.advance(20_000)
    const lacked = cluster.names.map((name) => values - cluster.known(name).length)
    isCut = false
    const from = cluster.now()
    cluster.broadcast("n1", "the first value after that")
    cluster.advance(2000)
    return { cluster, messages: cluster.since(from), lacked }
  })

  for (const count of [4, 9, 25]) {
    it.effect(
      `when two halves of ${count} nodes can meet again, the digest in one host's list makes all nodes converge`,
      () =>
        Effect.gen(function* () {
          const { cluster, lacked } = yield* healed(count, 200)
          for (const lack of lacked) assert.isAbove(lack, 50)
          for (const name of cluster.names) assert.lengthOf(cluster.known(name), 201, name)
          const { since } = cluster
          cluster.advance(20_000)
          assert.deepStrictEqual(
            since(cluster.now() - 20_000).filter(({ values }) => values.length > 0),
            []
          )
        })
    )

    it.effect(
      `when many of ${count} nodes have the same difference to one host, it reconciles with the first, and sends the others the same values`,
      () =>
        Effect.gen(function* () {
          const { messages, lacked } = yield* healed(count, 200)
          const ofKind = (kind: string) => messages.filter((sentMessage) => sentMessage.kind === kind)
          const [arrival] = ofKind("arrival")
          const host = arrival?.to ?? "n1"
          const across = ofKind("gossip_sketch").filter(({ to }) => to === host)
          // Each node on the other side reports its difference once, and the host sends at most one summary.
          assert.strictEqual(new Set(across.map(({ from }) => from)).size, across.length)
          assert.isAtLeast(across.length, Math.floor(count / 2))
          assert.isAtMost(ofKind("gossip_sketch").length - across.length, 1)
          // Each node gets what it lacks exactly once: those on the other side, the host, and those on the host's side.
          const transfers = messages.filter(({ values }) => values.length > 1)
          for (const [index, lack] of lacked.entries()) {
            const given = transfers.filter(({ to }) => to === `n${index + 1}`).flatMap(({ values }) => values)
            assert.strictEqual(given.length, lack, `n${index + 1}`)
            assert.strictEqual(new Set(given).size, lack, `n${index + 1}`)
          }
          assert.lengthOf(transfers, count)
        })
    )
  }

  for (const count of [25, 100]) {
    it.effect(
      `when ${count} nodes have learned 5,000 values on either side, healing costs at most twice what it takes to send each what it lacks`,
      () =>
        Effect.gen(function* () {
          const { messages, lacked } = yield* healed(count, 10_000)
          const bytes = messages.reduce((sum, sentMessage) => sum + sentMessage.bytes, 0)
          // A value takes nine bytes with its separator.
          const least = lacked.reduce((sum, lack) => sum + 9 * lack, 0)
          assert.isAtMost(bytes, 2 * least)
          // The meeting whose list shows the difference is held anyway.
          assert.isAtMost(messages.length - count, 2 * count)
        })
    )
  }
})

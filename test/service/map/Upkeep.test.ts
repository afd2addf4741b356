/**
 * The map's background work, and what it stores of it.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Hosts from "../../../src/node/gossip/Hosts.ts"
import type { Delta } from "../../../src/service/map/data/Deltas.ts"
import { linked, type Message, ScriptedMap, withPeer } from "./ScriptedMap.ts"

const put = (seq: number, key: string, ttl?: number): Delta => ({
  put: ["w", seq, seq, key],
  value: seq,
  ...(ttl !== undefined && { ttl })
})

/** When which ranges were published as expired. */
const reaped = (messages: ReadonlyArray<Message>) =>
  messages.flatMap(({ at, values = [] }) => values.map(({ expired }: Delta) => [at, expired]))

const changesAt = ({ table }: ScriptedMap) => table.keys.changes.next

describe("expiry", () => {
  it("a key is hidden as soon as its TTL ends, and removals of expired keys are published once a second", () => {
    const map = linked()
    map.learn(put(0, "a", 100), put(1, "b", 300), put(2, "c", 400), put(3, "d", 5000))
    assert.deepStrictEqual([reaped(map.wait(299)), map.table.size], [[[101, [["w", 0, 1]]]], 3])
    assert.deepStrictEqual([map.wait(1), map.table.size], [[], 2])
    assert.deepStrictEqual(reaped(map.wait(4000)), [[700, [["w", 1, 3]]]])
    assert.deepStrictEqual([map.health.undelivered, map.table.keys.counts.expiries], [0, 3])
  })

  it.each([
    { maxBytes: 1 << 20, count: 2500, ends: [1000, 2000, 2500] },
    { maxBytes: 1000, count: 25, ends: [10, 20, 25] }
  ])(
    "$count keys that expire together are removed in batches that fit $maxBytes bytes",
    ({ count, ends, maxBytes }) => {
      const map = linked({ maxBytes })
      map.learn(...Arr.makeBy(count, (seq) => put(seq, `${seq}`, 10)))
      map.wait(10)
      assert.strictEqual(map.table.size, Math.max(0, count - 1000))
      assert.deepStrictEqual(
        reaped(map.wait(100)).map(([, [range]]) => range[2]),
        ends
      )
    }
  )

  it("each second, only one of two nodes removes expired keys, but a disconnected node always does", () => {
    const seconds = Arr.range(0, 9)
    const reaps = (second: number, isConnected: boolean) => {
      const map = linked({ ...withPeer("p", 0), isConnected })
      map.wait(1000 * second + 500)
      map.learn(put(0, "a", 10))
      map.wait(100)
      return map.table.keys.countdowns.size === 0
    }
    const hosted = seconds.filter((second) => Hosts.of(["n1", "n2"], 1_500_000 + 1000 * second, 1)[0] === "n1")
    assert.deepStrictEqual(
      seconds.filter((second) => reaps(second, true)),
      hosted
    )
    assert.deepStrictEqual(
      seconds.filter((second) => reaps(second, false)),
      seconds
    )
    assert.notInclude([0, 10], hosted.length)
  })

  it("a node that is shutting down publishes no removal of expired keys", () => {
    const map = linked()
    map.learn(put(0, "a", 10))
    map.drain()
    assert.isEmpty(map.wait(2000))
  })
})

describe("masks and pending removals", () => {
  it("each mask is lifted five seconds after its removal", () => {
    const map = linked()
    map.learn(put(0, "a"), put(1, "a"), put(2, "b"), put(3, "b"), { gone: [["w", 3, 4]] })
    map.wait(100)
    map.learn({ gone: [["w", 1, 2]] })
    assert.deepStrictEqual(
      [4899, 1, 99, 1].map((waitMs) => (map.wait(waitMs), map.shown)),
      [{}, { b: 2 }, { b: 2 }, { a: 0, b: 2 }]
    )
  })

  it("a large removal is applied in batches, one per millisecond, and the node is not ready meanwhile", () => {
    const map = linked()
    map.learn(...Arr.makeBy(2500, (seq) => put(seq, `${seq}`)))
    map.learn({ gone: [["w", 0, 2500]] })
    const progress = [0, 1].map((waitMs) => (map.wait(waitMs), [map.table.size > 0, map.readiness]))
    assert.deepStrictEqual(progress, [
      [true, "catching-up"],
      [false, "current"]
    ])
  })

  it.each([1, 1001])("the %i removals of a pull show when the last is merged, and not before", (count) => {
    const map = new ScriptedMap({}, { repair_interval_ms: 1000 })
    map.learn(put(0, "a"))
    const [request] = map.update(withPeer("p", 0))
    const messages = Arr.makeBy(count, (index) => ({ range: ["w", 2 * index, 2 * index + 1] }))
    const page = { id: request?.["id"], covered: 1, messages, splits: [], digest: map.table.digest, current: true }
    map.receive("n2", { type: "gossip_map", message: { type: "gossip_page", ...page } })
    assert.strictEqual(changesAt(map), count === 1 ? 2 : 1)
    map.wait(2)
    assert.deepStrictEqual([map.shown, map.readiness], [{}, "current"])
  })
})

describe("the map in the journal", () => {
  const uptimes = ({ records }: ScriptedMap) => records.map(({ uptime }) => uptime)

  it("while a key has a TTL, the node journals its uptime every second and at shutdown", () => {
    const counting = linked()
    const plain = linked()
    counting.learn(put(0, "a", 60_000))
    plain.learn(put(0, "a"))
    for (const map of [counting, plain]) {
      map.wait(2500)
      map.drain()
    }
    assert.deepStrictEqual([uptimes(counting), uptimes(plain)], [[0, 1000, 2000, 2500], [0]])
    assert.deepStrictEqual(counting.records[1], { kind: "merge", at: 1_501_000, uptime: 1000, facts: [] })
  })

  it.each(["records", "snapshot"])(
    "a process that replays the %s resumes each TTL with the time that was left",
    (source) => {
      const first = linked()
      const next = new ScriptedMap()
      first.wait(500)
      first.learn(put(0, "a", 3000), put(1, "b"), { gone: [["w", 1, 2]] })
      first.wait(1500)
      first.drain()
      const { restore, snapshot } = first.component.persistence ?? assert.fail()
      const records = source === "records" ? first.records : [...(snapshot?.(first.state) ?? [])]
      next.state = records.reduce(restore, next.state)
      assert.deepStrictEqual(next.table.digest, first.table.digest)
      assert.deepStrictEqual(
        [1499, 1].map((waitMs) => (next.wait(waitMs), next.table.size)),
        [1, 0]
      )
    }
  )

  it.each([
    { count: 1001, length: 1, sizes: [988, 13] },
    { count: 7, length: 10_000, sizes: [6, 1] }
  ])(
    "a snapshot of $count values of $length bytes has records of $sizes values, and liveBytes estimates its size",
    (given) => {
      const map = linked()
      map.learn(...Arr.makeBy(given.count, (seq) => ({ ...put(seq, `${seq}`), value: "x".repeat(given.length) })))
      const { liveBytes, snapshot } = map.component.persistence ?? assert.fail()
      const records = [...(snapshot?.(map.state) ?? [])]
      assert.deepStrictEqual(
        records.map(({ facts }) => Object(facts).length),
        given.sizes
      )
      assert.closeTo((liveBytes?.(map.state) ?? 0) / JSON.stringify(records).length, 1.5, 0.5)
    }
  )

  it("liveBytes is within a twentieth of the real snapshot size for a blocklist of small, expiring keys", () => {
    const map = linked()
    const blockOf = (seq: number) => ({
      put: ["0kx31vb1p7c2ds", 100_000 + seq, 1_790_000_000_000, `block/198.51.100.${seq}`] as const,
      value: true,
      ttl: 176_400_001
    })
    map.learn(...Arr.makeBy(250, blockOf))
    const { liveBytes, snapshot } = map.component.persistence ?? assert.fail()
    assert.closeTo((liveBytes?.(map.state) ?? 0) / JSON.stringify([...(snapshot?.(map.state) ?? [])]).length, 1, 0.05)
  })
})

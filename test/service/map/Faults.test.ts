/**
 * What a map with a link shows and says while a fault lasts.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import { MapCluster } from "./MapCluster.ts"
import { stateAt } from "./FormedCluster.ts"
import { afterMissing, isFor, limit, reconnect } from "./MissedWrites.ts"

describe("a pull", () => {
  it("a node that cannot pull an oversized value logs its key, keeps the old value, and applies removals", () => {
    const cluster = afterMissing((changed) => {
      changed.put("a", "key/1", "x".repeat(20_000))
      changed.ask("a", { type: "map_remove", key: "key/2" })
    })
    cluster.node("b").link = { ...cluster.node("b").link, maxBytes: 8000 }
    reconnect(cluster)
    cluster.advance(5000)
    assert.deepStrictEqual(
      [cluster.shown("b")["key/1"], cluster.shown("b")["key/2"], stateAt(cluster, "b")],
      ["old", undefined, "isolated"]
    )
    assert.isTrue(cluster.notes.some((note) => note.startsWith("b:") && note.includes('"key/1"')))
    // So the log ends this warning with `this node is current`, however soon that is.
    assert.isTrue(cluster.health("b").isReasonLogged)
  })
})

it("a node names a key whose value cannot reach it, until that is removed", () => {
  const cluster = afterMissing((changed) => changed.put("a", "ban", "x".repeat(20_000)))
  cluster.node("b").link = { ...cluster.node("b").link, maxBytes: 8000 }
  reconnect(cluster)
  cluster.advance(2000)
  assert.deepInclude(cluster.ask("b", { type: "map_get", key: "ban" }), { too_large: ["ban"] })
  assert.deepInclude(cluster.ask("b", { type: "map_list", prefix: "b" }), { too_large: ["ban"] })
  cluster.ask("a", { type: "map_remove", key: "ban" })
  cluster.advance(10_000)
  assert.notProperty(cluster.ask("b", { type: "map_get", key: "ban" }), "too_large")
})

describe("a node without room", () => {
  it("a node that dropped a value for lack of memory is up to date again once the value's key is removed", () => {
    const cluster = afterMissing(() => undefined, limit)
    cluster.connect()
    cluster.put("a", "large", "x".repeat(50_000))
    cluster.advance(5000)
    assert.strictEqual(stateAt(cluster, "b"), "out-of-memory")
    cluster.ask("a", { type: "map_remove", key: "large" })
    cluster.advance(5000)
    assert.strictEqual(stateAt(cluster, "b"), "current")
  })

  it("a node that is out of memory becomes ready again, as isolated, when it loses all its peers", () => {
    const cluster = new MapCluster({ a: {}, b: limit })
    cluster.put("a", "large", "x".repeat(200_000))
    cluster.advance(5000)
    cluster.filter = () => false
    cluster.tell("b", ["b"], { isIsolated: true, hasLostPeers: true })
    cluster.advance(3000)
    assert.strictEqual(stateAt(cluster, "b"), "isolated")
  })
})

describe("a node without peers", () => {
  it("an isolated node says so in its answers, and is current again only when it has caught up", () => {
    const cluster = new MapCluster({ a: {}, b: {} })
    cluster.filter = () => false
    cluster.put("a", "k", 1)
    cluster.advance(100)
    cluster.tell("b", ["b"], { isIsolated: true, hasLostPeers: true })
    assert.include(cluster.ask("b", { type: "map_get", key: "k" }), { entry: null, current: false })
    cluster.filter = () => true
    cluster.tell("b", ["a", "b"], { isIsolated: false, hasLostPeers: false })
    assert.strictEqual(stateAt(cluster, "b"), "isolated")
    cluster.advance(100)
    assert.containSubset(cluster.ask("b", { type: "map_get", key: "k" }), { entry: { value: 1 }, current: true })
  })

  it("a joining node does not become up to date by copying from an isolated node", () => {
    const cluster = new MapCluster({ a: {}, b: {} })
    cluster.tell("b", ["b"], { isIsolated: true, hasLostPeers: true })
    cluster.put("a", "k", 1)
    cluster.add("c")
    cluster.filter = (transit) => !isFor("a")(transit)
    cluster.tell("c", ["a", "b", "c"])
    cluster.advance(10_000, () => assert.notStrictEqual(stateAt(cluster, "c"), "current"))
  })

  it("a write stays undelivered if its acknowledgement comes from a peer that was declared dead", () => {
    const cluster = new MapCluster({ a: {}, b: {} })
    cluster.put("a", "k", 1)
    cluster.tell("a", ["a"], { hasLostPeers: true })
    cluster.advance(100)
    assert.strictEqual(cluster.health("a").undelivered, 1)
  })

  it("a long poll ends at once if its client is wrong about the node being current", () => {
    const cluster = new MapCluster({ a: {} })
    const watch = {
      type: "map_watch",
      cursor: String(cluster.ask("a", { type: "map_list" })["cursor"]),
      wait_ms: 5000
    } as const
    assert.include(cluster.ask("a", { ...watch, current: false }), { current: true })
    assert.isEmpty(cluster.ask("a", watch))
  })

  it("a put that is concurrent with a removal shows after five seconds, though no peer is in reach", () => {
    const cluster = new MapCluster({ a: {}, b: {} })
    cluster.put("a", "k", "kept")
    cluster.nowMs++
    const { version } = cluster.put("b", "k", "removed")
    cluster.advance(100)
    cluster.filter = () => false
    const [writer = "", seq] = String(version).split("-")
    const message = {
      type: "gossip",
      kind: "forward",
      values: [{ gone: [[writer, Number(seq), Number(seq) + 1]] }]
    } as const
    cluster.ask("a", { type: "gossip_map", message }, "b")
    cluster.advance(4900, () => assert.isEmpty(cluster.shown("a")))
    cluster.advance(200)
    assert.deepStrictEqual(cluster.shown("a"), { k: "kept" })
  })

  it.each([
    { isDurable: false, undelivered: 1 },
    { isDurable: true, undelivered: 0 }
  ])(
    "when the only peer with a copy of a write dies (disk: $isDurable), $undelivered writes are undelivered",
    ({ isDurable, undelivered }) => {
      const cluster = new MapCluster({ a: {}, b: { isDurable } })
      cluster.put("a", "k", 1)
      cluster.advance(100)
      assert.strictEqual(cluster.health("a").undelivered, 0)
      cluster.tell("a", ["a"], { hasLostPeers: true })
      assert.strictEqual(cluster.health("a").undelivered, undelivered)
    }
  )

  it("if the diskless peer that acknowledged a write restarts, the write is undelivered until copied again", () => {
    const cluster = new MapCluster({ a: {}, b: {} })
    cluster.put("a", "k", 1)
    cluster.advance(100)
    cluster.add("b")
    cluster.tell("b", ["a", "b"])
    cluster.tell("a", ["a", "b"])
    assert.strictEqual(cluster.health("a").undelivered, 1)
    cluster.advance(500)
    assert.deepStrictEqual([cluster.health("a").undelivered, cluster.shown("b")], [0, { k: 1 }])
  })
})

describe("announcements", () => {
  const announced = () => {
    const cluster = new MapCluster({ a: {}, b: {} })
    cluster.ask("a", { type: "map_announce", key: "web/a", value: 80 })
    cluster.advance(100)
    return cluster
  }

  it("an announcement needs no heartbeats, and ends with its owner's membership", () => {
    const cluster = announced()
    cluster.connect()
    cluster.filter = () => false
    cluster.advance(60_000)
    assert.deepStrictEqual(cluster.shown("b"), { "web/a": 80 })
    assert.lengthOf(
      cluster.sent.filter(({ type }) => type === "gossip_announced"),
      1
    )
    cluster.tell("b", ["b"])
    assert.isEmpty(cluster.shown("b"))
  })

  it("a node has not caught up until it has the announcements of its peers", () => {
    const cluster = announced()
    cluster.add("c")
    cluster.filter = ({ type }) => type !== "gossip_announced"
    cluster.tell("c", ["a", "b", "c"])
    cluster.connect()
    assert.strictEqual(stateAt(cluster, "c"), "catching-up")
    cluster.filter = () => true
    cluster.advance(1100)
    assert.deepStrictEqual([stateAt(cluster, "c"), cluster.shown("c")], ["current", { "web/a": 80 }])
  })

  it("a missed withdrawal is found by the revision in the membership", () => {
    const cluster = announced()
    cluster.filter = () => false
    cluster.ask("a", { type: "map_withdraw", key: "web/a" })
    cluster.advance(100)
    cluster.filter = () => true
    cluster.tell("b", ["a", "b"])
    cluster.advance(50)
    assert.isEmpty(cluster.shown("b"))
  })

  it("an announcement that no longer fits every link holds up no other, and reaches each peer whose link can carry it", () => {
    const cluster = announced()
    cluster.ask("a", { type: "map_announce", key: "web/large", value: "x".repeat(10_000) })
    cluster.advance(100)
    const names = ["a", "b", "c", "d"]
    for (const name of ["c", "d"]) cluster.add(name)
    cluster.tell("c", names, { maxBytes: 8000 })
    cluster.tell("d", names)
    cluster.tell("a", names, { sharedMaxBytes: 8000 })
    cluster.ask("a", { type: "map_withdraw", key: "web/a" })
    cluster.ask("a", { type: "map_announce", key: "web/small", value: 1 })
    cluster.advance(100)
    for (const name of ["b", "d"]) assert.hasAllKeys(cluster.shown(name), ["web/large", "web/small"])
    assert.hasAllKeys(cluster.shown("c"), ["web/small"])
    cluster.tell("c", names, { maxBytes: 1 << 20 })
    cluster.tell("a", names, { sharedMaxBytes: 1 << 20 })
    cluster.advance(100)
    assert.hasAllKeys(cluster.shown("c"), ["web/large", "web/small"])
  })

  it("if a node is rolled back to a snapshot, peers show its old announcements, and no version id is reused", () => {
    const cluster = announced()
    const snapshot = cluster.node("a").state
    const announce = (value: number) => cluster.ask("a", { type: "map_announce", key: "web/a", value })["version"]
    const lost = announce(81)
    cluster.advance(100)
    cluster.connect()
    cluster.node("a").state = snapshot
    cluster.connect()
    assert.deepStrictEqual(cluster.shown("b"), { "web/a": 80 })
    assert.notStrictEqual(announce(82), lost)
  })
})

describe("the writer id", () => {
  const gaps: Record<string, (cluster: MapCluster) => void> = {
    "a pause": (cluster) => void (cluster.nowMs += 1100),
    "a jump of the wall clock": (cluster) => void (cluster.node("a").wallLeadMs = -2000),
    "a reconnect": (cluster) => cluster.tell("a", ["a"], { connects: 2 })
  }

  it.each(Object.keys(gaps))("a node keeps its writer id while it is idle, and takes a new one after %s", (gap) => {
    const cluster = new MapCluster({ a: {} })
    const writer = () => String(cluster.put("a", "k", 1)["version"]).split("-")[0]
    const first = writer()
    cluster.advance(60_000)
    assert.strictEqual(writer(), first)
    gaps[gap]?.(cluster)
    assert.notStrictEqual(writer(), first)
  })
})

describe("the size of a value", () => {
  it.each(["k", "\u0001".repeat(1024)])(
    "the largest value that the smallest max_payload allows can be spread, read, listed and removed (%#)",
    (key) => {
      const cluster = new MapCluster({ a: {}, b: {} })
      cluster.tell("a", ["a", "b"], { sharedMaxBytes: 20_000 })
      cluster.tell("b", ["a", "b"], { maxBytes: 20_000 })
      const maxBytes = 20_000 - 1024 - 2 * JSON.stringify(key).length
      const listOf = (bytes: number) => [bytes % 2 === 0 ? 10 : 1, ...Arr.replicate(1, Math.floor((bytes - 3) / 2))]
      assert.include(cluster.put("a", key, listOf(maxBytes + 1)), { type: "error", kind: "too-large" })
      const { cursor } = cluster.ask("b", { type: "map_list" })
      cluster.put("a", "z", 1)
      assert.include(cluster.put("a", key, listOf(maxBytes)), { type: "map_put_ok" })
      cluster.advance(100)
      const value = listOf(maxBytes)
      assert.containSubset(cluster.ask("b", { type: "map_get", key }), { entry: { value } })
      assert.containSubset(cluster.ask("b", { type: "map_list" }), { entries: [{ value }] })
      assert.notProperty(cluster.ask("b", { type: "map_watch", cursor: String(cursor), prefix: key }), "too_large")
      cluster.ask("b", { type: "map_remove", key })
      cluster.advance(100)
      assert.deepStrictEqual(cluster.shown("a"), { z: 1 })
    }
  )

  it("after max_payload is lowered, reads name the key that no longer fits, and go on past it", () => {
    const cluster = new MapCluster({ a: {} })
    for (const [key, value] of Object.entries({ first: 1, large: "x".repeat(9000), next: 3 }))
      cluster.put("a", key, value)
    cluster.tell("a", ["a"], { maxBytes: 4000 })
    assert.containSubset(cluster.ask("a", { type: "map_list" }), {
      entries: [{ key: "first" }, { key: "next" }],
      too_large: ["large"]
    })
    assert.containSubset(cluster.ask("a", { type: "map_get", key: "large" }), {
      entry: null,
      too_large: ["large"],
      versions: { length: 1 }
    })
  })
})

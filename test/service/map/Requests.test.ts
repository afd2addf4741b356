/**
 * The rules of the map's requests at one node: what a write sends and stores, and what goes into a reply.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Schema from "effect/Schema"
import type { Delta } from "../../../src/service/map/data/Deltas.ts"
import * as Version from "../../../src/service/map/data/Version.ts"
import { Request } from "../../../src/service/map/Messages.ts"
import { linked, type Message, ScriptedMap, times, withPeer } from "./ScriptedMap.ts"

const writer = "w".repeat(14)
const put = (seq: number, key: string, value: string | number = seq, more: Delta = {}): Delta => ({
  put: [writer, seq, seq, key],
  value,
  ...more
})
const versionOf = (seq: number, key: string, of = writer) => Version.format({ writer: of, seq, key, owner: undefined })
const dotOf = ({ version }: Message) => String(version).split("-").slice(0, 2)
const keysOf = (entries: ReadonlyArray<{ key: string }>) => entries.map(({ key }) => key)
const lastDeltas = ({ records }: ScriptedMap) => records.at(-1)?.["facts"]
const large = "x".repeat(2000)

describe("the limits of a request", () => {
  const nested = (depth: number): Schema.Json => (depth === 0 ? 0 : [nested(depth - 1)])
  const base = { type: "map_put", key: "k", value: 0 }

  it.each<[string, (size: number) => object, number]>([
    ["a key", (size) => ({ ...base, key: "k".repeat(size) }), 1024],
    ["the depth of a value", (size) => ({ ...base, value: nested(size) }), 512],
    ["a time to live", (ttl_ms) => ({ ...base, ttl_ms }), 3660 * 86_400_000],
    ["the versions to replace", (size) => ({ ...base, replaces: Arr.replicate("v", size) }), 256],
    ["a page", (limit) => ({ type: "map_list", limit }), 1000],
    ["a long poll", (wait_ms) => ({ type: "map_watch", cursor: "", wait_ms }), 60_000],
    ["the id of a process", (size) => ({ type: "gossip_announced", process: "p".repeat(size), revision: 0 }), 32]
  ])("in a request, %s is accepted up to its limit, and refused above it", (_, requestOf, maximum) => {
    assert.deepStrictEqual([1, maximum, maximum + 1].map(requestOf).map(Schema.is(Request)), [true, true, false])
  })

  it("map_list refuses a limit of 0, and map_watch accepts a wait_ms of 0", () => {
    const requests = [
      { type: "map_list", limit: 0 },
      { type: "map_watch", cursor: "", wait_ms: 0 }
    ]
    assert.deepStrictEqual(requests.map(Schema.is(Request)), [false, true])
  })
})

describe("a write", () => {
  it("a put is one delta with the next dot, and names the versions that it replaces", () => {
    const map = linked()
    const [id = ""] = dotOf(map.put("k", 1))
    assert.deepStrictEqual(lastDeltas(map), [{ put: [id, 0, 1_500_000, "k"], value: 1 }])
    map.put("k", 2, { ttl_ms: 100, replaces: [versionOf(7, "k", "0".repeat(14))] })
    const gone = [
      ["0".repeat(14), 7, 8],
      [id, 0, 1]
    ]
    assert.deepStrictEqual(lastDeltas(map), [{ put: [id, 1, 1_500_001, "k"], value: 2, ttl: 101, gone }])
  })

  it.each([false, true])(
    "a put gets a higher timestamp than its key's future-dated version (that version was just removed: %s)",
    (isRemoved) => {
      const map = linked()
      map.learn(put(9_000_000, "k"))
      if (isRemoved) map.ask({ type: "map_remove", key: "k" })
      map.put("k", 1)
      assert.deepNestedInclude(map.records.at(-1), { "facts[0].put[2]": 9_000_001 })
    }
  )

  it.each(["map_put", "map_remove"] as const)("a %s that names a version of another key is refused", (type) => {
    const map = linked()
    const refusal = (text: string) => map.ask({ type, key: "k", value: 0, replaces: [text] })
    assert.deepInclude(refusal(versionOf(0, "other")), { kind: "invalid" })
    assert.include(refusal(`0${"1".repeat(99)}`)["text"], `"0${"1".repeat(59)}"`)
    assert.isEmpty(map.records)
  })

  it("a removal leaves an announced version in place, even if `replaces` names it", () => {
    const map = linked()
    const { version } = map.ask({ type: "map_announce", key: "k", value: 0 })
    map.ask({ type: "map_remove", key: "k", replaces: [version] })
    assert.deepStrictEqual([map.shown, map.records], [{ k: 0 }, []])
  })

  it.each(["this put", "an earlier removal"])(
    "a process takes a new writer id if %s claims to replace the version that it would create next",
    (by) => {
      const map = linked()
      const [id = ""] = dotOf(map.put("a", 1))
      const replaces = [versionOf(1, "k", id)]
      if (by !== "this put") map.ask({ type: "map_remove", key: "k", replaces })
      const [next, seq] = dotOf(map.put("k", 1, by === "this put" ? { replaces } : {}))
      assert.deepStrictEqual([next === id, seq, map.shown], [false, "0", { a: 1, k: 1 }])
    }
  )

  it.each<[string, (map: ScriptedMap) => unknown, boolean]>([
    ["a pause of a second", (map) => (map.nowMs += 1000), true],
    ["a longer pause", (map) => (map.nowMs += 1001), false],
    ["a second's jump of the wall clock", (map) => (map.wallLeadMs -= 1000), true],
    ["a larger jump", (map) => (map.wallLeadMs -= 1001), false],
    ["an idle minute", (map) => map.wait(60_000), true],
    ["a disconnect", (map) => map.update({ isConnected: false }), false],
    ["a reconnect", (map) => map.update({ connects: 2 }), false]
  ])(
    "only a pause or clock jump of over a second, or a lost connection, changes the writer id: %s",
    (_, event, isKept) => {
      const map = linked()
      const [id] = dotOf(map.put("a", 1))
      event(map)
      assert.strictEqual(dotOf(map.put("b", 1))[0] === id, isKept)
    }
  )

  it("a value may have the size of a message, less a kilobyte and twice its key", () => {
    const map = linked({ maxBytes: 5000 })
    assert.deepStrictEqual(
      [3968, 3969].map((length) => map.put("k", "x".repeat(length))["kind"]),
      [undefined, "too-large"]
    )
  })

  it("a full node takes an overwrite and a removal, but neither a new key nor the removal of unknown versions", () => {
    const map = linked({}, { maxHeapBytes: 2330 })
    const unknown = [versionOf(0, "other")]
    const replies = [
      map.put("k", large),
      map.put("other", 1),
      map.ask({ type: "map_remove", key: "other", replaces: unknown }),
      map.put("k", large),
      map.put("k", `${large}x`),
      map.put("k", large, { replaces: [versionOf(0, "k")] }),
      map.ask({ type: "map_remove", key: "k" })
    ]
    assert.deepStrictEqual(
      replies.map(({ kind = "ok" }) => kind),
      ["ok", "no-room", "no-room", "ok", "no-room", "no-room", "ok"]
    )
  })
})

describe("the removal of a prefix", () => {
  it("removing a prefix takes the keys that show a stored value, in one record, and leaves announced and hidden ones", () => {
    const map = linked()
    map.learn(put(0, "a/1"), put(1, "a/2"), put(2, "a/3", 0, { ttl: 0 }), put(3, "b"))
    for (const key of ["a/2", "a/4"]) map.ask({ type: "map_announce", key, value: "announced" })
    const removePrefix = () => map.ask({ type: "map_remove_prefix", prefix: "a/" })
    assert.deepStrictEqual(removePrefix(), { type: "map_remove_prefix_ok", keys: ["a/1", "a/2"], at: 0, to: "client" })
    assert.deepStrictEqual(lastDeltas(map), [{ gone: [[writer, 0, 1]] }, { gone: [[writer, 1, 2]] }])
    assert.deepStrictEqual(
      [removePrefix()["keys"], keysOf(map.ask({ type: "map_list" })["entries"])],
      [[], ["a/2", "a/4", "b"]]
    )
  })

  it.each([
    { count: 1001, keyLength: 4, maxBytes: 1 << 20, pageSize: 1000 },
    { count: 6, keyLength: 996, maxBytes: 5400, pageSize: 4 },
    { count: 2, keyLength: 996, maxBytes: 2000, pageSize: 1 }
  ])(
    "with $count keys of $keyLength bytes and messages of $maxBytes bytes, one map_remove_prefix removes $pageSize",
    (given) => {
      const map = linked({ maxBytes: given.maxBytes })
      const keys = Arr.makeBy(given.count, (index) => `${index}`.padStart(given.keyLength, "0"))
      map.learn(...keys.map((key, seq) => put(seq, key)))
      const first = map.ask({ type: "map_remove_prefix", prefix: "" })
      assert.deepStrictEqual([first["keys"].length, first["next"]], [given.pageSize, keys[given.pageSize - 1]])
      assert.deepStrictEqual(
        map.ask({ type: "map_remove_prefix", prefix: "", after: first["next"] })["keys"],
        keys.slice(given.pageSize)
      )
    }
  )

  it("a node that is shutting down refuses to remove a prefix", () => {
    const map = linked()
    map.put("k", 1)
    map.drain()
    assert.deepStrictEqual(
      [map.ask({ type: "map_remove_prefix", prefix: "" })["kind"], map.shown],
      ["shutting-down", { k: 1 }]
    )
  })
})

describe("a read", () => {
  it("a get has the shown value, its conflicts as far as they fit, and all stored versions", () => {
    const map = linked({ maxBytes: 5000 })
    map.learn(
      put(0, "k", 0, { ttl: 0 }),
      put(1, "k", 1),
      put(2, "k", large),
      put(3, "k", large),
      put(4, "k", large, { ttl: 500 })
    )
    const { conflicts, entry, omitted, versions } = map.ask({ type: "map_get", key: "k" })
    assert.deepStrictEqual(entry, { key: "k", value: large, version: versionOf(4, "k"), ttl_ms: 499 })
    assert.deepStrictEqual([conflicts, omitted], [[{ key: "k", value: large, version: versionOf(3, "k") }], 2])
    assert.deepStrictEqual(
      versions,
      [4, 3, 2, 1, 0].map((seq) => versionOf(seq, "k"))
    )
  })

  it("a get of a missing key returns a null entry, without conflicts or versions", () => {
    const reply = { type: "map_get_ok", entry: null, conflicts: [], versions: [], current: true, at: 0, to: "client" }
    assert.deepStrictEqual(linked().ask({ type: "map_get", key: "k" }), reply)
  })

  it("a get whose value no message can carry names the key, and passes no conflict off as the value", () => {
    const map = linked({ maxBytes: 2000 })
    map.learn(put(0, "k"), put(1, "k", large))
    assert.deepInclude(map.ask({ type: "map_get", key: "k" }), {
      entry: null,
      conflicts: [],
      too_large: ["k"],
      omitted: 1
    })
  })

  it("map_list and map_get send a value that fits the reply exactly, and report one byte more as too_large", () => {
    const isSent = (type: "map_get" | "map_list", length: number) => {
      const map = linked({ maxBytes: 2000 })
      map.learn(put(0, "k", "x".repeat(length)))
      return map.ask({ type, key: "k" })["too_large"] === undefined
    }
    const room = 1600 - JSON.stringify({ key: "k", value: "", version: versionOf(0, "k") }).length - '"k", '.length
    const roomOfGet = room - JSON.stringify([versionOf(0, "k")]).length
    const outcomes = [
      isSent("map_list", room),
      isSent("map_list", room + 1),
      isSent("map_get", roomOfGet),
      isSent("map_get", roomOfGet + 1)
    ]
    assert.deepStrictEqual(outcomes, [true, false, true, false])
  })

  it("a page of a list ends at its limit or when it is full, but never without a key", () => {
    const map = linked({}, {}, { message_bytes: 4000 })
    map.learn(put(0, "a"), put(1, "b", large), put(2, "c", large.repeat(3)), put(3, "d"))
    const page = (fields: object) => {
      const { entries, next } = map.ask({ type: "map_list", ...fields })
      return [keysOf(entries), next]
    }
    const pages = [{ limit: 1 }, {}, { after: "b" }, { after: "c" }].map(page)
    assert.deepStrictEqual(pages, [
      [["a"], "a"],
      [["a", "b"], "b"],
      [["c"], "c"],
      [["d"], undefined]
    ])
  })

  it("keys that are reported as too_large count towards the size of a map_list page", () => {
    const map = linked({ maxBytes: 2000 })
    const keys = [..."abcde"].map((letter) => letter.repeat(197))
    map.learn(...keys.map((key, seq) => put(seq, key, large)))
    assert.deepInclude(map.ask({ type: "map_list" }), { entries: [], too_large: keys.slice(0, 4), next: keys[3] })
  })

  it("a map_list page ends after scanning 20,000 expired keys", () => {
    const map = linked()
    const keys = Arr.makeBy(20_001, (index) => `${index}`.padStart(5, "0"))
    map.learn(...keys.map((key, seq) => put(seq, key, 0, { ttl: 0 })))
    assert.deepInclude(map.ask({ type: "map_list" }), { entries: [], next: "19999" })
    map.put("0", 0)
    assert.strictEqual(map.ask({ type: "map_list" })["next"], "0")
  })

  it("get and list report a key whose value was too large to pull, unless the node has an older value", () => {
    const map = new ScriptedMap({}, { repair_interval_ms: 1000 })
    const [request] = map.update({ ...withPeer("p", 0), maxBytes: 2000 })
    const long = [..."cd"].map((letter) => `a/${letter.repeat(792)}`)
    const page = {
      id: request?.["id"],
      covered: 1,
      messages: [put(0, "a/old")],
      splits: [],
      digest: map.table.digest,
      current: true
    }
    const omitted_labels = ["a/old", "a/12", "b", ...long]
    map.receive("n2", { type: "gossip_map", message: { type: "gossip_page", ...page, omitted: 5, omitted_labels } })
    const requests = [
      { type: "map_get", key: "b" },
      { type: "map_list", prefix: "a/" },
      { type: "map_list", after: "a" }
    ] as const
    assert.deepStrictEqual(
      requests.map((one) => map.ask(one)["too_large"]),
      [["b"], ["a/12", long[0]], undefined]
    )
  })
})

describe("a long poll", () => {
  const cursorAt = (map: ScriptedMap): string => map.ask({ type: "map_list" })["cursor"]
  const watch = (map: ScriptedMap, fields = {}) =>
    map.receive("client", { type: "map_watch", cursor: cursorAt(map), wait_ms: 1000, ...fields })
  const answered = (messages: ReadonlyArray<Message>) => times("map_watch_ok", messages)

  it("each long poll without matching changes ends at its own timeout, with a cursor past other keys' changes", () => {
    const map = linked()
    assert.isEmpty([
      ...watch(map, { prefix: "a" }),
      ...watch(map, { prefix: "b", wait_ms: 300 }),
      ...map.learn(put(0, "c"))
    ])
    const replies = map.wait(2000)
    assert.deepStrictEqual(answered(replies), ["300 client", "1000 client"])
    assert.deepInclude(replies[0], { changes: [], cursor: cursorAt(map), current: true })
    assert.lengthOf(map.receive("client", { type: "map_watch", cursor: cursorAt(map) }), 1)
  })

  it("a poll gets each change of its prefix, with what is left of a time to live and with the announcing node", () => {
    const map = linked()
    const cursor = cursorAt(map)
    map.learn(put(0, "a/1", 0, { ttl: 100 }), put(1, "b"), { gone: [[writer, 0, 1]] })
    const { version } = map.ask({ type: "map_announce", key: "a/2", value: 1 })
    assert.deepStrictEqual(watch(map, { cursor, prefix: "a/" })[0]?.["changes"], [
      { type: "put", key: "a/1", value: 0, version: versionOf(0, "a/1"), ttl_ms: 99 },
      { type: "remove", key: "a/1" },
      { type: "put", key: "a/2", value: 1, version, node: "n1" }
    ])
  })

  it.each([
    { count: 1001, value: 0, first: 1000 },
    { count: 3, value: "x".repeat(400_000), first: 2 }
  ])(
    "a map_watch reply carries $first of $count changes, and its cursor leads to the rest",
    ({ count, first, value }) => {
      const map = linked()
      const cursor = cursorAt(map)
      map.learn(...Arr.makeBy(count, (seq) => put(seq, `${seq}`, value)))
      const [reply] = watch(map, { cursor })
      const [rest] = watch(map, { cursor: reply?.["cursor"] })
      assert.deepStrictEqual([reply?.["changes"].length, rest?.["changes"].length], [first, 1])
    }
  )

  it("once a step has answered with 2 MiB, even a poll without news waits for the next tick", () => {
    const map = linked()
    const old = cursorAt(map)
    const level = (map.learn(put(0, "k", "x".repeat(800_000))), cursorAt(map))
    map.more = true
    for (const cursor of [old, old, old, level]) map.receive("client", { type: "map_watch", cursor })
    map.more = false
    assert.deepStrictEqual(answered(map.wait(1)), ["0 client", "0 client", "0 client", "1 client"])
  })

  it("a change that no message can carry ends a poll, which names its key", () => {
    const map = linked({ maxBytes: 2000 })
    watch(map)
    assert.deepInclude(map.learn(put(0, "k", large))[0], { changes: [], too_large: ["k"] })
  })

  it("a cursor that is malformed, of another process or from the future is told to list again", () => {
    const map = linked()
    const cursors = ["?", "other-0", cursorAt(map).replace(/0$/, "1")]
    assert.deepStrictEqual(
      cursors.map((cursor) => watch(map, { cursor })[0]?.["cursor"]),
      [null, null, null]
    )
  })

  it("a long poll returns at once if its prefix exceeds the maximum key length, or 1,024 polls are waiting", () => {
    const map = linked()
    assert.deepStrictEqual(
      [1024, 1025].map((length) => watch(map, { prefix: "p".repeat(length) }).length),
      [0, 1]
    )
    const cursor = cursorAt(map)
    map.more = true
    const replies = Arr.makeBy(1024, () => map.receive("client", { type: "map_watch", cursor, wait_ms: 1000 }).length)
    assert.strictEqual(replies.indexOf(1), 1023)
  })

  it.each<[string, (map: ScriptedMap) => ReadonlyArray<Message>]>([
    ["ceases to be current", (map) => map.update({ isConnected: false })],
    ["drains", (map) => map.drain()],
    ["has no more input", (map) => map.step({ _tag: "Ended" })]
  ])("all polls end when the node %s", (_, event) => {
    const map = linked()
    for (const prefix of ["a", "b"]) watch(map, { prefix })
    assert.lengthOf(answered(event(map)), 2)
  })

  it("a long poll is answered at shutdown, even if the node was already out of date", () => {
    const map = linked({ isConnected: false })
    assert.deepStrictEqual([watch(map), answered(map.drain())], [[], ["0 client"]])
  })

  it("polls are answered after the last input of a chunk, with all its changes", () => {
    const map = linked()
    watch(map)
    map.more = true
    assert.isEmpty([...map.learn(put(0, "a")), ...map.learn(put(1, "b")), ...watch(map, { wait_ms: 0, prefix: "z" })])
    map.more = false
    assert.deepStrictEqual(
      map.wait(0).map(({ changes }) => keysOf(changes)),
      [[], ["a", "b"]]
    )
  })
})

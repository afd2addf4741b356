/**
 * The map of a cluster of one, as programs use it: with promises, and as a service with a schema.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { runInNewContext } from "node:vm"
import { assert, describe, expect, it, vi } from "@effect/vitest"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as Version from "../../../src/service/map/data/Version.ts"
import * as Records from "../../../src/service/journal/Records.ts"
import * as ReplicatedMap from "../../../src/service/map/ReplicatedMap.ts"
import { join, type Member, type StandaloneOptions } from "../../../src/promises.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { layerLog } from "../../node/runtime/Cluster.ts"
import { startMap } from "./StandaloneMap.ts"

const withNode = async <A>(options: object, use: (node: Member) => Promise<A>): Promise<A> => {
  const node = await join({ standalone: true, inMemory: !("data" in options), ...options } as StandaloneOptions)
  return use(node).finally(node.close)
}

/** What a node logs from its start to its end. */
const logOf = async (options: object): Promise<string> => {
  const logged = vi.spyOn(console, "error").mockImplementation(() => undefined)
  try {
    await withNode(options, ({ status }) => status())
    return logged.mock.calls.join("\n")
  } finally {
    logged.mockRestore()
  }
}

it("a read sees a write that its program has begun but not awaited", () =>
  withNode({}, async ({ add, has, map }) => {
    const writes = [map.put("k", 1), add(7)]
    assert.deepStrictEqual(await Promise.all([map.get("k"), has(7)]), [1, true])
    await Promise.all(writes)
  }))

it("what one watcher does to an event, however large, no other watcher sees", () =>
  withNode({}, async ({ map }) => {
    const value = JSON.parse(`{"__proto__":[1],"text":"${"x".repeat(100_000)}"}`)
    await map.put("k", value)
    const first = map.watch()[Symbol.asyncIterator]()
    const second = map.watch()[Symbol.asyncIterator]()
    const puts = await Promise.all([first.next(), second.next()])
    puts[0].value.value["__proto__"].push(2)
    assert.deepStrictEqual(puts[1].value.value, value)
    await map.remove("k")
    ;(await first.next()).value.key = "changed"
    assert.deepStrictEqual((await second.next()).value, { type: "remove", key: "k" })
  }))

describe("the options of a node", () => {
  it.each([
    ["options.dataDir", { dataDir: "unused", inMemory: undefined }],
    ["options.tlsca", { tlsca: undefined }],
    ["options.settings.fanOut", { settings: { fanOut: 1 } }],
    ["options.tls.cert", { tls: { cert: "unused" } }],
    ["options.tls", { tls: "ca.pem" }],
    ["options.data", { data: "" }]
  ])("join refuses an unknown or invalid %s by name", (name, options) =>
    expect(logOf(options)).rejects.toThrow(`${name}: `)
  )

  it("join takes known options at every depth without a word", async () => {
    const options = { maxMemoryMb: 1, settings: { fanout: 1 }, tls: { ca: undefined }, waitForServer: true }
    assert.strictEqual(await logOf({ ...options, data: undefined, durability: undefined, inMemory: true }), "")
  })

  it("join needs either data or inMemory, also in its type, and a durability needs data", async () => {
    const choice = /data.*inMemory/
    // @ts-expect-error -- neither
    await expect(join({ standalone: true })).rejects.toThrow(choice)
    // @ts-expect-error -- false counts as unset
    await expect(join({ cluster: "shop", inMemory: false })).rejects.toThrow(choice)
    // @ts-expect-error -- both
    await expect(join({ standalone: true, data: "unused", inMemory: true })).rejects.toThrow(choice)
    // @ts-expect-error -- a durability without a folder
    await expect(join({ standalone: true, inMemory: true, durability: "disk" })).rejects.toThrow(/durability/)
  })
})

describe("a record that cannot be replayed", () => {
  const refusalOf = async (set: string, kind: string): Promise<string> => {
    const data = mkdtempSync(`${tmpdir()}/map-`)
    mkdirSync(`${data}/n`)
    writeFileSync(`${data}/n/journal`, Buffer.concat([Records.header, Records.encode([{ set, kind, at: 0 }])]))
    return withNode({ data, node: "n" }, () => Promise.resolve("started"))
      .catch(String)
      .finally(() => rmSync(data, { recursive: true }))
  }

  it.each([
    ["gossip", "add", "values"],
    ["map", "merge", "uptime"],
    ["$journal", "cluster", "field"]
  ])(
    "a bad journal record of %s is refused with cause and offset; only an unknown kind suggests an upgrade",
    async (set, kind, cause) => {
      assert.include(await refusalOf(set, "future"), "newer")
      const refusal = await refusalOf(set, kind)
      assert.match(refusal, new RegExp(`byte ${Records.header.length}\\b.*${cause}`))
      assert.notInclude(refusal, "newer")
    }
  )
})

describe("the map with promises", () => {
  it("a watcher gets what is there, then puts, removals and expiries of its prefix, and ends with the node", () =>
    withNode({}, async ({ close, map }) => {
      await map.put("a/old", 0)
      const changes = map.watch("a/")[Symbol.asyncIterator]()
      const next = async () => (await changes.next()).value
      assert.containSubset(await next(), { type: "put", key: "a/old", value: 0 })
      await map.put("b/other", 1)
      await map.remove("a/old")
      await map.put("a/brief", 2, { ttl: "50ms" })
      assert.deepStrictEqual(await next(), { type: "remove", key: "a/old" })
      assert.containSubset(await next(), { type: "put", key: "a/brief" })
      assert.deepStrictEqual(await next(), { type: "expire", key: "a/brief" })
      await close()
      assert.isTrue((await changes.next()).done)
    }))

  it("neither the writer nor a reader can change a stored value", () =>
    withNode({}, async ({ map }) => {
      const value = { ports: [80] }
      const written = map.put("k", value)
      await written
      value.ports.push(1)
      Object.assign((await map.get("k")) ?? {}, { ports: [] })
      assert.deepStrictEqual(await map.get("k"), { ports: [80] })
    }))

  it("withdrawing an announcement that a later one has replaced leaves the later one", () =>
    withNode({}, async ({ map }) => {
      const first = await map.announce("k", 1)
      const second = await map.announce("k", 2)
      await first.withdraw()
      assert.strictEqual(await map.get("k"), 2)
      await second.withdraw()
      assert.isUndefined(await map.get("k"))
    }))

  it("withdrawing the latest announcement of a key shows the one before again, as it was announced", () =>
    withNode({}, async ({ map }) => {
      const value = { port: 1 }
      const first = await map.announce("k", value)
      const second = await map.announce("k", 2)
      value.port = 3
      await second.withdraw()
      assert.deepStrictEqual(await map.get("k"), { port: 1 })
      await first.withdraw()
      assert.isUndefined(await map.get("k"))
    }))

  it("withdraw restores the latest earlier announcement that still fits, and resolves even after close", () =>
    withNode({}, async ({ close, map }) => {
      const large = "x".repeat(40_000)
      const held = [await map.announce("k", 0), await map.announce("k", 1), await map.announce("k", large)]
      const last = await map.announce("k", 3)
      await map.announce("other", large)
      await last.withdraw()
      assert.strictEqual(await map.get("k"), 1)
      await close()
      await Promise.all(held.toReversed().map(({ withdraw }) => withdraw()))
    }))

  it("a node with a folder starts again with its keys and their countdowns, and without what was removed or announced", async () => {
    const data = mkdtempSync(`${tmpdir()}/map-`)
    const [before] = await withNode({ data }, async ({ map }) => {
      await Promise.all([
        map.put("persistence", 1, { ttl: "1 hour" }),
        map.put("removed", 2),
        map.announce("announced", 3)
      ])
      await map.remove("removed")
      return map.entries("persistence")
    })
    const after = await withNode({ data }, ({ map }) => map.list()).finally(() => rmSync(data, { recursive: true }))
    assert.deepStrictEqual(
      after.map(({ key, version }) => [key, version]),
      [["persistence", before?.version]]
    )
    assert.isAtMost(after[0]?.ttlMs ?? NaN, before?.ttlMs ?? NaN)
  })

  it("a standalone node has nothing unconfirmed after a restart", async () => {
    const data = mkdtempSync(`${tmpdir()}/map-`)
    await withNode({ data }, ({ add, map }) => Promise.all([add(1), map.put("k", 1)]))
    const after = await withNode({ data }, ({ status }) => status()).finally(() => rmSync(data, { recursive: true }))
    assert.include(after, { keys: 1, unconfirmed: 0, lagMs: 0 })
  })

  it("a write that is invalid, too large or finds no room rejects with its code, and a removal makes room", () =>
    withNode({ maxMemoryMb: 1 }, async ({ map }) => {
      await expect(map.put("k", NaN)).rejects.toMatchObject({ code: 12 })
      await expect(map.put("k", 1, { ttl: "30" })).rejects.toMatchObject({ code: 12 })
      await expect(map.put("k", "x".repeat(2 ** 20))).rejects.toMatchObject({ code: 12 })
      const large = "x".repeat(600_000)
      await map.put("first", large)
      await expect(map.put("second", large)).rejects.toMatchObject({ code: 14 })
      await map.remove("first")
      await map.put("second", large)
    }))

  it("versions that a write names but the node has never heard of count towards the memory limit", () =>
    withNode({ maxMemoryMb: 1 }, async ({ map }) => {
      const key = "k"
      const unknown = (writer: string) =>
        Array.from({ length: 256 }, (_, index) => Version.format({ writer, seq: 2 * index, key, owner: undefined }))
      const overwrites = Array.from({ length: 40 }, (_, round) =>
        map.put(key, 1, { replaces: unknown(`${round}`.padStart(14, "w")) })
      )
      await expect(Promise.all(overwrites)).rejects.toMatchObject({ code: 14 })
    }))

  it("a write with an unknown option rejects by its name, and changes nothing", () =>
    withNode({}, async ({ map }) => {
      await map.put("k", 1)
      await expect(map.put("k", 2, { ttlMs: 5 } as object)).rejects.toThrow(/options\.ttlMs/)
      await expect(map.put("k", 2, 5 as never)).rejects.toMatchObject({ code: 12 })
      await expect(map.remove("k", { replace: [] } as object)).rejects.toMatchObject({ code: 12 })
      assert.strictEqual(await map.get("k"), 1)
    }))

  it.each([
    ["a ttl with months", { ttl: { months: 1, days: 1 } }, /months.*days/],
    ["a ttl with only years", { ttl: { years: 1 } }, /months.*days/],
    ["a ttl with negative months", { ttl: { months: -1, days: 40 } }, /months.*days/],
    ["a ttl that inherits its months, as in Temporal", { ttl: Object.create({ months: 1, days: 1 }) }, /months.*days/],
    ["a Date as its options", new Date(), /Date.*ttl/],
    ["a duration as its options", Duration.hours(1), /plain object.*ttl/],
    ["a Map as its options", new Map([["ttl", 1000]]), /plain object/],
    ["a list as its options", [], /plain object/],
    ["null as its options", null, /plain object/]
  ])("a put with %s rejects with advice, and writes nothing", (_, options, advice) =>
    withNode({}, async ({ map }) => {
      await expect(map.put("k", 1, options as object)).rejects.toThrow(advice)
      assert.isUndefined(await map.get("k"))
    })
  )

  it("a put takes options without a prototype, and options from another realm", () =>
    withNode({}, async ({ map }) => {
      await map.put("a", 1, Object.assign(Object.create(null), { ttl: "1h" }))
      await map.put("b", 1, runInNewContext('({ ttl: "1h" })'))
      for (const { ttlMs } of await map.list()) assert.isAbove(ttlMs ?? 0, 0)
    }))

  it.each([{ days: 1 }, { years: 0, months: -0, days: 1 }, { years: null, months: undefined, hours: 24, sign: 1 }])(
    "a ttl of %j lasts one day",
    (ttl) =>
      withNode({}, async ({ map }) => {
        await map.put("k", 1, { ttl } as object)
        assert.closeTo((await map.entries("k"))[0]?.ttlMs ?? NaN, 86_400_000, 600_000)
      })
  )

  it("a standalone node with servers is refused", () =>
    expect(
      join({ standalone: true, inMemory: true, servers: "nats://127.0.0.1:1" } as StandaloneOptions)
    ).rejects.toThrow(/servers/))
})

describe("the map as a service", () => {
  it.effect("the service refuses a ttl with months, and options of a put that are no plain object", () =>
    Effect.gen(function* () {
      const map = yield* startMap
      for (const options of [{ ttl: { months: 1, days: 1 } }, new Date(), Duration.hours(1), "1 hour", 5000])
        assert.include(yield* Effect.flip(map.put("k", 1, options as object)), { code: 12, kind: "invalid" })
    })
  )

  it.effect("values of a schema are stored in their JSON form, and one that does not fit fails with its key", () =>
    Effect.gen(function* () {
      const map = yield* startMap
      const dates = ReplicatedMap.schema(map, Schema.Date)
      yield* dates.put("since", new Date(0))
      assert.deepStrictEqual(yield* map.get("since"), Option.some("1970-01-01T00:00:00.000Z"))
      assert.deepStrictEqual(yield* dates.get("since"), Option.some(new Date(0)))
      yield* map.put("misfit", 7)
      assert.include((yield* Effect.flip(dates.get("misfit"))).message, "misfit")
    })
  )

  it.effect.each(["watch", "mirror"] as const)("a typed %s logs the key of the value that ends it", (method) =>
    Effect.gen(function* () {
      const map = yield* startMap
      const urls = ReplicatedMap.schema(map, Schema.String.check(Schema.makeFilter((url) => new URL(url).host !== "")))
      const log: Array<string> = []
      const first = (key: string, value: string | number) =>
        Effect.andThen(
          map.put(key, value),
          Effect.provide(Stream.runHead<unknown, ReplicatedMap.MapError, never>(urls[method](key)), layerLog(log))
        )
      yield* first("fits", "https://a.example")
      assert.strictEqual((yield* Effect.flip(first("misfit", 7))).code, 12)
      assert.strictEqual((yield* Effect.exit(first("throws", "bad")))._tag, "Failure")
      assertEachMentions(log, ["misfit"], ["throws", "Invalid URL"])
    })
  )
})

describe("prefixes", () => {
  it("removePrefix counts the keys that it removes, leaves announced ones, and takes the empty prefix only with `all`", async () => {
    const { close, map } = await join({ standalone: true, inMemory: true })
    await Promise.all(["a/1", "a/2", "b/1"].map((key) => map.put(key, 0)))
    await map.announce("a/3", 0)
    assert.strictEqual(await map.removePrefix("a/"), 2)
    await expect(map.removePrefix("")).rejects.toThrow(/all/)
    assert.deepStrictEqual(
      (await map.list()).map(({ key }) => key),
      ["a/3", "b/1"]
    )
    assert.strictEqual(await map.removePrefix("", { all: true }), 1)
    await close()
  })

  it("a watcher gets each change of its prefix, though changes of other keys have overrun the log", async () => {
    const { close, map } = await join({ standalone: true, inMemory: true })
    const events = map.mirror("mine/")[Symbol.asyncIterator]()
    assert.deepStrictEqual((await events.next()).value, { type: "synced", current: true })
    await Promise.all(Array.from({ length: 50 }, (_, index) => map.put(`other/${index}`, "x".repeat(100_000))))
    await map.put("mine/k", 1)
    await map.put("mine/k", 2)
    assert.deepStrictEqual([(await events.next()).value.value, (await events.next()).value.value], [1, 2])
    await close()
  })

  it("refusals for lack of room are logged, but not each of them", async () => {
    const logged = vi.spyOn(console, "error").mockImplementation(() => undefined)
    await withNode({ maxMemoryMb: 1 }, ({ map }) =>
      Promise.allSettled(["a", "b", "c", "d"].map((key) => map.put(key, "x".repeat(600_000))))
    )
    const lines = logged.mock.calls.filter((line) => line.join().includes("maxMemoryMb"))
    logged.mockRestore()
    assert.lengthOf(lines, 1)
  })
})

it.effect("concurrent removals by prefix count each key once", () =>
  Effect.gen(function* () {
    const map = yield* startMap
    for (const key of ["k/1", "k/2", "k/3"]) yield* map.put(key, 1)
    const removal = ReplicatedMap.removePrefix(map, "k/")
    const [first, second] = yield* Effect.all([removal, removal], { concurrency: 2 })
    assert.strictEqual(first + second, 3)
  })
)

it.effect("a removal by prefix goes through a program's wrapper of remove, and counts no announced key", () =>
  Effect.gen(function* () {
    const map = yield* startMap
    const removed: Array<string> = []
    const remove = (key: string) => Effect.map(map.remove(key), () => void removed.push(key))
    yield* map.put("k/stored", 1)
    yield* map.announce("k/announced", 1)
    assert.strictEqual(yield* ReplicatedMap.removePrefix({ ...map, remove }, "k/"), 1)
    // An announced key is removed too, because a mask may hide a stored value under it.
    assert.sameMembers(removed, ["k/announced", "k/stored"])
  })
)

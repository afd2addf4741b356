/**
 * The promises of the map, one by one, by its messages in a cluster of three. The simulator's checker holds them under random faults.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as TestClock from "effect/testing/TestClock"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import * as Messages from "../../../src/service/map/Messages.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"
import { ErrorCode } from "../../../src/node/protocol/Message.ts"
import type { RawBody } from "../../../src/node/protocol/Wire.ts"

const nodes = ["n0", "n1", "n2"]

const withCluster = Effect.provide(TestCluster.layer(ReplicatedMap.layer, { nodes, seed: 1, latency: "5 millis" }))

const ask = (node: string, body: RawBody) => TestCluster.use((cluster) => cluster.ask(node, body))

const put = (node: string, key: string, value: unknown, more: object = {}) =>
  Effect.map(
    TestCluster.use((cluster) => cluster.ask(node, { type: "map_put", key, value, ...more }, Messages.PutOk)),
    ({ version }) => version
  )

const lookup = (node: string, key: string) =>
  TestCluster.use((cluster) => cluster.ask(node, { type: "map_get", key }, Messages.GetOk))

const list = (node: string, fields: object) =>
  TestCluster.use((cluster) => cluster.ask(node, { type: "map_list", ...fields }, Messages.ListOk))

/** What each node shows for a key; undefined where it shows nothing. */
const shown = (key: string) =>
  Effect.forEach(nodes, (node) => Effect.map(lookup(node, key), ({ entry }) => entry?.value))

const nowhere = [undefined, undefined, undefined]
const isolate = TestCluster.use(({ partition }) => partition([["n0"], ["n1", "n2"]]))
const settle = TestClock.adjust("1 second")
const heal = TestCluster.use((cluster) => Effect.andThen(cluster.heal, TestClock.adjust("40 seconds")))

describe("the replicated map", () => {
  it.effect("a put, an overwrite and a removal at different nodes each show at all nodes", () =>
    Effect.gen(function* () {
      yield* Effect.andThen(put("n0", "k", 1), settle)
      assert.deepStrictEqual(yield* shown("k"), [1, 1, 1])
      yield* Effect.andThen(put("n1", "k", null), settle)
      assert.deepStrictEqual(yield* shown("k"), [null, null, null])
      assert.isEmpty((yield* lookup("n2", "k")).conflicts)
      yield* Effect.andThen(ask("n2", { type: "map_remove", key: "k" }), settle)
      assert.deepStrictEqual(yield* shown("k"), nowhere)
    }).pipe(withCluster)
  )

  it.effect("concurrent puts are the same value and the same conflict everywhere, until a put replaces both", () =>
    Effect.gen(function* () {
      yield* isolate
      yield* Effect.andThen(put("n0", "k", "earlier"), settle)
      yield* Effect.andThen(put("n1", "k", "later"), heal)
      for (const node of nodes) {
        assert.containSubset(yield* lookup(node, "k"), { entry: { value: "later" }, conflicts: [{ value: "earlier" }] })
      }
      yield* Effect.andThen(put("n2", "k", "resolved"), settle)
      assert.lengthOf((yield* lookup("n0", "k")).versions, 1)
    }).pipe(withCluster)
  )

  it.effect("a put survives a concurrent removal of its key", () =>
    Effect.gen(function* () {
      yield* Effect.andThen(put("n0", "k", 1), settle)
      yield* isolate
      yield* Effect.andThen(put("n0", "k", 2), settle)
      yield* Effect.andThen(ask("n1", { type: "map_remove", key: "k" }), heal)
      assert.deepStrictEqual(yield* shown("k"), [2, 2, 2])
    }).pipe(withCluster)
  )

  it.effect("a removed key does not come back from a node that was cut off for twenty minutes", () =>
    Effect.gen(function* () {
      yield* Effect.andThen(put("n0", "k", 1), settle)
      yield* isolate
      yield* ask("n1", { type: "map_remove", key: "k" })
      yield* Effect.andThen(TestClock.adjust("20 minutes"), heal)
      assert.deepStrictEqual(yield* shown("k"), nowhere)
    }).pipe(withCluster)
  )

  it.effect("a removal that names a version removes it, though its node has not heard of it", () =>
    Effect.gen(function* () {
      yield* isolate
      const version = yield* put("n0", "k", 1)
      const misnamed = yield* ask("n1", { type: "map_remove", key: "other", replaces: [version] })
      assert.strictEqual(misnamed["code"], ErrorCode.malformedRequest)
      yield* Effect.andThen(ask("n1", { type: "map_remove", key: "k", replaces: [version] }), heal)
      assert.deepStrictEqual(yield* shown("k"), nowhere)
    }).pipe(withCluster)
  )

  it.effect("a key shows until its time to live is over, and then no node holds it", () =>
    Effect.gen(function* () {
      yield* put("n0", "k", 1, { ttl_ms: 10_000 })
      yield* TestClock.adjust(9999)
      assert.deepStrictEqual(yield* shown("k"), [1, 1, 1])
      yield* TestClock.adjust(500)
      assert.deepStrictEqual(yield* shown("k"), nowhere)
      yield* TestClock.adjust("3 seconds")
      for (const node of nodes) assert.isEmpty((yield* lookup(node, "k")).versions)
    }).pipe(withCluster)
  )

  it.effect("restarts of all nodes do not renew a time to live", () =>
    Effect.gen(function* () {
      const { crash, restart } = yield* TestCluster
      yield* put("n0", "k", 1, { ttl_ms: 10_000 })
      for (const expected of [[1, 1, 1], [1, 1, 1], nowhere]) {
        yield* TestClock.adjust("4500 millis")
        yield* Effect.andThen(Effect.forEach(nodes, crash), Effect.forEach(nodes, restart))
        assert.deepStrictEqual(yield* shown("k"), expected)
      }
    }).pipe(withCluster)
  )

  it.effect(
    "an announced key stays while its process lives, goes when it crashes, and is not there after a restart",
    () =>
      Effect.gen(function* () {
        const { crash, restart } = yield* TestCluster
        yield* ask("n0", { type: "map_announce", key: "web/a", value: 80 })
        yield* TestClock.adjust("1 minute")
        assert.containSubset(yield* lookup("n1", "web/a"), { entry: { value: 80, node: "n0" } })
        yield* Effect.andThen(crash("n0"), TestClock.adjust("4500 millis"))
        yield* restart("n0")
        assert.deepStrictEqual(yield* shown("web/a"), nowhere)
      }).pipe(withCluster)
  )

  it.effect("a withdrawn key goes at once, and uncovers the key that was put", () =>
    Effect.gen(function* () {
      yield* Effect.andThen(put("n1", "k", "put"), settle)
      yield* Effect.andThen(ask("n0", { type: "map_announce", key: "k", value: "announced" }), TestClock.adjust(20))
      assert.deepStrictEqual(yield* shown("k"), Arr.replicate("announced", 3))
      yield* Effect.andThen(ask("n0", { type: "map_withdraw", key: "k" }), TestClock.adjust(20))
      assert.deepStrictEqual(yield* shown("k"), Arr.replicate("put", 3))
    }).pipe(withCluster)
  )

  it.effect("the pages of a list have each key with the prefix once, in order", () =>
    Effect.gen(function* () {
      for (const key of ["a/3", "a", "a/1", "b/1", "a/2"]) yield* put("n0", key, 0)
      const first = yield* list("n0", { prefix: "a/", limit: 2 })
      const second = yield* list("n0", { prefix: "a/", limit: 2, after: first.next })
      assert.deepStrictEqual(
        [first, second].map(({ entries }) => entries.map(({ key }) => key)),
        [["a/1", "a/2"], ["a/3"]]
      )
      assert.isUndefined(second.next)
    }).pipe(withCluster)
  )

  it.effect("a long poll waits for a change of its prefix, and a cursor of another process is told to list again", () =>
    Effect.gen(function* () {
      const { cursor } = yield* list("n0", {})
      const watch = { type: "map_watch", prefix: "a/", cursor, wait_ms: 5000 }
      const { reply } = yield* TestCluster.use(({ request }) => request("n0", watch))
      yield* Effect.andThen(put("n1", "b/1", 1), settle)
      yield* Effect.andThen(put("n1", "a/1", 2), settle)
      assert.containSubset(yield* reply, { changes: [{ type: "put", key: "a/1", value: 2 }] })
      assert.isNull((yield* ask("n1", watch))["cursor"])
    }).pipe(withCluster)
  )

  it.effect.each([{ key: "" }, { key: "é".repeat(513) }, { key: "\ud800" }, { ttl_ms: 0 }, { replaces: ["?"] }])(
    "a put beyond the limits is refused and changes nothing (%#)",
    (fields) =>
      Effect.gen(function* () {
        const refused = yield* ask("n0", { type: "map_put", key: "k", value: 1, ...fields })
        assert.strictEqual(refused["code"], ErrorCode.malformedRequest)
        assert.isEmpty((yield* list("n0", {})).entries)
      }).pipe(withCluster)
  )
})

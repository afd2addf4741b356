/**
 * `watch --prefix` prints each change once and in order, whatever happens between two of its requests.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import * as Watch from "../../../../src/service/client/nats/Watch.ts"
import { assertEachMentions } from "../../../Mentions.ts"
import { StubCluster, StubNode } from "./Stub.ts"

/** Starts a watcher. `printed` lets a second pass, and returns what was printed since it last ran. */
const watch = Effect.fnUntraced(function* ({ client, logger }: StubCluster, node: string | undefined, prefix = "") {
  const lines: Array<string> = []
  yield* Watch.changes(client, node, prefix).pipe(
    Stream.flattenIterable,
    Stream.runForEach((change) =>
      Effect.sync(() =>
        lines.push(change.type === "put" ? `${change.key}=${change.value}` : `${change.type} ${change.key}`)
      )
    ),
    Effect.provide(logger),
    Effect.forkChild
  )
  return { printed: Effect.map(TestClock.adjust("1 second"), () => lines.splice(0)) }
})

/** Three pages of keys. */
const keys = Array.from({ length: 2500 }, (_, index) => `k/${1000 + index}`)

/** Makes more changes than a node's log has room for, outside the prefix `k/`. */
const overflowLog = (node: StubNode) => {
  for (let count = 0; count < 9000; count++) node.put("noise", count)
}

describe("watch --prefix", () => {
  it.effect("a watcher gets the keys with its prefix, and then their puts, removals and expiries", () =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      const { a } = cluster.nodes
      for (const key of ["k/2", "k/1", "other"]) a.put(key, 0)
      const { printed } = yield* watch(cluster, "a", "k/")
      assert.deepStrictEqual(yield* printed, ["k/1=0", "k/2=0"])
      a.put("k/1", 1, 100)
      a.remove("other")
      a.remove("k/2")
      a.nowMs += 200
      a.step({ _tag: "Tick" })
      assert.deepStrictEqual(yield* printed, ["k/1=1", "remove k/2", "expire k/1"])
    })
  )

  it.effect("a key that changes between two pages of the list never goes back to an older value", () =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      const { a } = cluster.nodes
      for (const key of keys) a.put(key, 0)
      const changing = ["k/1000", "k/2500", "k/3499"]
      let count = 0
      cluster.intercept = () => {
        for (let times = 0; times < 2 && count < 20; times++) {
          count++
          for (const key of changing) a.put(key, count)
        }
      }
      const { printed } = yield* watch(cluster, "a")
      const lines = yield* printed
      for (const key of changing) {
        const values = lines.filter((line) => line.startsWith(key)).map((line) => Number(line.split("=")[1]))
        assert.deepStrictEqual(
          values,
          [...new Set(values)].toSorted((x, y) => x - y)
        )
        assert.strictEqual(values.at(-1), 20)
      }
      assert.lengthOf(
        lines.filter((line) => line.endsWith("=0")),
        keys.length - changing.length
      )
    })
  )

  it.effect("a watcher that falls behind the log gets the net changes, removals and expiries included", () =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      const { a } = cluster.nodes
      for (const key of keys) a.put(key, 0)
      a.put("k/ttl", 0, 500)
      const { printed } = yield* watch(cluster, "a", "k/")
      yield* printed
      const removed = ["k/1000", "k/1999", "k/2000", "k/3499"]
      for (const key of removed) a.remove(key)
      for (const value of [1, 2]) a.put("k/2222", value)
      a.nowMs += 1000
      overflowLog(a)
      assert.sameMembers(yield* printed, [...removed.map((key) => `remove ${key}`), "k/2222=2", "expire k/ttl"])
    })
  )

  it.effect("a change that the log loses during the list is printed after the list", () =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      const { a } = cluster.nodes
      for (const key of keys) a.put(key, 0)
      cluster.intercept = (_, request) => {
        if (request.type !== "map_list" || request.after !== "k/1999") return
        a.remove("k/1000")
        overflowLog(a)
      }
      const { printed } = yield* watch(cluster, "a", "k/")
      assert.deepStrictEqual(yield* printed, [...keys.map((key) => `${key}=0`), "remove k/1000"])
    })
  )

  it.effect("a watcher whose node dies fails over to another, and prints only the differences", () =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      const { a, b } = cluster.nodes
      for (const key of ["1", "2", "3"]) a.put(key, 0)
      b.isCurrent = false
      const { printed } = yield* watch(cluster, undefined)
      assert.lengthOf(yield* printed, 3)
      a.isUp = false
      assert.isEmpty(yield* printed)
      b.pull(a)
      b.remove("1")
      b.put("3", 1)
      b.isCurrent = true
      assert.deepStrictEqual(yield* printed, ["remove 1", "3=1"])
    })
  )

  it.effect("a node that has lost its peers is watched at once, with one warning", () =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      Object.assign(cluster.nodes.a, { isCurrent: false, isReady: true }).put("k", 1)
      cluster.nodes.b.isUp = false
      cluster.rewrite = (reply) => ({ ...reply, current: false })
      assert.deepStrictEqual(yield* (yield* watch(cluster, undefined)).printed, ["k=1"])
      assertEachMentions(cluster.warnings, ["a", "not current"])
    })
  )

  it.effect("a key whose value has become too large to send is named, and not taken for removed", () =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      const { a } = cluster.nodes
      a.put("k/large", 0)
      const { printed } = yield* watch(cluster, "a", "k/")
      yield* printed
      cluster.rewrite = (reply) =>
        reply?.type === "map_list_ok" ? { ...reply, entries: reply.entries.slice(1), too_large: ["k/large"] } : reply
      a.put("k/small", 0)
      overflowLog(a)
      assert.deepStrictEqual(yield* printed, ["k/small=0"])
      assertEachMentions(cluster.warnings, ["k/large"])
    })
  )

  it.effect("a node that restarts empty between two pages is not trusted until it is current", () =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      const { a } = cluster.nodes
      for (const key of keys) a.put(key, 0)
      const { printed } = yield* watch(cluster, "a", "k/")
      yield* printed
      const restarted = Object.assign(new StubNode("again"), { isCurrent: false })
      cluster.intercept = (_, request) => {
        if (request.type === "map_list" && request.after !== undefined) cluster.nodes.a = restarted
      }
      overflowLog(a)
      assert.isEmpty(yield* printed)
      a.remove("k/3000")
      restarted.pull(a)
      restarted.isCurrent = true
      assert.deepStrictEqual(yield* printed, ["remove k/3000"])
    })
  )
})

/**
 * `watch --prefix` prints each change once and in order, whatever happens between two of its requests.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertEachMentions } from "../../../Mentions.ts"
import { StubCluster } from "./Stub.ts"
import { keys, overflowLog, watch } from "./Watcher.ts"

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
})

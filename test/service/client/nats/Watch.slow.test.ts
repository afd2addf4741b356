/** `watch --prefix` with thousands of keys or changes. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { StubCluster, StubNode } from "./Stub.ts"
import { keys, overflowLog, watch } from "./Watcher.ts"

describe("watch --prefix", () => {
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

  it.effect("watch prints a change made during its initial listing, even if the node's change log has overflowed", () =>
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

/** Pulls that break, and nodes that catch up at their memory limit. */
import { assert, describe, it } from "@effect/vitest"
import { stateAt } from "./FormedCluster.ts"
import { MapCluster } from "./MapCluster.ts"
import { afterMissing, isFor, keys, limit, overwriteHalf, reconnect, sizeAt } from "./MissedWrites.ts"

describe("a pull", () => {
  it.each([2, 5, 9, 14])("a pull that breaks after %i pages makes no overwritten key vanish", (pages) => {
    const cluster = afterMissing(overwriteHalf)
    let left = pages
    cluster.filter = (transit) =>
      !isFor("b")(transit) || (transit.type === "gossip_page" && transit.to === "b" ? left-- : left) > 0
    reconnect(cluster)
    cluster.advance(20_000, () => assert.strictEqual(sizeAt(cluster, "b"), keys.length))
    assert.notDeepEqual(cluster.shown("b"), cluster.shown("a"))
    cluster.filter = () => true
    cluster.advance(20_000, () => assert.strictEqual(sizeAt(cluster, "b"), keys.length))
    assert.deepStrictEqual(cluster.shown("b"), cluster.shown("a"))
  })

  it("keys that are overwritten during a pull do not vanish, though the puller misses these writes too", () => {
    const cluster = afterMissing(overwriteHalf)
    cluster.filter = ({ to, type }) => {
      if (type === "gossip_page" && to === "b")
        for (const key of keys.slice(0, 60)) cluster.put("a", key, cluster.nowMs)
      return to !== "b" || type !== "gossip"
    }
    reconnect(cluster)
    cluster.advance(1500, () => assert.strictEqual(sizeAt(cluster, "b"), keys.length))
    assert.strictEqual(cluster.shown("b")["key/298"], "new")
  })
})

describe("a node without room", () => {
  it("two nodes that are out of memory do not confirm each other as up to date", () => {
    const cluster = new MapCluster({ a: {}, b: limit, c: limit })
    cluster.put("a", "large", "x".repeat(200_000))
    cluster.advance(100)
    cluster.advance(60_000, () => assert.notInclude([stateAt(cluster, "b"), stateAt(cluster, "c")], "current"))
  })

  it.each(["overwritten", "replaced by other keys"])(
    "a node at its limit catches up when all keys were %s meanwhile",
    (how) => {
      const cluster = afterMissing((changed) => {
        for (const key of keys) {
          if (how !== "overwritten") changed.ask("a", { type: "map_remove", key })
          changed.put("a", how === "overwritten" ? key : `new/${key}`, "newer")
        }
      }, limit)
      reconnect(cluster)
      cluster.advance(150_000, () => how === "overwritten" && assert.strictEqual(sizeAt(cluster, "b"), keys.length))
      assert.deepStrictEqual([cluster.shown("b"), stateAt(cluster, "b")], [cluster.shown("a"), "current"])
    }
  )
})

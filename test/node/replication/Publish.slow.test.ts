/** Publishing sends each value to each node once. Repair covers what is lost, and load alone triggers none. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type { StepCluster } from "../gossip/StepCluster.ts"
import { bytesOf, connected, hasConverged, isRepair, advanceUntil } from "../gossip/Service.ts"
import { blocklist } from "../gossip/Sets.ts"

/** Writes an object every ms, to the nodes in turn. */
const saturate = (cluster: StepCluster, count: number, from = 0): void =>
  blocklist(from, from + count).forEach((value, index) => {
    cluster.broadcast(cluster.names[index % cluster.names.length] ?? "", value)
    cluster.advance(1)
  })

describe("publishing", () => {
  it.effect("an idle node publishes a value at once, and each peer gets it once", () =>
    Effect.gen(function* () {
      const cluster = yield* connected()
      const fromMs = cluster.now()
      cluster.broadcast("n1", "v")
      cluster.advance(10_000)
      const carrying = cluster.since(fromMs).filter(({ values }) => values.length > 0)
      assert.deepStrictEqual(
        carrying.map(({ at, from, to }) => [at, from, to]),
        ["n2", "n3", "n4", "n5"].map((to) => [fromMs, "n1", to])
      )
    })
  )

  it.effect("a busy node batches its publishes", () =>
    Effect.gen(function* () {
      const cluster = yield* connected({ count: 2 })
      for (let ms = 0; ms < 100; ms++) {
        cluster.broadcast("n1", ...blocklist(10 * ms, 10 * ms + 10))
        cluster.advance(1)
      }
      cluster.advance(90)
      assert.lengthOf(cluster.known("n2"), 1000)
      assert.isAtMost(cluster.sent.filter(({ kind }) => kind === "list").length, 10)
    })
  )

  it.effect("neither a burst after a pause nor a lone write after a burst waits for further writes", () =>
    Effect.gen(function* () {
      const cluster = yield* connected({ count: 2, delaysMs: () => [1] })
      cluster.broadcast("n1", ...blocklist(0, 100))
      cluster.advance(5)
      assert.lengthOf(cluster.known("n2"), 100)
      cluster.broadcast("n1", "lone")
      cluster.advance(5)
      assert.lengthOf(cluster.known("n2"), 101)
    })
  )

  it.effect.each([5, 800])("a saturated cluster in which one node reads %d ms late sends no value twice", (lateMs) =>
    Effect.gen(function* () {
      const cluster = yield* connected({ delaysMs: ({ to }) => [to === "n3" ? lateMs : 5] })
      const fromMs = cluster.now()
      saturate(cluster, 6000)
      cluster.advance(5000)
      const sent = cluster.since(fromMs)
      assert.isTrue(hasConverged(cluster))
      assert.lengthOf(
        sent.flatMap(({ values }) => values),
        4 * 6000
      )
      assert.isBelow(bytesOf(sent.filter(isRepair)), 0.01 * bytesOf(sent))
    })
  )

  it.effect(
    "a publish that reaches only some nodes is repaired within seconds, in a quiet cluster and in a saturated one",
    () =>
      Effect.gen(function* () {
        const cluster = yield* connected({
          delaysMs: ({ kind, to, values }) =>
            kind === "list" && to >= "n4" && String(values[0]).startsWith("lost") ? [] : [5]
        })
        cluster.advance(100_000)
        cluster.broadcast("n1", "lost in quiet")
        cluster.advance(20)
        assert.isFalse(hasConverged(cluster))
        assert.isBelow(
          advanceUntil(cluster, () => hasConverged(cluster)),
          4000
        )
        cluster.advance(20)
        cluster.broadcast("n1", "lost under load")
        saturate(cluster, 4000)
        for (const name of cluster.names) assert.include(cluster.known(name), '"lost under load"', name)
        const fromMs = cluster.now()
        saturate(cluster, 4000, 4000)
        const sent = cluster.since(fromMs)
        assert.isBelow(bytesOf(sent.filter(isRepair)), 0.01 * bytesOf(sent), "one repair sets off the next")
      })
  )

  it.effect("configure with a fanout makes a node forward to random peers instead", () =>
    Effect.gen(function* () {
      const cluster = yield* connected()
      cluster.deliver("c1", "n1", { type: "configure", fanout: 3 })
      const fromMs = cluster.now()
      cluster.broadcast("n1", "v")
      assert.deepStrictEqual(
        cluster
          .since(fromMs)
          .filter(({ values }) => values.length > 0)
          .map(({ kind }) => kind),
        ["forward", "forward", "forward"]
      )
    })
  )
})

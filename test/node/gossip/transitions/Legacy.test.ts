/**
 * A node converges with one before 0.3.0, which neither pulls nor acknowledges, and sends it no message that it does not know.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type { StepCluster } from "../StepCluster.ts"
import { hasConverged, isCurrent, advanceUntil, service } from "../Service.ts"
import { blocklist } from "../Sets.ts"

/** n1 runs this version, n2 is a legacy node. Each has the objects in a range. */
const mixed = Effect.fnUntraced(function* (ours: readonly [number, number], theirs: readonly [number, number]) {
  const cluster = yield* service({ count: 2, legacy: ["n2"] })
  cluster.load("n1", blocklist(...ours))
  cluster.load("n2", blocklist(...theirs))
  cluster.deliver("c1", "n2", { type: "gossip_stats" })
  cluster.announce("n1")
  return cluster
})

const assertOnlyReleasedTypes = ({ sent }: StepCluster) =>
  assert.includeMembers(
    ["gossip", "gossip_sketch", "gossip_repair"],
    sent.map(({ body }) => body["type"])
  )

describe("a cluster with a legacy node", () => {
  it.effect.each([
    { ours: [0, 0], theirs: [0, 0] },
    { ours: [0, 500], theirs: [0, 500] },
    { ours: [0, 0], theirs: [0, 12_000] },
    { ours: [0, 12_000], theirs: [0, 0] },
    { ours: [0, 11_000], theirs: [2000, 13_000] }
  ] as const)(
    "a node with the objects $ours is up to date only once it has its legacy peer's $theirs, and both converge",
    ({ ours, theirs }) =>
      Effect.gen(function* () {
        const cluster = yield* mixed(ours, theirs)
        advanceUntil(cluster, () => isCurrent(cluster, "n1"))
        assert.strictEqual(cluster.state("n1").store.size, Math.max(ours[1], theirs[1]))
        advanceUntil(cluster, () => hasConverged(cluster))
        assertOnlyReleasedTypes(cluster)
      })
  )

  it.effect("a legacy joiner is pushed a large set in pages, once", () =>
    Effect.gen(function* () {
      const cluster = yield* mixed([0, 12_000], [0, 0])
      advanceUntil(cluster, () => hasConverged(cluster))
      const pages = cluster.sent.filter(
        ({ from, kind, values }) => from === "n1" && kind === "gossip_repair" && values.length > 0
      )
      assert.lengthOf(
        pages.flatMap(({ values }) => values),
        12_000
      )
      assert.isAbove(new Set(pages.map(({ at }) => at)).size, 4)
    })
  )

  it.effect("a legacy node's list acknowledges a write, while the node runs and when it drains", () =>
    Effect.gen(function* () {
      const cluster = yield* mixed([0, 10], [0, 10])
      advanceUntil(cluster, () => isCurrent(cluster, "n1"))
      cluster.broadcast("n1", "running")
      assert.isBelow(
        advanceUntil(cluster, () => cluster.health("n1").undelivered === 0),
        2500
      )
      cluster.broadcast("n1", "draining")
      cluster.drain("n1")
      assert.isBelow(
        advanceUntil(cluster, () => !cluster.health("n1").isDraining),
        500
      )
      assert.strictEqual(cluster.health("n1").undelivered, 0)
      assert.isTrue(hasConverged(cluster))
      assertOnlyReleasedTypes(cluster)
    })
  )
})

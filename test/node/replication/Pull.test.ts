/**
 * Pulls when something is wrong: the source is lost, clocks are far apart, or the transport has shrunk.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { advanceUntil, connect, connected, hasConverged, isCurrent, service } from "../gossip/Service.ts"
import { blocklist } from "../gossip/Sets.ts"

describe("a pull", () => {
  it.effect("a joiner that loses its only source is not current until the source is back", () =>
    Effect.gen(function* () {
      let isCut = false
      const cluster = yield* service({ count: 2, delaysMs: () => (isCut ? [] : [10]) })
      cluster.load("n1", blocklist(0, 10_000))
      connect(cluster, ["n1"])
      for (const name of cluster.names) cluster.announce(name)
      advanceUntil(cluster, () => cluster.state("n2").gossip.store.size > 0)
      isCut = true
      cluster.announce("n2", ["n2"], { hasLostPeers: true })
      cluster.advance(60_000)
      assert.isFalse(isCurrent(cluster, "n2"))
      isCut = false
      cluster.announce("n2", cluster.names, { hasLostPeers: false })
      advanceUntil(cluster, () => isCurrent(cluster, "n2"))
      assert.isTrue(hasConverged(cluster))
    })
  )

  it.effect("a peer that was slow to answer once does not put off the retries of lost requests", () =>
    Effect.gen(function* () {
      let isCut = false
      let isPeerPaused = false
      let lostRequests = 0
      const cluster = yield* service({
        count: 3,
        delaysMs: ({ body, kind, to }) => {
          if (isCut && to === "n2") return []
          if (!isPeerPaused) return [10]
          if (kind === "gossip_page" && lostRequests === 0) return [1700]
          const isFurtherRequest = kind === "gossip_pull" && !JSON.stringify(body).includes('"buckets":[[1,')
          return isFurtherRequest && lostRequests++ < 2 ? [] : [10]
        }
      })
      for (const name of cluster.names) cluster.load(name, blocklist(0, 500))
      connect(cluster)
      isCut = true
      for (let value = 0; value < 20; value++) cluster.broadcast("n1", value)
      cluster.advance(5000)
      isCut = false
      isPeerPaused = true
      advanceUntil(cluster, () => lostRequests > 0)
      cluster.advance(5000)
      assert.isTrue(hasConverged(cluster))
    })
  )

  it.effect("a node still repairs a loss after its round trips have become a hundred times as long", () =>
    Effect.gen(function* () {
      let isCut = false
      let pageMs = 10
      const cluster = yield* connected({
        count: 3,
        delaysMs: ({ kind, to }) => (isCut && to === "n2" ? [] : [kind === "gossip_page" ? pageMs : 10])
      })
      isCut = true
      cluster.broadcast("n1", "missed")
      cluster.advance(5000)
      isCut = false
      pageMs = 2000
      advanceUntil(cluster, () => hasConverged(cluster))
      assert.deepStrictEqual(cluster.known("n2"), ['"missed"'])
    })
  )

  it.effect("nodes whose clocks are days apart still repair a lost publish", () =>
    Effect.gen(function* () {
      let isCut = false
      const cluster = yield* service({ count: 3, delaysMs: ({ to }) => (isCut && to === "n2" ? [] : [10]) })
      cluster.setClock("n1", 3 * 86_400_000)
      cluster.setClock("n3", 6 * 86_400_000)
      connect(cluster)
      isCut = true
      cluster.broadcast("n1", "missed")
      cluster.advance(2000)
      isCut = false
      advanceUntil(cluster, () => hasConverged(cluster))
      assert.deepStrictEqual(cluster.known("n2"), ['"missed"'])
    })
  )

  it.effect("a value that the transport no longer carries is left out, and named in a warning", () =>
    Effect.gen(function* () {
      const cluster = yield* connected({ count: 2 })
      cluster.load("n1", ["x".repeat(50_000), "small"])
      for (const name of cluster.names) cluster.announce(name, cluster.names, { maxBytes: 10_000, connects: 2 })
      cluster.advance(10_000)
      assert.deepStrictEqual(cluster.known("n2"), ['"small"'])
      assert.isTrue(
        cluster.notes.some((note) => note.startsWith("n2:") && note.includes("max_payload") && note.includes("xxx"))
      )
    })
  )
})

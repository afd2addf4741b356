/** Failure detection over a long time, and in large clusters. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Members from "../../../src/service/nats/membership/Members.ts"
import { seeded } from "../../node/gossip/Seeded.ts"
import { type Outgoing, running, summaryAt } from "./MembershipCluster.ts"

it.effect.each([3, 8])(
  "none of %i live nodes is dropped in an hour with 1 % loss and a pause of two seconds every three",
  (count) =>
    Effect.map(seeded(1), (random) => {
      const cluster = running(count)
      cluster.disturb(3_600_000, random)
      assert.strictEqual(cluster.falseVerdicts, 0)
    })
)

describe("membership", () => {
  it("an idle node among 200 receives no more than twice the messages and bytes of one among 5", () => {
    const [few, many] = [5, 200].map((count) => {
      const cluster = running(count)
      const { bytes, messages } = cluster.measure(() => cluster.advance(10_000))
      return [messages / count, bytes / count]
    })
    for (const index of [0, 1]) assert.isBelow(many?.[index] ?? Infinity, 2 * (few?.[index] ?? 0))
  })

  it.each([
    { count: 2, killed: 1 },
    { count: 5, killed: 1 },
    { count: 90, killed: 1 },
    { count: 90, killed: 30 },
    { count: 90, killed: 89 }
  ])("when $killed of $count nodes are killed, all others drop them within five seconds", ({ count, killed }) => {
    const cluster = running(count)
    for (const name of cluster.names.slice(-killed)) cluster.kill(name)
    assert.isBelow(cluster.settle(), 5000)
    assert.deepStrictEqual([cluster.falseVerdicts, summaryAt(cluster).hasLostPeers], [0, true])
  })

  it.effect.each([3, 8])(
    "none of %i live nodes is dropped in five minutes with 1 % loss and a pause of two seconds every three",
    (count) =>
      Effect.map(seeded(1), (random) => {
        const cluster = running(count)
        cluster.disturb(300_000, random)
        assert.strictEqual(cluster.falseVerdicts, 0)
      })
  )

  it("a join and a goodbye cost a few messages for each node", () => {
    const cluster = running(200)
    const idle = cluster.measure(() => cluster.advance(8000)).messages
    const { messages } = cluster.measure(() => {
      cluster.join("new")
      cluster.advance(4000)
      assert.isTrue(cluster.agrees)
      cluster.leave("new")
      cluster.advance(4000)
    })
    assert.isBelow(messages - idle, 5 * 200)
    assert.deepStrictEqual([cluster.agrees, summaryAt(cluster).hasLostPeers], [true, false])
  })

  describe("a node that pauses twice for two seconds, half a second apart, stays a member", () => {
    /**
     * Whatever the phase of its heartbeats. `loses` picks the messages between it and one node that does not watch it.
     */
    const assertStays = (loses: (message: Outgoing, earlierRefutations: number) => boolean) => {
      for (let phaseMs = 0; phaseMs < 1000; phaseMs += 50) {
        const cluster = running(8)
        const paused = "node-0003"
        const [bystander] = Members.predecessors(cluster.node(paused).state.members)
        let refutations = 0
        cluster.drops = (from, to, outgoing) =>
          from === paused && to === bystander && loses(outgoing, outgoing.to === undefined ? refutations++ : 0)
        cluster.advance(phaseMs)
        for (const restMs of [500, 5000]) {
          cluster.pause(paused, 2000)
          cluster.advance(2000 + restMs)
        }
        assert.strictEqual(cluster.falseVerdicts, 0, `at ${phaseMs} ms`)
      }
    }

    it("a node that pauses twice is not declared dead by a peer that misses all its refutations", () =>
      assertStays(({ to }) => to === undefined))

    it("a node that pauses twice is kept by a peer that misses its first refutation and all probe replies", () =>
      assertStays(({ to }, earlierRefutations) => to !== undefined || earlierRefutations === 0))
  })

  it.each([1, 10, 20])("%i of 40 nodes find the others again after a partition", (size) => {
    const cluster = running(40)
    const side = new Set(cluster.names.slice(0, size))
    cluster.drops = (from, to) => side.has(from) !== side.has(to)
    cluster.advance(20_000)
    assert.lengthOf(summaryAt(cluster).nodes, size)
    cluster.drops = () => false
    assert.isBelow(cluster.settle(), 5000)
  })
})

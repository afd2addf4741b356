/** Membership and failure detection among many nodes, and when a node may assume that it knows its cluster. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Discovery from "../../../src/service/nats/membership/Discovery.ts"
import * as Members from "../../../src/service/nats/membership/Members.ts"
import * as Membership from "../../../src/service/nats/membership/Membership.ts"
import { summarize } from "../../../src/service/nats/membership/Summary.ts"
import { seeded } from "../../node/gossip/Seeded.ts"
import { MembershipCluster } from "./MembershipCluster.ts"

const running = (count: number) => {
  const cluster = new MembershipCluster(count)
  cluster.advance(6000)
  return cluster
}

const first = "node-0000"
const summaryAt = (cluster: MembershipCluster, name = first) => summarize(cluster.node(name).state)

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
    "none of %i live nodes is dropped in an hour with 1 % loss and a pause of two seconds every three",
    (count) =>
      Effect.map(seeded(1), (random) => {
        const cluster = running(count)
        cluster.disturb(3_600_000, random)
        assert.strictEqual(cluster.falseVerdicts, 0)
      })
  )

  describe("a node that pauses twice for two seconds, half a second apart, stays a member", () => {
    /** Whatever the phase of its heartbeats. `loses` picks the messages between it and one node that does not watch it. */
    const assertStays = (loses: (message: Membership.Outgoing, earlierRefutations: number) => boolean) => {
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

    it("at a node that misses all its refutations", () => assertStays(({ to }) => to === undefined))

    it("at a node that misses its first refutation, and all its answers to probes", () =>
      assertStays(({ to }, earlierRefutations) => to !== undefined || earlierRefutations === 0))
  })

  it("a node whose answer to a roll call is lost stays a member, whenever it then pauses for two seconds", () => {
    for (let delayMs = 10; delayMs < 2500; delayMs += 100) {
      const cluster = running(8)
      const paused = "node-0003"
      cluster.drops = (from, _, { to }) => from === paused && to === undefined
      cluster.send(first, { to: undefined, message: { type: "roll_call" } })
      cluster.advance(delayMs)
      cluster.pause(paused, 2000)
      cluster.advance(5000)
      assert.strictEqual(cluster.falseVerdicts, 0, `after ${delayMs} ms`)
    }
  })

  it("a node that misses a roll call still drops five dead neighbours on the ring within about five seconds", () => {
    const cluster = running(20)
    const { ring } = cluster.node(first).state.members
    for (const name of ring.slice(5, 10)) cluster.kill(name)
    let rollCalls = 0
    cluster.drops = (_, to, { message }) => to === ring[15] && message.type === "roll_call" && rollCalls++ === 0
    assert.isBelow(cluster.settle(), 5500)
    assert.isAbove(rollCalls, 0)
  })

  it("all agree again after a node is set back to a snapshot from before a change", () => {
    const cluster = running(8)
    const node = cluster.node(first)
    const { members, own } = node.state
    cluster.apply(node, [Membership.describe(node.state, { max_bytes: 8000 }, cluster.time.now), []])
    cluster.advance(1000)
    cluster.apply(node, Membership.onConnect({ ...node.state, members, own }, cluster.time.now))
    assert.isBelow(cluster.settle(), 1000)
  })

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

  it("nobody is dropped while the server hangs, nor after it", () => {
    const cluster = running(10)
    cluster.hangServer(30_000)
    cluster.advance(40_000)
    assert.deepStrictEqual([cluster.falseVerdicts, cluster.agrees], [0, true])
  })

  it("a node that was paused for long drops nobody, and is a member again at once", () => {
    const cluster = running(10)
    cluster.pause(first, 30_000)
    cluster.advance(30_100)
    assert.deepStrictEqual([cluster.node(first).state.lost, cluster.agrees], [[], true])
  })

  it.each([1, 10, 20])("%i of 40 nodes find the others again after a partition", (size) => {
    const cluster = running(40)
    const side = new Set(cluster.names.slice(0, size))
    cluster.drops = (from, to) => side.has(from) !== side.has(to)
    cluster.advance(20_000)
    assert.lengthOf(summaryAt(cluster).nodes, size)
    cluster.drops = () => false
    assert.isBelow(cluster.settle(), 2500)
  })

  it("a node that is cut off knows that it is isolated before it drops its first peer", () => {
    const cluster = running(20)
    cluster.drops = (from, to) => from === first || to === first
    while (summaryAt(cluster).nodes.length === 20 && !summaryAt(cluster).isIsolated) cluster.advance(50)
    assert.deepStrictEqual([summaryAt(cluster).nodes.length, summaryAt(cluster).isIsolated], [20, true])
    assert.isFalse(summaryAt(cluster, "node-0001").isIsolated)
  })

  it.each(["join", "leave"] as const)("a node that has missed a %s finds out by its digest", (change) => {
    const cluster = running(30)
    cluster.drops = (_, to) => to === first
    cluster[change](change === "join" ? "new" : "node-0007")
    cluster.advance(5)
    cluster.drops = () => false
    assert.isFalse(cluster.agrees)
    assert.isBelow(cluster.settle(), 7000)
  })

  it("a peer of an earlier version gets every node's heartbeats, and is dropped when its own stop", () => {
    const cluster = running(10)
    cluster.join("old")
    cluster.leave("old")
    const heard: Array<string> = []
    const send = cluster.send.bind(cluster)
    cluster.send = (from, outgoing) => {
      if (outgoing.to === "old" || (outgoing.to === undefined && outgoing.message.type === "here"))
        heard.push(`${from} ${outgoing.to}`)
      send(from, outgoing)
    }
    for (let seconds = 0; seconds < 10; seconds++) {
      send("old", { to: undefined, message: { type: "here", process: "p", current: true } })
      heard.length = 0
      cluster.advance(1000)
    }
    assert.sameMembers(
      heard,
      cluster.names.map((name) => `${name} undefined`)
    )
    assert.include(summaryAt(cluster).nodes, "old")
    assert.isBelow(cluster.settle(), 4000)
  })

  it("a peer whose heartbeat does not say whether it has caught up is a legacy peer", () => {
    const alone = Membership.join("a", { process: "o" }, 0)
    const [joining] = Membership.onMessage(alone, "b", { type: "here", process: "p", current: false }, 0)
    const [mixed] = Membership.onMessage(joining, "c", { type: "here", process: "q" }, 0)
    const [current] = Membership.onMessage(mixed, "d", { type: "here", process: "r", current: true }, 0)
    assert.deepStrictEqual([...summarize(mixed).legacyPeers], ["c"])
    assert.deepStrictEqual(
      [mixed, current].map((state) => summarize(state).hasCurrentPeer),
      [false, true]
    )
  })
})

describe("discovery", () => {
  const noRespondersAt = (askedMs: number) => Discovery.onNoResponders({ ...Discovery.start(0), askedMs })

  it("having no responders just after a connect does not make a node the first: others may be reconnecting", () => {
    assert.isFalse(Discovery.isComplete(noRespondersAt(0), 1, 1, 1000))
    assert.isTrue(Discovery.isComplete(noRespondersAt(750), 1, 1, 760))
  })

  it("discovery waits for a node that replays its journal, until that joins or falls silent", () => {
    const discovery = Discovery.onStarting(Discovery.start(0), "a", 20_000)
    assert.isTrue(Discovery.awaitsStart(discovery, (node) => node === "b", 24_000))
    assert.isFalse(Discovery.awaitsStart(discovery, (node) => node === "a", 24_000))
    assert.isFalse(Discovery.awaitsStart(discovery, () => false, 25_000))
  })

  it("discovery ends as soon as all the members have answered that a caught-up peer knows", () => {
    const discovery = { ...Discovery.start(0), clusterSize: 5 }
    assert.deepStrictEqual(
      [4, 5].map((answered) => Discovery.isComplete(discovery, 5, answered, 10)),
      [false, true]
    )
  })

  it("discovery times out after five seconds if there is a subscriber that sends no heartbeat", () => {
    assert.isFalse(Discovery.isComplete(Discovery.start(0), 1, 1, 4000))
    assert.isTrue(Discovery.isComplete(Discovery.start(0), 1, 1, 5000))
  })
})

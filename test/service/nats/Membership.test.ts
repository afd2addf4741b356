/** Membership and failure detection among many nodes, and when a node may assume that it knows its cluster. */
import { assert, describe, it } from "@effect/vitest"
import * as Membership from "../../../src/service/nats/membership/Membership.ts"
import { summarize } from "../../../src/service/nats/membership/Summary.ts"
import { running, first, summaryAt } from "./MembershipCluster.ts"
import { described, starting } from "./ScriptedMember.ts"

describe("membership", () => {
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
    cluster.describe(first, { max_bytes: 8000 })
    cluster.advance(1000)
    cluster.apply(node, Membership.onConnect({ ...node.state, members, own }, cluster.time.now))
    assert.isBelow(cluster.settle(), 1000)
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
    assert.deepStrictEqual([summaryAt(cluster).hasLostPeers, cluster.agrees], [false, true])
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

  it("a node that is paused for three seconds in every five drops a dead peer, and stays a member", () => {
    const cluster = running(3)
    cluster.kill("node-0002")
    for (let cycle = 0; cycle < 3; cycle++) {
      cluster.pause(first, 3000)
      cluster.advance(5000)
    }
    assert.deepStrictEqual([cluster.agrees, cluster.falseVerdicts], [true, 0])
  })

  it.each([1900, 3000])(
    "a node that runs for 20 ms between pauses of %i ms drops a dead peer within 14 s",
    (pauseMs) => {
      const cluster = running(3)
      cluster.kill("node-0002")
      for (const endMs = cluster.time.now + 14_000 - pauseMs; cluster.time.now < endMs; cluster.advance(pauseMs + 20))
        cluster.pause(first, pauseMs)
      assert.deepStrictEqual(summaryAt(cluster).nodes, [first, "node-0001"])
    }
  )

  it("a node that reconnects every two seconds drops a dead peer", () => {
    const cluster = running(3)
    cluster.kill("node-0002")
    for (let cycle = 0; cycle < 4; cycle++) {
      cluster.apply(cluster.node(first), Membership.onConnect(cluster.node(first).state, cluster.time.now))
      cluster.advance(2000)
    }
    assert.isTrue(cluster.agrees)
  })

  it("a node with a failure timeout of 30 s is kept through a silence of 28 s, and dropped within 31 s", () => {
    const cluster = running(8)
    cluster.join("patient", { timeout_ms: 30_000 })
    cluster.advance(3000)
    cluster.pause("patient", 28_000)
    const { messages } = cluster.measure(() => cluster.advance(28_000))
    cluster.advance(5000)
    assert.deepStrictEqual([cluster.falseVerdicts, cluster.agrees], [0, true])
    assert.isBelow(messages / 9 / 28, 6)
    cluster.kill("patient")
    assert.isBelow(cluster.settle(), 31_000)
  })

  it("partitions heal and traffic stays low while the ring's first node is dead but not yet timed out", () => {
    const cluster = running(12)
    const [beacon = ""] = cluster.node(first).state.members.ring
    cluster.describe(beacon, { timeout_ms: 120_000 })
    cluster.advance(1000)
    cluster.kill(beacon)
    const side = new Set(cluster.names.slice(6))
    cluster.drops = (from, to) => side.has(from) !== side.has(to)
    cluster.advance(15_000)
    cluster.drops = () => false
    const witness = cluster.names[0] ?? ""
    for (const name of ["late-1", "late-2", "late-3"]) cluster.join(name)
    cluster.advance(15_000)
    assert.sameMembers([...summaryAt(cluster, witness).nodes], [...cluster.names, beacon])
    assert.isFalse(summaryAt(cluster, witness).peers.get(beacon)?.current)
    const { messages } = cluster.measure(() => cluster.advance(20_000))
    assert.isAtMost(messages / cluster.names.length / 20, 4)
  })

  it.each([
    { order: "loss, then goodbye", isIsolated: false },
    { order: "goodbye, then loss", isIsolated: true }
  ])(
    "the last node is isolated only if its last peer died rather than left ($order: $isIsolated)",
    ({ isIsolated }) => {
      const cluster = running(3)
      for (const verb of isIsolated ? (["leave", "kill"] as const) : (["kill", "leave"] as const)) {
        cluster[verb](cluster.names.at(-1) ?? "")
        cluster.advance(6000)
      }
      assert.include(summaryAt(cluster), { isIsolated, hasLostPeers: isIsolated })
    }
  )

  it("hasLostPeers is cleared a minute after a peer's death, unless the node has no peers left", () => {
    const hasLostPeers = [3, 2].map((count) => {
      const cluster = running(count)
      cluster.kill("node-0001")
      cluster.advance(70_000)
      return summaryAt(cluster).hasLostPeers
    })
    assert.deepStrictEqual(hasLostPeers, [false, true])
  })

  it("a node is no longer isolated once the peer that it declared dead sends a leave message", () => {
    const cluster = running(2)
    cluster.holdBack("node-0001", () => cluster.advance(6000))
    cluster.leave("node-0001")
    cluster.advance(10)
    assert.isFalse(summaryAt(cluster).isIsolated)
  })

  it("a node reports a peer that joins, is lost, returns, restarts and leaves", () => {
    const cluster = running(2)
    const events = [
      () => cluster.join("new"),
      () => cluster.pause("new", 7000),
      () => (cluster.kill("new"), cluster.join("new")),
      () => cluster.leave("new")
    ]
    for (const event of events) {
      event()
      cluster.advance(9000)
    }
    assert.deepStrictEqual(
      cluster.changes.filter(({ at }) => at === first).map(({ change, peer }) => `${peer} ${change}`),
      ["new joined", "new lost", "new returned", "new restarted", "new left"]
    )
  })
})

describe("discovery", () => {
  const alone = Membership.onConnect(Membership.initial("a", { ...described, current: false }, 0), 0)[0]
  const afterRounds = (state: typeof alone, count: number, nowMs = 0) =>
    Array.from({ length: count }).reduce<typeof alone>((before) => Membership.onRound(before, nowMs, nowMs)[0], state)
  const isDiscovered = (state: typeof alone) => summarize(state, 0).isDiscovered

  it("a no-responders reply just after a connect does not end discovery, since peers may be reconnecting", () => {
    const told = [2, 3].map((rounds) => Membership.onNoResponders(afterRounds(alone, rounds), 0)[0])
    assert.deepStrictEqual(told.map(isDiscovered), [false, true])
  })

  it("discovery waits for a node that replays its journal, until that joins or falls silent", () => {
    const [waiting] = Membership.onMessage(afterRounds(alone, 10), "b", starting, 0)
    assert.deepStrictEqual(
      [19, 20].map((rounds) => isDiscovered(afterRounds(waiting, rounds))),
      [false, true]
    )
    const response = { type: "here", ...described, current: false, age: 0, echo: 0 } as const
    assert.isTrue(isDiscovered(Membership.onMessage(waiting, "b", response, 0)[0]))
  })

  it.each(["a new", "a restarted"])("%s node has discovered its peers as soon as all have answered", (kind) => {
    const cluster = running(5)
    const name = kind === "a new" ? "new" : first
    if (name === first) cluster.kill(first)
    cluster.drops = (from) => from === "node-0003"
    cluster.join(name)
    cluster.advance(100)
    assert.isFalse(summaryAt(cluster, name).isDiscovered)
    cluster.drops = () => false
    cluster.apply(cluster.node(name), Membership.onConnect(cluster.node(name).state, cluster.time.now))
    cluster.advance(10)
    assert.isTrue(summaryAt(cluster, name).isDiscovered)
  })

  it("a subscriber that sends no heartbeat holds up discovery for 20 rounds, however long the node is paused in them", () => {
    assert.deepStrictEqual(
      [19, 20].map((rounds) => isDiscovered(afterRounds(alone, rounds, 60_000))),
      [false, true]
    )
  })
})

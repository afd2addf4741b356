/** Old messages are no evidence, and of two processes with one name the right one leaves. */
import { assert, describe, it } from "@effect/vitest"
import { type MembershipCluster, running } from "./MembershipCluster.ts"
import { described } from "./ScriptedMember.ts"

const name = "node-0001"

/** Delivers old messages, and asserts that no node's view changes, not even for a moment. */
const assertIgnored = (cluster: MembershipCluster, deliver: () => void) => {
  assert.isTrue(cluster.agrees)
  const views = () => cluster.nodes.map(({ state }) => state.members.digest)
  const before = views()
  deliver()
  for (let elapsedMs = 0; elapsedMs < 6000; elapsedMs += 50) {
    assert.deepStrictEqual(views(), before)
    cluster.advance(50)
  }
}

/** Holds back some heartbeats of a node, which include its responses to challenges. */
const heldHeartbeats = (cluster: MembershipCluster) =>
  cluster.holdBack(name, () => {
    cluster.describe(name, { max_bytes: 1000 })
    cluster.advance(1800)
  })

describe("an old message", () => {
  it("a delayed heartbeat does not override a newer heartbeat of the same process", () => {
    const cluster = running(8)
    const deliver = heldHeartbeats(cluster)
    cluster.describe(name, { max_bytes: 2000 })
    cluster.advance(100)
    assertIgnored(cluster, deliver)
  })

  it("a delayed heartbeat of a killed process neither displaces nor stops its successor", () => {
    const cluster = running(8)
    const deliver = heldHeartbeats(cluster)
    cluster.kill(name)
    const successor = cluster.join(name)
    const old = { type: "here", ...described, process: "1", seq: 9, age: 1e6 } as const
    cluster.advance(100)
    assertIgnored(cluster, () => {
      deliver()
      cluster.deliver(successor, name, old)
    })
  })

  it("a delayed handshake response does not revive a departed process, even with a long failure timeout", () => {
    const cluster = running(3)
    const deliver = cluster.holdBack(name, () => {
      cluster.join("patient", { timeout_ms: 600_000 })
      cluster.advance(100)
    })
    cluster.leave(name)
    cluster.advance(60_000)
    assertIgnored(cluster, deliver)
  })

  it("a delayed heartbeat does not revive a process that has shut down gracefully", () => {
    const cluster = running(8)
    const deliver = heldHeartbeats(cluster)
    cluster.leave(name)
    cluster.advance(5000)
    assertIgnored(cluster, deliver)
  })

  it("a delayed leave message of an earlier process does not remove its successor", () => {
    const cluster = running(8)
    const deliver = cluster.holdBack(name, () => {
      cluster.leave(name)
      cluster.advance(10)
    })
    cluster.join(name)
    cluster.advance(100)
    assertIgnored(cluster, deliver)
  })
})

describe("of two processes with one name", () => {
  it.each([
    { pauseMs: 8000, startMs: 5000, leaves: "the one that wakes after it was given up" },
    { pauseMs: 5100, startMs: 5000, leaves: "the one that wakes just after its replacement has started" },
    { pauseMs: 30_000, startMs: 500, leaves: "the one that was replaced before it was given up" },
    { pauseMs: 17_000, startMs: 5000, timeout_ms: 30_000, leaves: "the one that wakes within its failure timeout" }
  ])(
    "of two processes with one name, $leaves exits, and no peer readmits it",
    ({ pauseMs, startMs, timeout_ms = 4500 }) => {
      const cluster = running(5)
      cluster.describe(name, { timeout_ms })
      cluster.advance(100)
      const old = cluster.node(name)
      cluster.pause(name, pauseMs)
      cluster.advance(startMs)
      const replacement = cluster.join(name, { timeout_ms })
      cluster.advance(pauseMs - startMs - 1)
      const changeCount = cluster.changes.filter(({ at }) => at !== name).length
      cluster.advance(3000)
      assert.deepStrictEqual([old.isDead, replacement.isDead, cluster.agrees], [true, false, true])
      assert.lengthOf(
        cluster.changes.filter(({ at }) => at !== name),
        changeCount
      )
    }
  )

  it("a process that was replaced during a partition exits when it heals, even if it had peers on its side", () => {
    const cluster = running(5)
    const old = cluster.node(name)
    const minority = new Set([old, cluster.node("node-0002")])
    const send = cluster.send.bind(cluster)
    cluster.send = (from, { message, to }, sender) => {
      const side = cluster.nodes.filter((node) => node !== sender && minority.has(node) === minority.has(sender ?? old))
      for (const node of side)
        if ((to ?? node.name) === node.name) cluster.time.after(1, () => cluster.deliver(node, from, message))
    }
    cluster.advance(6000)
    const replacement = cluster.join(name)
    cluster.advance(6000)
    cluster.send = send
    assert.isBelow(cluster.settle(), 15_000)
    assert.deepStrictEqual([old.isDead, replacement.isDead], [true, false])
  })

  it.each([0, 2000])(
    "a new process exits if its name belongs to a member, even if that member takes %i ms to answer",
    (pauseMs) => {
      const cluster = running(5)
      const member = cluster.node(name)
      cluster.pause(name, pauseMs)
      const newcomer = cluster.join(name)
      cluster.advance(pauseMs + 500)
      assert.deepStrictEqual([member.isDead, newcomer.isDead, cluster.agrees], [false, true, true])
    }
  )

  it("if two processes with one name start together, exactly one exits", () => {
    const cluster = running(3)
    const twins = [cluster.join("twin"), cluster.join("twin")]
    assert.isBelow(cluster.settle(), 7000)
    assert.lengthOf(
      twins.filter(({ isDead }) => isDead),
      1
    )
  })
})

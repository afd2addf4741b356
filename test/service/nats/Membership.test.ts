/** Failure detection by heartbeats, and when a node may assume that it is the first of its cluster. */
import { assert, describe, it } from "@effect/vitest"
import * as Discovery from "../../../src/service/nats/Discovery.ts"
import * as Membership from "../../../src/service/nats/Membership.ts"

const withPeer = Membership.onHeartbeat(Membership.empty(0), "b", { process: "p", current: true }, 0)

/** Checks the timeouts once a second, up to this time. */
const expireUntil = (before: Membership.Membership, untilMs: number) => {
  let membership = before
  for (let nowMs = before.checkedMs + 1000; nowMs <= untilMs; nowMs += 1000)
    membership = Membership.expire(membership, nowMs)
  return membership
}

describe("membership", () => {
  it("a peer that misses four heartbeats is lost until it returns", () => {
    assert.deepStrictEqual(Membership.nodes(expireUntil(withPeer, 4000), "a"), ["a", "b"])
    const silent = expireUntil(withPeer, 5000)
    assert.deepStrictEqual([Membership.nodes(silent, "a"), silent.lost], [["a"], ["b"]])
    assert.deepStrictEqual(Membership.onHeartbeat(silent, "b", { process: "q" }, 9000).lost, [])
  })

  it("a peer that says goodbye is gone, but not lost", () => {
    const left = Membership.onGoodbye(withPeer, "b", "p")
    assert.deepStrictEqual([Membership.nodes(left, "a"), left.lost], [["a"], []])
  })

  it("a node that was paused declares no peer failed", () => {
    assert.deepStrictEqual(Membership.nodes(Membership.expire(withPeer, 60_000), "a"), ["a", "b"])
  })

  it("a peer whose heartbeat does not say whether it is current is a legacy peer, and is not known to be current", () => {
    const joining = Membership.onHeartbeat(Membership.empty(0), "b", { process: "p", current: false }, 0)
    const mixed = Membership.onHeartbeat(joining, "c", { process: "q" }, 0)
    const current = Membership.onHeartbeat(mixed, "d", { process: "r", current: true }, 0)
    assert.deepStrictEqual([...Membership.legacyPeers(mixed)], ["c"])
    assert.deepStrictEqual([mixed, current].map(Membership.hasCurrentPeer), [false, true])
  })
})

describe("discovery", () => {
  const noRespondersAt = (askedMs: number) => Discovery.onNoResponders({ ...Discovery.start(0), askedMs })

  it("having no responders just after a connect does not make a node the first: others may be reconnecting", () => {
    assert.isFalse(Discovery.isComplete(noRespondersAt(0), false, 1000))
    assert.isTrue(Discovery.isComplete(noRespondersAt(750), false, 760))
  })

  it("discovery waits for a node that replays its journal, until that joins or falls silent", () => {
    const discovery = Discovery.onStarting(Discovery.start(0), "a", 20_000)
    assert.isTrue(Discovery.awaitsStart(discovery, new Map([["b", {}]]), 24_000))
    assert.isFalse(Discovery.awaitsStart(discovery, new Map([["a", {}]]), 24_000))
    assert.isFalse(Discovery.awaitsStart(discovery, new Map(), 25_000))
  })

  it("discovery times out after five seconds if there is a subscriber that sends no heartbeat", () => {
    assert.isFalse(Discovery.isComplete(Discovery.start(0), false, 4000))
    assert.isTrue(Discovery.isComplete(Discovery.start(0), false, 5000))
  })
})

/** The backoff of comparisons: it grows with equal digests, and is reset by new values and by a long silence. */
import { assert, describe, it } from "@effect/vitest"
import * as Backoff from "../../../../src/node/gossip/data/Backoff.ts"

const baseMs = 100

/** The backoff after `times` equal digests at time `now`. */
const backedOff = (times: number, now: number) => {
  let backoff = Backoff.start(now, baseMs)
  for (let time = 0; time < times; time++) backoff = Backoff.increase(backoff, now, baseMs)
  return backoff
}

describe("Backoff", () => {
  it("a new backoff schedules the next comparison one base interval from now", () => {
    assert.deepStrictEqual(Backoff.start(7, baseMs), { factor: 1, dueMs: 107, peerSeenMs: 7 })
  })

  it("the comparison interval doubles with every equal digest, up to 32 times the base", () => {
    assert.deepStrictEqual(
      [0, 1, 2, 3, 4, 5, 6, 50].map((times) => backedOff(times, 0).factor),
      [1, 2, 4, 8, 16, 32, 32, 32]
    )
  })

  it("an equal digest postpones the next comparison by the new interval", () => {
    assert.deepStrictEqual(Backoff.increase(Backoff.start(0, baseMs), 60, baseMs), {
      factor: 2,
      dueMs: 260,
      peerSeenMs: 60
    })
  })

  it("at the longest interval, equal digests no longer postpone the next comparison", () => {
    const backoff = backedOff(5, 0)
    assert.deepStrictEqual(backoff, { factor: 32, dueMs: 3200, peerSeenMs: 0 })
    assert.deepStrictEqual(Backoff.increase(backoff, 1000, baseMs), { factor: 32, dueMs: 3200, peerSeenMs: 1000 })
  })

  it("a shorter base interval shortens the longest interval at once", () => {
    assert.deepStrictEqual(Backoff.increase(backedOff(9, 0), 0, 10), { factor: 32, dueMs: 320, peerSeenMs: 0 })
  })

  it("a message from a peer neither changes the backoff nor postpones the next comparison", () => {
    const backoff = backedOff(3, 0)
    assert.deepStrictEqual(Backoff.markPeerSeen(backoff, 50), { ...backoff, peerSeenMs: 50 })
  })

  it("the backoff stays as it is while peers are heard from", () => {
    let backoff = backedOff(3, 0)
    for (let turn = 0; turn < 20; turn++) {
      const now = backoff.dueMs
      backoff = Backoff.onSent(Backoff.markPeerSeen(backoff, now - 1), now, baseMs)
      assert.deepStrictEqual(backoff, { factor: 8, dueMs: now + 800, peerSeenMs: now - 1 })
    }
  })

  it("a silence of more than eight of the longest intervals brings back the base interval, until a peer is heard from", () => {
    let backoff = backedOff(5, 0)
    const waits: Array<number> = []
    const begin = () => {
      const now = backoff.dueMs
      backoff = Backoff.onSent(backoff, now, baseMs)
      waits.push(backoff.dueMs - now)
    }
    for (let turn = 0; turn < 12; turn++) begin()
    backoff = Backoff.markPeerSeen(backoff, backoff.dueMs)
    begin()
    assert.deepStrictEqual(waits, [...Array.from({ length: 8 }, () => 3200), 100, 100, 100, 100, 3200])
  })

  it("silence never increases the backoff", () => {
    for (let times = 0; times < 8; times++) {
      let backoff = backedOff(times, 0)
      for (let turn = 0; turn < 200; turn++) {
        const next = Backoff.onSent(backoff, backoff.dueMs, baseMs)
        assert.isAtMost(next.dueMs - backoff.dueMs, backoff.factor * baseMs)
        backoff = next
      }
      assert.strictEqual(Backoff.onSent(backoff, backoff.dueMs, baseMs).dueMs, backoff.dueMs + baseMs)
    }
  })
})

/**
 * The pace of comparisons: it slows down with peers that know the same, and comes back with news and after a long silence.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Backoff from "../../../src/gossip/data/Backoff.ts"

const base = 100

/** The pace after so many equal digests, the last of them now. */
const slowed = (times: number, now: number) => {
  let pace = Backoff.start(now, base)
  for (let time = 0; time < times; time++) pace = Backoff.increase(pace, now, base)
  return pace
}

describe("Backoff", () => {
  it("at the quickest pace, the next comparison is an interval from now", () => {
    assert.deepStrictEqual(Backoff.start(7, base), { factor: 1, dueMs: 107, peerSeenMs: 7 })
  })

  it("the pace of comparisons halves with every peer that knows the same, down to a 32nd", () => {
    assert.deepStrictEqual(
      [0, 1, 2, 3, 4, 5, 6, 50].map((times) => slowed(times, 0).factor),
      [1, 2, 4, 8, 16, 32, 32, 32]
    )
  })

  it("a peer that knows the same puts the next comparison off by the new interval", () => {
    assert.deepStrictEqual(Backoff.increase(Backoff.start(0, base), 60, base), {
      factor: 2,
      dueMs: 260,
      peerSeenMs: 60
    })
  })

  it("at the slowest pace, peers that know the same do not put the next comparison off, however many ask", () => {
    const pace = slowed(5, 0)
    assert.deepStrictEqual(pace, { factor: 32, dueMs: 3200, peerSeenMs: 0 })
    assert.deepStrictEqual(Backoff.increase(pace, 1000, base), { factor: 32, dueMs: 3200, peerSeenMs: 1000 })
  })

  it("a shorter base interval makes the slowest pace quicker at once", () => {
    assert.deepStrictEqual(Backoff.increase(slowed(9, 0), 0, 10), { factor: 32, dueMs: 320, peerSeenMs: 0 })
  })

  it("a word from a peer neither changes the pace of comparisons nor puts the next comparison off", () => {
    const pace = slowed(3, 0)
    assert.deepStrictEqual(Backoff.markPeerSeen(pace, 50), { ...pace, peerSeenMs: 50 })
  })

  it("the pace of comparisons stays as it is while peers are heard from", () => {
    let pace = slowed(3, 0)
    for (let turn = 0; turn < 20; turn++) {
      const now = pace.dueMs
      pace = Backoff.onSent(Backoff.markPeerSeen(pace, now - 1), now, base)
      assert.deepStrictEqual(pace, { factor: 8, dueMs: now + 800, peerSeenMs: now - 1 })
    }
  })

  it("a silence of more than eight of the longest intervals brings the quickest pace, until a peer is heard from", () => {
    let pace = slowed(5, 0)
    const waits: Array<number> = []
    const begin = () => {
      const now = pace.dueMs
      pace = Backoff.onSent(pace, now, base)
      waits.push(pace.dueMs - now)
    }
    for (let turn = 0; turn < 12; turn++) begin()
    pace = Backoff.markPeerSeen(pace, pace.dueMs)
    begin()
    assert.deepStrictEqual(waits, [...Array.from({ length: 8 }, () => 3200), 100, 100, 100, 100, 3200])
  })

  it("silence never slows the pace of comparisons down", () => {
    for (let times = 0; times < 8; times++) {
      let pace = slowed(times, 0)
      for (let turn = 0; turn < 200; turn++) {
        const next = Backoff.onSent(pace, pace.dueMs, base)
        assert.isAtMost(next.dueMs - pace.dueMs, pace.factor * base)
        pace = next
      }
      assert.strictEqual(Backoff.onSent(pace, pace.dueMs, base).dueMs, pace.dueMs + base)
    }
  })
})

/** The meeting clock goes back only if it was more than a day ahead, and is never behind a peer's message. */
import { assert, describe, it } from "@effect/vitest"
import * as Schema from "effect/Schema"
import * as MeetingClock from "../../../../src/node/gossip/data/MeetingClock.ts"

const day = 86_400_000
const start = 1_700_000_000_000

const clockAt = (now: number) => MeetingClock.read(MeetingClock.unread, now)

const upTo = (most: number) => Schema.Int.check(Schema.isBetween({ minimum: -most, maximum: most }))

/** Events at a clock, one per second. */
const events = (most: number) =>
  Schema.Array(
    Schema.Struct({
      what: Schema.Literals(["read", "message"]),
      /** The offset of the wall clock, or of the peer's clock, in ms. */
      off: upTo(most)
    })
  )
type Events = ReturnType<typeof events>["Type"]

/** The clock after each event. */
const after = (all: Events, fraction = 0) => {
  let clock = clockAt(start + fraction)
  return all.map(({ off, what }, index) => {
    const now = start + 1000 * (index + 1) + fraction
    clock = MeetingClock.read(clock, now, what === "read" ? now + off : now)
    if (what === "message") clock = MeetingClock.observe(clock, now + off)
    return clock
  })
}

describe("the meeting clock", () => {
  it("the meeting clock starts at the wall clock", () => {
    assert.strictEqual(clockAt(start).timeMs, start)
    assert.strictEqual(MeetingClock.read(clockAt(start), start + 70).timeMs, start + 70)
  })

  it.prop(
    "the meeting clock never stands still nor goes back, and follows the furthest clock up to half a day ahead",
    { all: events(day / 2) },
    ({ all }) => {
      let most = 0
      for (const [index, clock] of after(all).entries()) {
        most = Math.max(most, all[index]?.off ?? 0)
        assert.strictEqual(clock.timeMs, start + 1000 * (index + 1) + most)
      }
    },
    { arbitrary: { runs: 300, seed: 1 } }
  )

  it.prop(
    "the meeting clock is right to within a day whenever the wall clock is, whatever was wrong before",
    { all: events(50 * 365 * day) },
    ({ all }) => {
      const [last = clockAt(start)] = after([...all, { what: "read", off: 0 }]).slice(-1)
      const off = last.timeMs - (start + 1000 * (all.length + 1))
      assert.isTrue(0 <= off && off <= day, String(off))
    },
    { arbitrary: { runs: 300, seed: 1 } }
  )

  it.prop(
    "the meeting clock follows a message that was sent up to a day ahead of it, and no further",
    { lead: Schema.Int.check(Schema.isBetween({ minimum: -day, maximum: day })) },
    ({ lead }) => {
      const clock = MeetingClock.observe(clockAt(start), start + lead)
      assert.strictEqual(clock.timeMs, start + Math.max(0, lead))
    },
    { arbitrary: { runs: 200, seed: 1 } }
  )

  it.prop(
    "the meeting clock counts whole ms, whatever fractions the wall clock and the messages of peers have",
    { all: events(3 * day), fraction: Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: 1 })) },
    ({ all, fraction }) => {
      for (const clock of after(all, fraction)) {
        assert.isTrue(Number.isInteger(clock.leadMs) && Number.isInteger(clock.timeMs))
      }
    },
    { arbitrary: { runs: 100, seed: 1 } }
  )

  it("the meeting clock does not follow a peer whose clock is more than a day ahead", () => {
    const clock = clockAt(start)
    assert.strictEqual(MeetingClock.observe(clock, start + day).timeMs, start + day)
    assert.strictEqual(MeetingClock.observe(clock, start + day + 1).timeMs, start)
  })

  it("the meeting clock keeps its lead on a peer's clock while time passes", () => {
    const clock = MeetingClock.observe(clockAt(start), start + 300)
    assert.strictEqual(MeetingClock.read(clock, start + 1000).timeMs, start + 1300)
  })

  it("the meeting clock does not accumulate leads when a wall clock that was behind its peers is corrected", () => {
    const behind = MeetingClock.observe(clockAt(start), start + 5000)
    assert.strictEqual(MeetingClock.read(behind, start + 100, start + 5100).timeMs, start + 5100)
  })
})

/**
 * The clock that schedules meetings: a hybrid logical clock (Kulkarni, Demirbas et al. 2014). It follows the wall
 * clock, and is advanced whenever a message shows that a peer's is ahead.
 *
 * No received message is in its future, and it does not go back when the wall clock is set back. So the messages that
 * are sent anyway bring skewed clocks to within about a latency of the fastest one. Its logical part is its lead on the
 * node's monotonic time. Leads do not add up: the meeting clock is never ahead of the furthest time that any machine
 * has shown.
 *
 * A clock that is more than a day ahead is broken. No peer follows it, and it goes back once the wall clock is right.
 */

/** A reading of the clock. */
export interface MeetingClock {
  /** How far it is ahead of `Env.now`. */
  readonly leadMs: number
  readonly timeMs: number
  /** How far the wall clock is ahead of `Env.now`, give or take {@link minJumpMs}, and when it last jumped forward, in ms of `Env.now`. */
  readonly wallLeadMs: number
  readonly jumpedMs: number
}

/**
 * No time is further from 1970 than this, before or after: the year 10,000. It bounds the times and durations in messages, so that no
 * arithmetic with them overflows.
 */
export const horizonMs = 253_402_300_800_000

/** A clock that was never read. Its first reading is no jump forward. */
export const unread: MeetingClock = { leadMs: 0, timeMs: -Infinity, wallLeadMs: horizonMs, jumpedMs: -Infinity }

/** A clock that is further ahead is broken. */
export const maxSkewMs = 86_400_000

/** A smaller change of the wall clock is no jump. */
const minJumpMs = 1000

/** The clock at a monotonic time and a wall time. It counts whole ms, so that no sum of its times is rounded. */
export const read = (clock: MeetingClock, nowMs: number, wallMs = nowMs): MeetingClock => {
  const wallLeadMs = Math.round(wallMs - nowMs)
  const leadMs = wallLeadMs > clock.leadMs || wallLeadMs < clock.leadMs - maxSkewMs ? wallLeadMs : clock.leadMs
  const timeMs = Math.floor(nowMs) + leadMs
  const jumpMs = wallLeadMs - clock.wallLeadMs
  if (Math.abs(jumpMs) >= minJumpMs)
    return { leadMs, timeMs, wallLeadMs, jumpedMs: jumpMs > 0 ? Math.floor(nowMs) : clock.jumpedMs }
  if (timeMs === clock.timeMs && leadMs === clock.leadMs) return clock
  return { leadMs, timeMs, wallLeadMs: clock.wallLeadMs, jumpedMs: clock.jumpedMs }
}

/** The clock after a message that a peer sent at this time or later. */
export const observe = (clock: MeetingClock, sentMs: number): MeetingClock => {
  const skewMs = Math.ceil(sentMs) - clock.timeMs
  return skewMs > 0 && skewMs <= maxSkewMs
    ? { ...clock, leadMs: clock.leadMs + skewMs, timeMs: clock.timeMs + skewMs }
    : clock
}

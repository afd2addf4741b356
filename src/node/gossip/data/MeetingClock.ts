/**
 * The clock that schedules meetings: a hybrid logical clock (Kulkarni, Demirbas et al. 2014). It follows the wall
 * clock, and is advanced whenever a message shows that a peer's clock is ahead. It does not go back when the wall clock
 * is set back. So the messages that nodes send anyway bring all meeting clocks to within about one latency of the
 * fastest clock.
 *
 * The clock is stored as its lead over the node's monotonic time. Nodes cannot push each other ever further ahead: a
 * meeting clock never runs ahead of the most advanced wall clock that any machine has had.
 *
 * A clock that is more than a day ahead counts as broken. No peer follows it, and this meeting clock does go back once
 * its wall clock has been corrected.
 */

/** A reading of the clock. */
export interface MeetingClock {
  /** How far the meeting clock is ahead of `Env.now`. */
  readonly leadMs: number
  readonly timeMs: number
  /** How far the wall clock is ahead of `Env.now`, give or take {@link minJumpMs}. */
  readonly wallLeadMs: number
  /** When the wall clock last jumped forward, in ms of `Env.now`. */
  readonly jumpedMs: number
}

/**
 * The year 10,000, in ms since 1970. No time in a message may be further from 1970 than this, in either direction, so
 * that no arithmetic with times and durations overflows.
 */
export const horizonMs = 253_402_300_800_000

/** A clock that was never read. `wallLeadMs` is so large that the first reading does not count as a forward jump. */
export const unread: MeetingClock = { leadMs: 0, timeMs: -Infinity, wallLeadMs: horizonMs, jumpedMs: -Infinity }

/** One day. A clock that is further ahead than this counts as broken. */
export const maxSkewMs = 86_400_000

/** A change of the wall clock counts as a jump if it is at least this large. */
const minJumpMs = 1000

/**
 * Reads the clock, given the monotonic time and the wall time. It counts whole ms, so that sums of its times have no
 * rounding errors.
 */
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

/**
 * Advances the clock to `sentMs`, a time that a peer's clock had reached when the peer sent a message. A time that is
 * in the past, or more than a day ahead, changes nothing.
 */
export const observe = (clock: MeetingClock, sentMs: number): MeetingClock => {
  const skewMs = Math.ceil(sentMs) - clock.timeMs
  return skewMs > 0 && skewMs <= maxSkewMs
    ? { ...clock, leadMs: clock.leadMs + skewMs, timeMs: clock.timeMs + skewMs }
    : clock
}

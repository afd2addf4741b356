/**
 * How long a host waits for its guests: an adaptive timeout. All times are in ms from the beginning of a meeting.
 *
 * Nobody knows the latencies beforehand. So hosts measure when each guest arrives, and their lists carry the result to all nodes. A
 * longer wait delays all values of the meeting. A shorter one delays those of late guests, which wait for the next meeting.
 */

/** How long a host that knows nothing of the latencies waits for the first guest. */
export const initialWaitMs = 250

/** Added to the wait that was needed, because timers are not exact. */
export const marginMs = 2
/** A guest that takes this many times the wait, and longer than the initial wait, has a clock that is behind. */
const outlierFactor = 4
/** After each guest, a host that knows nothing of the latencies extends its wait by this much. */
const extensionMs = 20
/** Such a host also extends its wait by this share of the time since the meeting began. */
const extensionShare = 0.25
/**
 * After a meeting the wait goes this share of the way to a shorter one. It goes all the way to a longer one, because a late guest costs
 * more than waiting. So at constant latency the wait is what is needed; at varying latency it is near the longest of recent meetings.
 */
const decayRate = 0.07
/** The decay rate if less than half of the wait was needed, which means that the latencies have changed. */
const fastDecayRate = 0.5

/** With attendance 1, the host sends its list only after this long without an arrival. */
export const quietGapMs = 12

/** A host that is late by more than this share of the wait has stalled, in a pause perhaps. */
const slackShare = 0.5
/** A timer may be this late without any stall. */
const minSlackMs = 20

/** How late a host may be without having stalled. */
export const slackMs = (waitMs: number): number => Math.max(minSlackMs, slackShare * waitMs)

/** Until when a guest may still send its arrival. After that, the next meeting is sooner. */
export const latestArrivalMs = (waitMs: number): number => Math.max(minSlackMs, waitMs)

/**
 * The wait after a guest has arrived. If the wait was already over, the host has stalled, and it does not extend the
 * wait.
 */
export const extend = (waitMs: number, latenessMs: number, attendance: number): number =>
  attendance < 1 || latenessMs > waitMs ? waitMs : Math.max(waitMs, latenessMs + quietGapMs)

/** Like {@link extend}, for a host that knows nothing of the latencies. */
export const extendInitial = (latenessMs: number): number => Math.ceil(latenessMs * (1 + extensionShare)) + extensionMs

/**
 * The wait that would have been enough for the share `attendance` of these guests; undefined if nobody came. If the wait so far is known,
 * outliers do not count.
 */
export const neededMs = (
  latenessesMs: ReadonlyArray<number>,
  attendance: number,
  waitMs: number | undefined
): number | undefined => {
  const counted = latenessesMs
    .filter((latenessMs) => waitMs === undefined || latenessMs <= Math.max(initialWaitMs, outlierFactor * waitMs))
    .toSorted((a, b) => a - b)
  return counted[Math.ceil(attendance * counted.length) - 1]
}

/**
 * Combines what several hosts have measured; undefined if none has. With attendance 1 it is the maximum, so that a node that is far from
 * all others is never late. Otherwise it is the mean.
 */
export const combine = (samplesMs: ReadonlyArray<number>, attendance: number): number | undefined =>
  samplesMs.length === 0
    ? undefined
    : Math.ceil(
        attendance < 1 ? samplesMs.reduce((sum, sample) => sum + sample, 0) / samplesMs.length : Math.max(...samplesMs)
      )

/**
 * Until when a guest expects the list: the wait, and once more for the way back, but at most twice the initial wait. With attendance
 * below 1 a guest may have been late, so it does not wait for a list.
 */
export const listTimeoutMs = (waitMs: number, attendance: number): number =>
  attendance < 1 ? 0 : 2 * Math.min(waitMs + quietGapMs, initialWaitMs)

/**
 * The wait after a meeting that needed `sampleMs`. It grows by at most the initial wait at a time, because clock skew that is about to be
 * corrected looks like latency.
 */
export const adapt = (waitMs: number | undefined, sampleMs: number): number => {
  const targetMs = sampleMs + marginMs
  if (waitMs === undefined) return Math.min(targetMs, initialWaitMs)
  if (targetMs > waitMs) return Math.min(targetMs, waitMs + initialWaitMs)
  return waitMs - (2 * targetMs < waitMs ? fastDecayRate : decayRate) * (waitMs - targetMs)
}

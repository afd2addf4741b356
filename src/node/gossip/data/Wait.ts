/**
 * How long a host waits for its guests: an adaptive timeout. All times are in ms from the beginning of a meeting.
 *
 * Nobody knows the latencies beforehand. So hosts measure when each guest arrives, and their lists carry the result to
 * all nodes. A wait that is too long delays all values of the meeting. A wait that is too short delays the values of
 * the late guests, which may have to wait for the next meeting. `attendance` is the share of its guests that a host
 * waits for.
 */

/** How long a host that knows nothing of the latencies waits for the first guest. */
export const initialWaitMs = 250

/** Added to the wait that was needed, because timers are not exact. */
export const marginMs = 2
/**
 * If a guest takes more than this multiple of the wait, and longer than the initial wait, its clock is taken to be
 * behind. It is left out of the measurement.
 */
const outlierFactor = 4
/** After each guest, a host that knows nothing of the latencies extends its wait by this much. */
const extensionMs = 20
/** Such a host also extends its wait by this share of the time since the meeting began. */
const extensionShare = 0.25
/**
 * If a meeting needed a shorter wait, the wait falls by this share of the difference. If it needed a longer wait, the
 * wait rises at once, because a late guest costs more than waiting does. So at a constant latency the wait is just long
 * enough. At a varying latency it stays near the longest that recent meetings needed.
 */
const decayRate = 0.07
/** The decay rate if less than half of the wait was needed, which means that the latencies have changed. */
const fastDecayRate = 0.5

/** With attendance 1, the host sends its list only after this long without an arrival. */
export const quietGapMs = 12

/** A host whose list is late by more than this share of the wait has stalled, perhaps because it was paused. */
const slackShare = 0.5
/** A timer may be this late without any stall. */
const minSlackMs = 20

/** How late a host may be without having stalled. */
export const slackMs = (waitMs: number): number => Math.max(minSlackMs, slackShare * waitMs)

/**
 * How long after the start of a meeting a guest may still send its arrival. A guest that is later than this would miss
 * the list, so it waits for the next meeting.
 */
export const latestArrivalMs = (waitMs: number): number => Math.max(minSlackMs, waitMs)

/**
 * The host's wait after a guest has arrived. With attendance 1, the wait is extended to at least `quietGapMs` after the
 * arrival. But if the wait was already over, the host itself has stalled, and the wait is not extended.
 */
export const extend = (waitMs: number, latenessMs: number, attendance: number): number =>
  attendance < 1 || latenessMs > waitMs ? waitMs : Math.max(waitMs, latenessMs + quietGapMs)

/** Like {@link extend}, for a host that knows nothing of the latencies. */
export const extendInitial = (latenessMs: number): number => Math.ceil(latenessMs * (1 + extensionShare)) + extensionMs

/**
 * The wait that would have been enough for the share `attendance` of these guests; undefined if no guest counts. If the
 * present wait `waitMs` is known, guests that are far later than it are left out (see `outlierFactor`).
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
 * Combines the waits that several hosts have measured; undefined if there are none. With attendance 1 the result is the
 * maximum, so that a node that is far from all others is never late. Otherwise it is the mean.
 */
export const combine = (samplesMs: ReadonlyArray<number>, attendance: number): number | undefined =>
  samplesMs.length === 0
    ? undefined
    : Math.ceil(
        attendance < 1 ? samplesMs.reduce((sum, sample) => sum + sample, 0) / samplesMs.length : Math.max(...samplesMs)
      )

/**
 * Until when a guest expects the list. That is twice the wait, once for the host's wait and once for the list's way
 * back, but at most twice the initial wait. With attendance below 1, the guest may well have been late, so it does not
 * wait for a list at all.
 */
export const listTimeoutMs = (waitMs: number, attendance: number): number =>
  attendance < 1 ? 0 : 2 * Math.min(waitMs + quietGapMs, initialWaitMs)

/**
 * The new wait after a meeting that needed `sampleMs`. The wait grows by at most the initial wait at a time, because a
 * long sample may come from clock skew that is about to be corrected.
 */
export const adapt = (waitMs: number | undefined, sampleMs: number): number => {
  const targetMs = sampleMs + marginMs
  if (waitMs === undefined) return Math.min(targetMs, initialWaitMs)
  if (targetMs > waitMs) return Math.min(targetMs, waitMs + initialWaitMs)
  return waitMs - (2 * targetMs < waitMs ? fastDecayRate : decayRate) * (waitMs - targetMs)
}

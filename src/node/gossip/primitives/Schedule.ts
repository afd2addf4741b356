/**
 * When meetings and comparisons take place. Times are in ms of the meeting clock.
 */
import type { Env } from "../../runtime/parts/Component.ts"
import * as Wait from "../data/Wait.ts"
import type { State } from "../State.ts"

/** Whether this node takes part in meetings. */
export const meets = ({ selection, settings }: State, { nodes }: Env): boolean =>
  settings.meeting_ms > 0 && selection.hosts !== undefined && nodes.length > 1

/** The beginning of the first meeting after `afterMs` that is not before `notBeforeMs`. */
export const nextMeetingMs = ({ settings: { meeting_ms } }: State, afterMs: number, notBeforeMs = -Infinity): number =>
  Math.max(Math.floor(afterMs / meeting_ms) + 1, Math.ceil(notBeforeMs / meeting_ms)) * meeting_ms

/** The beginning of the latest meeting. */
export const lastMeetingMs = ({ clock, settings: { meeting_ms } }: State): number =>
  Math.floor(clock.timeMs / meeting_ms) * meeting_ms

/** By when a guest expects the list of the meeting that begins at `beginMs`. */
export const listDeadlineMs = ({ meetings, settings }: State, beginMs: number): number =>
  beginMs + Wait.listTimeoutMs(meetings.waitMs ?? Wait.initialWaitMs, settings.attendance)

/**
 * The interval between comparisons is at least this many meeting intervals. While values spread, every list carries a
 * digest, so a separate comparison would waste a message. The extra quarter gives the list time to arrive.
 */
export const meetingsPerComparison = 1.25

/** Whether anti-entropy is on. */
export const repairs = ({ settings }: State): boolean => settings.repair_interval_ms > 0

/** The interval between digest comparisons, before any backoff. */
export const comparisonIntervalMs = ({ controls, settings }: State): number =>
  Math.max(settings.repair_interval_ms, meetingsPerComparison * settings.meeting_ms) * (1 + controls.jitter)

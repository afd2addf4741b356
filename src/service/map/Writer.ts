/**
 * The writer id of a process, which makes the ids of its versions unique.
 *
 * A virtual machine that is restored from a memory snapshot would resume from an old sequence number, and reuse ids.
 * The process sees such a restore as a gap: a clock jumps, or the connection breaks. So after any gap it picks a new
 * writer id from `Env.entropy`.
 */
import type { Env } from "../../node/runtime/parts/Component.ts"
import { compareDots, type Dot, drawWriter } from "./data/Version.ts"
import { type State, tableOf, update } from "./State.ts"

/** A process with a writer id ticks at least this often, so that it does not mistake idle time for a gap. */
const tickIntervalMs = 500

/** A longer time between two steps, or a larger jump of the wall clock, is a gap. */
const maxGapMs = 1000

/**
 * Retires the writer id if there has been a gap since the last step. A node whose transport reports no `link`, as in
 * tests, keeps its id.
 */
export const checkForGap = (state: State, { link, now, wall = now }: Env): State => {
  const { replication, lastStep } = state
  if (link === undefined) return state
  const hasGap =
    now - lastStep.nowMs > maxGapMs ||
    Math.abs(wall - now - lastStep.wallLeadMs) > maxGapMs ||
    link.isConnected !== replication.link?.isConnected ||
    link.connects !== replication.link.connects
  if (!hasGap && now === lastStep.nowMs) return state
  return update(state, {
    lastStep: { nowMs: now, wallLeadMs: wall - now },
    nextDot: hasGap ? undefined : state.nextDot
  })
}

/** When the next tick is due, in ms of `Env.now`. */
export const dueMs = ({ replication, lastStep, nextDot }: State): number =>
  nextDot === undefined || replication.link === undefined ? Infinity : lastStep.nowMs + tickIntervalMs

/** Chooses an id for a writer or a process. */
export const drawId = ({ random, entropy = random }: Env): string => drawWriter(entropy)

/**
 * The dot (id) of the next write, which is normally `nextDot`. If a client has already listed that dot in `replaces`,
 * the write would count as removed from the start. So in that case the process picks a new writer id.
 */
export const takeDot = (state: State, nextDot: Dot | undefined, replaced: ReadonlyArray<Dot>, env: Env): Dot => {
  const isFree =
    nextDot !== undefined &&
    tableOf(state).dots.find(nextDot) === undefined &&
    !replaced.some((dot) => compareDots(dot, nextDot) === 0)
  return isFree ? nextDot : { writer: drawId(env), seq: 0 }
}

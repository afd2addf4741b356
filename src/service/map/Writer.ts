/**
 * The writer id of a process, which keeps the ids of its versions apart from all others.
 *
 * A machine that is set back to a snapshot with its memory would count on from an old number, and use ids twice. Such a
 * return looks like a gap: a clock jumps, or the connection breaks. So after any gap the process becomes a new writer,
 * with an id from `Env.entropy`.
 */
import type { Env } from "../../node/runtime/parts/Component.ts"
import { compareDots, type Dot, drawWriter } from "./data/Version.ts"
import { type State, tableOf, update } from "./State.ts"
import { hashText } from "../../node/gossip/data/Digest.ts"

/** A writer takes a step at this interval at least, so that it can tell a gap from being idle. */
const tickIntervalMs = 500

/** A longer time between two steps, or a larger jump of the wall clock, is a gap. */
const maxGapMs = 1000

/**
 * Retires the writer id if there has been a gap since the last step. Nodes without a link run in tests, and keep
 * theirs.
 */
export const checkForGap = (state: State, { link, now, wall = now }: Env): State => {
  const { gossip, lastStep } = state
  if (link === undefined) return state
  const hasGap =
    now - lastStep.nowMs > maxGapMs ||
    Math.abs(wall - now - lastStep.wallLeadMs) > maxGapMs ||
    link.isConnected !== gossip.link?.isConnected ||
    link.connects !== gossip.link.connects
  if (!hasGap && now === lastStep.nowMs) return state
  return update(state, {
    lastStep: { nowMs: now, wallLeadMs: wall - now },
    nextDot: hasGap ? undefined : state.nextDot
  })
}

/** When the next tick is due, in ms of `Env.now`. */
export const dueMs = ({ gossip, lastStep, nextDot }: State): number =>
  nextDot === undefined || gossip.link === undefined ? Infinity : lastStep.nowMs + tickIntervalMs

/**
 * Chooses an id for a writer or a process. If a test gives the same `Random` to whole nodes, `entropy` repeats its
 * numbers. The node's name, its time and the digest of its data then keep the ids apart.
 */
export const drawId = (state: State, { now, random, entropy = random, self }: Env): string =>
  drawWriter(entropy, hashText(`${self} ${now} ${tableOf(state).digest.sum}`))

/**
 * The dot of the next write. If a client has named that as replaced already, the write would be lost, so the process
 * becomes another writer.
 */
export const takeDot = (state: State, replaced: ReadonlyArray<Dot>, env: Env): Dot => {
  const { nextDot } = state
  const isFree =
    nextDot !== undefined &&
    tableOf(state).dots.find(nextDot) === undefined &&
    !replaced.some((dot) => compareDots(dot, nextDot) === 0)
  return isFree ? nextDot : { writer: drawId(state, env), seq: 0 }
}

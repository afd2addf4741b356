/**
 * Measures how far the final reads of a run are from being right. While that falls, the nodes are making progress.
 */
import { sumAll } from "effect/Number"
import type { CounterJudgement } from "./counter/Counter.ts"
import type { SetJudgement } from "./set/SetFull.ts"
import type { Judgement } from "./Verdict.ts"

const isOfSet = (judgement: Judgement): judgement is SetJudgement => "set" in judgement
const isOfCounter = (judgement: Judgement): judgement is CounterJudgement => "counter" in judgement

/** The lag of a node whose final read failed. It is larger than the lag of any node that answered. */
const unreadLag = 1e9

/** How far the reads are from a possible sum, and from the highest of them. */
const counterLag = ({ counter: { last_reads, possible } }: CounterJudgement, nodeCount: number): number => {
  const highest = Math.max(...last_reads.map(({ value }) => value))
  const distanceOf = (value: number) =>
    possible.intervals.reduce(
      (least, [first, last]) => Math.min(least, Math.max(first - value, value - last, 0)),
      Infinity
    )
  const unread = nodeCount - new Set(last_reads.map(({ node }) => node)).size
  // The differences between nodes get a low weight, because they may grow while one node catches up before the others.
  const weight = 1 / (last_reads.length + 1)
  return unread * unreadLag + sumAll(last_reads.map(({ value }) => distanceOf(value) + weight * (highest - value)))
}

/** The lag of the final reads, as a score without a unit; undefined if the checker accepts the final reads. */
export const lagOf = (judgement: Judgement, nodeCount: number): number | undefined => {
  if (judgement.valid !== false && judgement.complete) return undefined
  if (isOfSet(judgement)) return sumAll(judgement.set.incomplete.map(({ nodes }) => nodes.length))
  if (isOfCounter(judgement)) return counterLag(judgement, nodeCount)
  // A checker reports only the first findings of each kind, but counts them all.
  const counts = new Map(judgement.findings?.flatMap(({ count, fails, kind }) => (fails ? [[kind, count]] : [])))
  return judgement.problems.length + sumAll([...counts.values()])
}

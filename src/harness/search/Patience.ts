/**
 * Tells a node that is late from one that is wrong.
 *
 * A run with a `convergence_timeout` repeats its final reads, and they may become right for two reasons: the nodes had a
 * backlog, or the reads themselves cured a stale copy. Only the first is innocent. So such a run is made again, with a quiet
 * period that is ample for the backlog, and with a single round of reads.
 */
import * as Effect from "effect/Effect"
import * as Struct from "effect/Struct"
import { type Script, toScenario } from "./Script.ts"
import type { Outcome, Trial } from "./Trial.ts"

/** The final polls of kafka cannot be repeated, so only a longer run shows whether their messages were late. */
const unseenCount = ({ failure }: Outcome): number | undefined =>
  failure?.kind === "unseen" ? failure.count : undefined

/** Gives a script a longer quiet period, in which its nodes may send more messages. */
export const withQuiet = (script: Script, quietMs: number): Script => {
  const { max_messages, quiet, time_limit } = toScenario(script)
  const growth = (time_limit + quietMs) / (time_limit + quiet)
  return {
    ...script,
    quiet: Math.ceil(quietMs),
    ...(max_messages !== undefined && { max_messages: Math.min(1e9, Math.ceil(max_messages * growth)) })
  }
}

/** Completes the outcome of a script: makes the run again if it was late. */
export const settle = Effect.fnUntraced(function* <E, R>(trial: Trial<E, R>, script: Script, first: Outcome) {
  const { convergence_timeout: timeoutMs, quiet } = toScenario(script)
  const isLate = first.failure === undefined ? first.lateMs !== undefined : unseenCount(first) !== undefined
  if (timeoutMs === undefined || !isLate) return first
  let before = first
  for (let quietMs = 2 * (quiet + (first.lateMs ?? 0)) + timeoutMs; ; quietMs *= 2) {
    const outcome = yield* trial(withQuiet(Struct.omit(script, ["convergence_timeout"]), quietMs))
    if ((unseenCount(outcome) ?? Infinity) >= (unseenCount(before) ?? 0)) return outcome
    before = outcome
  }
})

/** Runs a script, and then {@link settle}s its outcome. */
export const attempt = <E, R>(trial: Trial<E, R>, script: Script): Effect.Effect<Outcome, E, R> =>
  Effect.flatMap(trial(script), (outcome) => settle(trial, script, outcome))

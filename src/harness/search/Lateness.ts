/**
 * Distinguishes nodes that converge slowly from nodes that are wrong.
 *
 * A run with a `convergence_timeout` repeats its final reads. Wrong reads may become right for two reasons. The nodes
 * may have been working off a backlog, which is fine. Or the first read may have refreshed a stale copy, which is a
 * bug. To tell which, the run is replayed with a longer quiet period and only one round of reads. In that replay,
 * seq-kv returns stale values whenever it may.
 *
 * A replay that passes rules out the failure. A replay that fails is treated like any other failed run, so its failure
 * may still need a confirmation.
 */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Struct from "effect/Struct"
import { withoutProbes, withQuiet } from "./Edits.ts"
import { type Script, toScenario } from "./Script.ts"
import { type Monitor, type Outcome, realTimeReplays, type Trial } from "./Trial.ts"

/**
 * Replays a run whose nodes may only have been slow. `first` is the outcome of that run. Returns the outcome of a
 * replay that fails, or a passing outcome if the replays rule out the failure. If they decide nothing, returns `first`,
 * whose failure stays unconfirmed.
 */
export const settle = Effect.fnUntraced(function* <E, R>(
  trial: Trial<E, R>,
  script: Script,
  first: Outcome,
  { isRealTime = false } = {}
) {
  const { failure, lateness } = first
  if (failure === undefined || lateness === undefined) return first
  const { convergence_timeout: timeoutMs = 0, quiet } = toScenario(script)
  const strict: Script = {
    ...Struct.omit(failure.category === "liveness" ? script : withoutProbes(script), ["convergence_timeout"]),
    ...(failure.usesSeqKv && { stale_reads: true })
  }
  const replayUntilFailure = (quietMs: number) =>
    Stream.range(1, isRealTime ? realTimeReplays : 1).pipe(
      Stream.mapEffect(() => trial(withQuiet(strict, quietMs)), { concurrency: "unbounded", unordered: true }),
      Stream.takeUntil((outcome) => outcome.failure !== undefined),
      Stream.runCollect
    )
  const hasCaughtUp = lateness._tag === "CaughtUp"
  const leastCounts = new Map([[failure.kind, failure.count]])
  for (let quietMs = 2 * (quiet + (hasCaughtUp ? lateness.afterMs : 0)) + timeoutMs; ; quietMs *= 2) {
    const outcomes = yield* replayUntilFailure(quietMs)
    const last = outcomes.at(-1) ?? first
    if (last.failure === undefined) {
      if (outcomes.some(({ isInconclusive }) => isInconclusive)) return first
      // In real time, the replay may have passed only because the failure is a rare race. So unless the nodes were seen
      // to catch up, check that the script with the original quiet period fails again.
      const control = isRealTime && !hasCaughtUp ? yield* trial(script) : first
      if (control.failure === undefined) return first
      return control.lateness === undefined ? control : { ...last, lateness, overload: first.overload ?? last.overload }
    }
    // Without repeated reads, only longer and longer runs show whether the nodes make progress.
    const { category, count, kind } = last.failure
    if (hasCaughtUp || category !== "convergence" || count >= (leastCounts.get(kind) ?? Infinity)) return last
    leastCounts.set(kind, count)
  }
})

/** Runs a script, and {@link settle}s its outcome. */
export const runAndSettle = <E, R>(trial: Trial<E, R>, script: Script, monitor: Monitor, { isRealTime = false } = {}) =>
  Effect.flatMap(trial(script, monitor), (first) => {
    monitor(() => first)
    return settle(trial, script, first, { isRealTime })
  })

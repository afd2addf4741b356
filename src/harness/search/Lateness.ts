/**
 * Tells a node that is late from one that is wrong.
 *
 * A run with a `convergence_timeout` repeats its final reads, and they may become right for two reasons: the nodes had
 * a backlog, or the reads themselves cured a stale copy. Only the first is innocent. So such a run is made again, with
 * a quiet period that is ample for the backlog, a single round of reads, and a seq-kv that is never fresh by chance.
 *
 * This can clear a failure, but never confirms one: a replay that fails counts as any other run does, with its own
 * doubts.
 */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Struct from "effect/Struct"
import { withQuiet } from "./Edits.ts"
import { type Script, toScenario } from "./Script.ts"
import { type Monitor, type Outcome, realTimeReplays, type Trial } from "./Trial.ts"

/**
 * Replays a run that may have been late. Returns a replay that fails, a pass that clears the run, or else `first` in
 * doubt.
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
    ...Struct.omit(script, [
      "convergence_timeout",
      ...(failure.category === "liveness" ? [] : ["liveness_timeout" as const])
    ]),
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
      // A rare race passes with any quiet period. Unless the nodes were seen to catch up, the short one must fail
      // again.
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

/**
 * Tells a node that is late from one that is wrong.
 *
 * A run with a `convergence_timeout` repeats its final reads, and they may become right for two reasons: the nodes had a
 * backlog, or the reads themselves cured a stale copy. Only the first is innocent. So such a run is made again, with a quiet
 * period that is ample for the backlog, a single round of reads, and a seq-kv that is never fresh by chance.
 * Load explains no second failure, because the backlog was measured under the same load.
 */
import * as Effect from "effect/Effect"
import * as Struct from "effect/Struct"
import { withQuiet } from "./Edits.ts"
import { type Script, toScenario } from "./Script.ts"
import { doubt, type Trial, type Watch } from "./Trial.ts"

/** Runs a script, and again if it was late. Until that has ended, its failure is in doubt. */
export const attempt = Effect.fnUntraced(function* <E, R>(trial: Trial<E, R>, script: Script, watch: Watch) {
  const first = yield* trial(script, watch)
  const { convergence_timeout: timeoutMs = 0, quiet } = toScenario(script)
  const { failure, lateMs } = first
  if (failure === undefined || lateMs === undefined) return first
  watch(() => doubt(first))
  const strict = { ...Struct.omit(script, ["convergence_timeout"]), ...(failure.usesSeqKv && { stale_reads: true }) }
  let { count } = failure
  for (let quietMs = 2 * (quiet + lateMs) + timeoutMs; ; quietMs *= 2) {
    const outcome = yield* trial(withQuiet(strict, quietMs))
    const again = outcome.failure
    if (again?.category !== "convergence") return { ...outcome, lateMs }
    // The final polls of kafka cannot be repeated, so only longer and longer runs show whether the nodes make progress.
    if (again.count >= count) return { ...outcome, failure: { ...again, isDoubtful: false } }
    count = again.count
  }
})

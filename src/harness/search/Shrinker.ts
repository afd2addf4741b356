/**
 * Shrinks a failing run to a small one that fails for the same reason. The result is a local minimum at best.
 */
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Hash from "effect/Hash"
import * as Result from "effect/Result"
import type { WireBody } from "../../node/protocol/Message.ts"
import * as Requests from "../drivers/Requests.ts"
import type { Operation } from "../history/History.ts"
import type { Workload } from "../workload/Workload.ts"
import { restoreSettings } from "./Edits.ts"
import type { Budget } from "./Exploration.ts"
import * as Passes from "./Passes.ts"
import { format, type Script } from "./Script.ts"
import type { Settings } from "./Swarm.ts"
import { dependsOnSize, type Failure, type Trial } from "./Trial.ts"

/** Simpler requests to try in the place of one. */
export type Simplify = (request: WireBody) => ReadonlyArray<WireBody>

/** The simplifications of a workload, on bodies as they are sent. */
export const simplifierOf =
  <Op extends Operation>(workload: Workload<Op>): Simplify =>
  (body) =>
    Result.match(Requests.decode(workload, body), {
      onFailure: () => [],
      onSuccess: (request) => (workload.simplify?.(request) ?? []).flatMap((one) => workload.ask?.(one).body ?? [])
    })

/** The state of a shrink. */
export interface State {
  readonly smallest: Failure
  readonly runs: number
}

/**
 * Why shrinking ended: no pass made the run smaller, the budget was spent, the user interrupted it, the nodes are not deterministic,
 * a node hangs or does not start, or correct nodes might fail a run with fewer requests in the same way.
 */
export type Ending = "done" | "budget" | "interrupted" | "not-deterministic" | "cannot-run" | "depends-on-size"

/** The result of a shrink. */
export interface Shrunk extends State {
  readonly ending: Ending
}

/** The default limit on the runs of a shrink. */
export const defaultRuns = 1000

const { fewRequests, repeat, sequence } = Passes

const allPasses = (simplify: Simplify, fixed: Settings): Passes.Pass => {
  // A fixed number of clients has no room for the requests of a removed node.
  const keepsNodes = fixed.node_count !== undefined || fixed.concurrency !== undefined
  const remove = sequence(Passes.removeFaults, Passes.removeRequests, ...(keepsNodes ? [] : [Passes.removeNodes]))
  // Removing a pinned delay reorders messages, which a constant latency never does.
  const pinTiming = fixed.latency === undefined && fixed.latency_dist !== "constant" ? Passes.pinTiming : sequence()
  const reseed = Passes.withMoreSeeds(remove)
  return sequence(
    Passes.shortenWorkload,
    Passes.keepSuspects,
    Passes.simplifyTiming,
    pinTiming,
    repeat(
      sequence(
        repeat(sequence(remove, Passes.isolateMessages, Passes.simplifyRequests(simplify), Passes.simplifyTiming)),
        Passes.narrowFaults,
        pinTiming,
        function* (best) {
          return best.script.requests.length > fewRequests ? yield* reseed(best) : best
        }
      )
    ),
    Passes.removeSettings,
    Passes.closeGaps,
    remove,
    Passes.removeMessageLimit
  )
}

/** The same for scripts that differ only in the order of their settings. A script may have megabytes, and a collision only skips it. */
const cacheKey = (script: Script): number => Hash.string(format(script).split(/,?\n/).toSorted().join())

const needsDisks = ({ faults }: Script): boolean =>
  faults.some(({ fault: { _tag } }) => _tag === "Crash" || _tag === "Restore" || _tag === "Leave")

const sizeOf = ({ script: { fates, faults, nodes, requests } }: Failure): number =>
  requests.length + faults.length + fates.length + nodes.length

/** Shrinks a failure, one run at a time, so that the result depends on the failure and the budget alone. */
export const shrink = Effect.fnUntraced(function* <E, R>(options: {
  readonly failure: Failure
  readonly trial: Trial<E, R>
  readonly simplify: Simplify
  /** Settings that the nodes may depend on. All are kept, except for the load: `rate` and `time_limit`. */
  readonly fixed: Settings
  readonly budget: Budget
  readonly onProgress?: (state: State) => void
}) {
  const { budget, failure, fixed, onProgress, simplify, trial } = options
  const deadline = (yield* Clock.currentTimeMillis) + budget.timeMs
  let state: State = { smallest: failure, runs: 0 }
  const end = (ending: Ending, smallest: Failure): Shrunk => ({ runs: state.runs, smallest, ending })

  const attempt = Effect.fnUntraced(function* (script: Script) {
    const { failure: found } = yield* trial(script)
    const isSame = found?.kind === failure.kind && found.exception === failure.exception
    const accepted = isSame ? { ...found, script } : undefined
    const isSmallest = accepted !== undefined && sizeOf(accepted) <= sizeOf(state.smallest)
    state = { smallest: isSmallest ? accepted : state.smallest, runs: state.runs + 1 }
    onProgress?.(state)
    return accepted
  })
  const repeats = ({ digest, script }: Failure) => Effect.map(attempt(script), (again) => again?.digest === digest)
  /** Runs the result again, because nodes that are not deterministic may have failed by luck. */
  const confirm = Effect.fnUntraced(function* (ending: Ending, smallest: Failure) {
    return (yield* repeats(smallest)) ? end(ending, smallest) : end("not-deterministic", failure)
  })

  const isSizeDependent = dependsOnSize(failure.kind, failure.script.availability)
  const replayed = yield* attempt({
    // Without latency, say, nodes may send without end.
    max_messages: 20_000 + 10 * failure.messageCount,
    ...failure.script,
    ...(!isSizeDependent && { allow_inconclusive: true }),
    // Removing the last crash must not remove the disks.
    ...(needsDisks(failure.script) && { disks: failure.script.disks ?? true })
  })
  if (replayed === undefined) return end("not-deterministic", failure)
  // The additions to the script may explain a difference. Only another run of the same script tells.
  if (replayed.digest !== failure.digest && !(yield* repeats(replayed))) return end("not-deterministic", failure)

  // No candidate is tried twice. One that was accepted before is no progress, so the passes cannot cycle.
  const tried = new Set([cacheKey(replayed.script)])
  const steps = (isSizeDependent ? Passes.removeFaults : allPasses(simplify, fixed))(replayed)
  let step = steps.next()
  while (step.done !== true) {
    const candidate = restoreSettings(step.value, fixed)
    const key = cacheKey(candidate)
    const isSpent = state.runs >= budget.runs || (yield* Clock.currentTimeMillis) >= deadline
    if (isSpent) return yield* confirm("budget", state.smallest)
    step = steps.next(tried.has(key) ? undefined : yield* attempt(candidate))
    tried.add(key)
  }
  return yield* confirm(isSizeDependent ? "depends-on-size" : "done", step.value)
})

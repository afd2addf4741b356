/**
 * Shrinks a failing run to a small one that fails for the same reason. The result is a local minimum at best.
 */
import * as Effect from "effect/Effect"
import { identity } from "effect/Function"
import * as Result from "effect/Result"
import type { WireBody } from "../../node/protocol/Message.ts"
import * as Requests from "../drivers/Requests.ts"
import type { Operation } from "../history/History.ts"
import type { Workload } from "../workload/Workload.ts"
import { descend } from "./Descent.ts"
import { roundTimes, shortenWaits } from "./Edits.ts"
import { type Budget, within } from "./Exploration.ts"
import * as Passes from "./Passes.ts"
import type { Script } from "./Script.ts"
import type { Settings } from "./Swarm.ts"
import { dependsOnSize, type Failure, isSame, type Outcome } from "./Trial.ts"

/** Returns simpler variants of a request, which the shrinker tries in its place. */
export type Simplify = (request: WireBody) => ReadonlyArray<WireBody>

/** Adapts a workload's `simplify` to the raw request bodies that a script contains. */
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
 * Why shrinking ended: no pass made the run smaller, the budget was spent, the user interrupted it, the nodes are not
 * deterministic, a node does not start, or correct nodes might fail a run with fewer requests in the same way.
 */
export type Ending = "done" | "budget" | "interrupted" | "not-deterministic" | "cannot-run" | "depends-on-size"

/** The result of a shrink. */
export interface Shrunk extends State {
  readonly ending: Ending
  /** In real time: how often the result failed when it was run again. Absent if that is unknown. */
  readonly repeats?: { readonly failed: number; readonly of: number }
}

/** The default limit on the runs of a shrink. */
export const defaultRuns = 1000

const { ifManyRequests, sequence, untilUnchanged } = Passes

const allPasses = (simplify: Simplify, fixed: Settings, isRealTime: boolean): Passes.Pass => {
  // Moving the requests of a removed node to another node adds clients, which a fixed `concurrency` forbids.
  const keepsNodes = fixed.node_count !== undefined || fixed.concurrency !== undefined
  const remove = sequence(Passes.removeFaults, Passes.removeRequests, ...(keepsNodes ? [] : [Passes.removeNodes]))
  // Pinning turns the latency into a delay for each message. Removing some of those delays reorders messages, which the
  // nodes need not survive if the user has fixed a constant latency.
  const pinsTiming = fixed.latency === undefined && fixed.latency_dist !== "constant"
  const pinTiming = pinsTiming ? (isRealTime ? Passes.stretchTiming : Passes.pinTiming) : sequence()
  const reseed = ifManyRequests(Passes.withMoreSeeds(remove))
  const simplifyRequests = Passes.simplifyRequests(simplify)
  // In real time the budget suffices for only about a dozen accepted edits. So remove requests first, and skip the
  // cosmetic passes.
  if (isRealTime) {
    const removeManyRequests = untilUnchanged(
      sequence(ifManyRequests(Passes.removeRequests), ifManyRequests(simplifyRequests))
    )
    return sequence(
      ifManyRequests(Passes.guessStaleReads),
      untilUnchanged(
        sequence(Passes.guessRequests({ addsClients: fixed.concurrency === undefined, pinsTiming }), Passes.shortenLead)
      ),
      Passes.fixStaleReads,
      Passes.keepOneFault,
      ifManyRequests(Passes.shortenWorkload),
      pinTiming,
      untilUnchanged(sequence(removeManyRequests, remove, simplifyRequests, pinTiming, reseed)),
      Passes.simplifyTiming,
      Passes.closeAllGaps([500])
    )
  }
  return sequence(
    Passes.fixStaleReads,
    Passes.shortenWorkload,
    Passes.keepSuspects,
    Passes.simplifyTiming,
    pinTiming,
    untilUnchanged(
      sequence(
        untilUnchanged(sequence(remove, Passes.isolateMessages, simplifyRequests, Passes.simplifyTiming)),
        Passes.narrowFaults,
        pinTiming,
        reseed
      )
    ),
    Passes.removeSettings,
    Passes.closeGaps,
    remove,
    Passes.removeMessageLimit
  )
}

const needsDisks = ({ faults }: Script): boolean =>
  faults.some(({ fault: { _tag } }) => _tag === "Crash" || _tag === "Restore" || _tag === "Leave")

const restOf = ({ script: { fates, faults, nodes } }: Failure): number => faults.length + fates.length + nodes.length

/** The length of a script for its reader: the number of requests, plus the number of fates beyond the first few. */
const lengthOf = ({ script: { fates, requests } }: Failure): number =>
  requests.length + Math.max(0, fates.length - Passes.maxFates)

/** Sorts failures by length, and then by their number of faults, fates and nodes. On a tie, the latest comes first. */
const bySize = (failures: ReadonlyArray<Failure>): ReadonlyArray<Failure> =>
  failures.toReversed().toSorted((a, b) => lengthOf(a) - lengthOf(b) || restOf(a) - restOf(b))

/** In real time, an accepted candidate gets this many more runs, because its failure may have been luck. */
const confirmations = 3

/** How many runs measure how often a result repeats in real time. */
const maxConfirmingRuns = 10

/** The second smallest script is reported instead of the smallest if it fails more than this many times as often. */
const reliabilityFactor = 3

/** Options for a shrink. */
export interface Options<E, R> {
  readonly failure: Failure
  readonly trial: (script: Script) => Effect.Effect<Pick<Outcome, "failure">, E, R>
  readonly simplify: Simplify
  /** Settings that the nodes may depend on. All are kept, except for the load: `rate` and `time_limit`. */
  readonly fixed: Settings
  /** The budget for trying candidates. Confirming the result is extra, and in real time may take as long again. */
  readonly budget: Budget
  /** For runs in real time: how many are made at once. Default: runs are in virtual time, and are made one by one. */
  readonly realTimeJobs?: number | undefined
  readonly onProgress?: (state: State) => void
}

/** Shrinks a failure. In virtual time, the result depends on the failure and the budget alone. */
export const shrink = Effect.fnUntraced(function* <E, R>(options: Options<E, R>) {
  const { budget, failure, fixed, onProgress, realTimeJobs, simplify, trial } = options
  const isSizeDependent = dependsOnSize(failure)
  const isRealTime = realTimeJobs !== undefined
  const passes = isSizeDependent ? Passes.removeFaults : allPasses(simplify, fixed, isRealTime)
  const prepared: Script = {
    // An edit, such as removing the latency, may make the nodes send messages in an endless loop.
    max_messages: 20_000 + 10 * failure.messageCount,
    ...failure.script,
    ...(!isSizeDependent && { allow_inconclusive: true }),
    // Removing the last crash must not remove the disks.
    ...(needsDisks(failure.script) && { disks: failure.script.disks ?? true })
  }
  const accepted: Array<Failure> = []
  let runs = 0
  const smallest = (): Failure => bySize(accepted)[0] ?? failure
  // The kind of an anomaly often changes as a run shrinks, and real time allows too few runs to insist on one kind. So
  // there, any two safety violations count as the same failure, unless a process failed.
  const isAlike = (found: Failure): boolean =>
    isSame(found, failure) ||
    (isRealTime && [found, failure].every(({ category, cause }) => category === "safety" && !cause))
  const attemptAs = (edit: (script: Script) => Script) =>
    Effect.fnUntraced(function* (script: Script) {
      onProgress?.({ smallest: smallest(), runs })
      const { failure: found } = yield* trial(edit(script))
      runs++
      return found !== undefined && isAlike(found) ? { ...found, script } : undefined
    })
  const attempt = attemptAs(identity)
  const common = { accepted, fixed, passes, isSpent: () => runs >= budget.runs }
  const end = (result: Failure, isDone: boolean, repeats?: Shrunk["repeats"]): Shrunk => ({
    runs,
    ...(repeats && { repeats }),
    smallest: result,
    ending: isDone ? (isSizeDependent ? "depends-on-size" : "done") : "budget"
  })
  const unshrunk = (): Shrunk => ({ runs, smallest: failure, ending: "not-deterministic" })

  if (!isRealTime) {
    const repeats = ({ digest, script }: Failure) => Effect.map(attempt(script), (again) => again?.digest === digest)
    const start = yield* attempt(prepared)
    // The messages may differ from the original run's only because `prepared` has extra settings. To test determinism,
    // run `prepared` a second time.
    if (start === undefined || (start.digest !== failure.digest && !(yield* repeats(start)))) return unshrunk()
    accepted.push(start)
    const effort = { width: 1, confirmations: 0 }
    const done = yield* within(budget.timeMs, descend({ ...common, start, attempt, effort }))
    // Nodes that are not deterministic may have failed by luck.
    const result = done ?? smallest()
    return (yield* repeats(result)) ? end(result, done !== undefined) : unshrunk()
  }

  // Real time has its own jitter, so the simulated jitter is turned off.
  const start = { ...failure, script: { ...roundTimes(prepared), scatter: 0, timer_lateness: 0 } }
  accepted.push(start)
  const effort = { width: Math.max(1, realTimeJobs - confirmations), confirmations }
  const descent = descend({ ...common, start, attempt: attemptAs(shortenWaits), effort })
  // Nodes that fail before the first request or fault leave nothing to remove, and each run may have to wait for a
  // timeout of `init`.
  const isEmpty = [start.script.requests, start.script.faults].every(({ length }) => length === 0)
  const done = isEmpty ? start : yield* within(budget.timeMs, descent)
  const confirmingRuns = isEmpty ? 2 : maxConfirmingRuns
  const finalists = [...new Set([done ?? smallest(), ...bySize(accepted)])].slice(0, 2)
  const confirm = Effect.fnUntraced(function* ({ script }: Failure) {
    const answers: Array<Failure | undefined> = []
    const once = Effect.map(attempt(script), (answer) => answers.push(answer))
    yield* within(budget.timeMs, Effect.replicateEffect(once, confirmingRuns, { concurrency: confirmingRuns }))
    return { failures: answers.filter((one) => one !== undefined), finished: answers.length }
  })
  const [first = { failures: [], finished: 0 }, second] = yield* Effect.forEach(finalists, confirm, { concurrency: 2 })
  const { failures, finished } =
    second && second.failures.length > reliabilityFactor * first.failures.length ? second : first
  const [result] = failures
  if (result === undefined) return first.finished < confirmingRuns ? end(failure, false) : unshrunk()
  return end(result, done !== undefined, { failed: failures.length, of: finished })
})

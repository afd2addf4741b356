/**
 * The final requests of a run, after its quiet period.
 *
 * Maelstrom makes the final requests once, so it fails a node that is correct but slow. With a `convergence_timeout`,
 * the final reads are therefore repeated while they improve.
 */
import { lagOf } from "../checker/Lag.ts"
import type { History, Operation, Recovery } from "../history/History.ts"
import type { Session, Workload } from "../workload/Workload.ts"
import type { Time } from "../world/time/Time.ts"
import type { World } from "../world/World.ts"
import type { LateReplies } from "./LateReplies.ts"
import type { Scenario } from "./Scenario.ts"

/** The final requests of a run, and their repetitions. */
export interface FinalPhases<Op extends Operation> {
  /** Generates a client's next final request. The world calls it in place of the session's `last`. */
  readonly last: Session<Op>["last"]
  /** Makes the final requests, and then calls `done`. `hasGivenUp` says that repeating them has not made them right. */
  readonly run: (world: World<Op>, done: (hasGivenUp: boolean) => void) => void
  /** Whether the first round of final requests has completed. */
  readonly hasFinalReads: () => boolean
  /** Leaves only the last round of final reads marked as final, and adds how the cluster has recovered. */
  readonly amend: (history: History<Op>) => History<Op>
}

/** Options for the final phases. */
export interface Options<Op extends Operation> {
  readonly scenario: Pick<Scenario, "convergence_timeout" | "quiet">
  readonly workload: Workload<Op>
  readonly session: Session<Op>
  readonly time: Time
  readonly lateReplies: LateReplies
}

/** How many rounds of final reads fit into the convergence timeout. */
const roundsPerTimeout = 4

/** Makes the final phases of a run. */
export const make = <Op extends Operation>(options: Options<Op>): FinalPhases<Op> => {
  const { lateReplies, scenario, session, time, workload } = options
  const { convergence_timeout: convergenceMs, quiet } = scenario
  let record: Recovery | undefined
  let hasFinalReads = false
  /** The indexes of the clients that have made their final request in this round. */
  const finished = new Set<number>()
  /** The final read to repeat. Undefined for a stateful generator, whose final requests cannot be repeated. */
  const finalRead = workload.converse === undefined ? workload.final : undefined

  const amend = (history: History<Op>): History<Op> => {
    if (record === undefined) return history
    const isSuperseded = ({ final, invoked }: Op): boolean => final && invoked < history.lastRequestsAt
    const operations = history.operations.map((one) => (isSuperseded(one) ? { ...one, final: false } : one))
    return { ...history, operations, recovery: record }
  }

  /**
   * With a convergence timeout, waits until no timed-out request has been answered for `quiet` ms. Such late replies
   * show that a node is still working off a backlog.
   */
  const drain = (then: () => void): void => {
    const drainedAt = lateReplies.lastAt + quiet
    if (convergenceMs !== undefined && time.now < drainedAt) time.at(drainedAt, () => drain(then))
    else then()
  }

  const run: FinalPhases<Op>["run"] = (world, done) => {
    const base: Recovery = { since: time.now, lateMs: undefined, hanging: [] }
    if (convergenceMs !== undefined) record = base
    const converge = (least: { readonly lag: number; readonly at: number } | undefined): void => {
      const startedAt = time.now
      finished.clear()
      world.finish(() => {
        hasFinalReads = true
        if (convergenceMs === undefined || finalRead === undefined) return done(false)
        const history = amend(world.history())
        const judgement = workload.check(history)
        const lag = lagOf(judgement, history.nodes.length)
        if (lag === undefined) {
          if (least !== undefined) record = { ...base, lateMs: startedAt - base.since }
          return done(false)
        }
        // Stop at a safety violation. Waiting cannot undo it, and another round of reads could hide it.
        if (judgement.findings?.some(({ category, fails }) => fails && category === "safety") === true)
          return done(true)
        const best = least === undefined || lag < least.lag ? { lag, at: startedAt } : least
        if (time.now >= Math.max(best.at, lateReplies.lastAt) + convergenceMs) return done(true)
        time.at(startedAt + convergenceMs / roundsPerTimeout, () => converge(best))
      })
    }
    drain(() => converge(undefined))
  }

  return {
    run,
    hasFinalReads: () => hasFinalReads,
    amend,
    last: (turn) => {
      if (finalRead === undefined) return session.last(turn)
      if (finished.has(turn.place)) return undefined
      finished.add(turn.place)
      return finalRead
    }
  }
}

/**
 * The end of a run, after its quiet period.
 *
 * Maelstrom makes the final requests once. So it fails a node that is correct but slow, and may not notice a node that
 * hangs. A scenario may therefore ask for two more phases: with `convergence_timeout`, the final reads are repeated
 * while they improve; with `liveness_timeout`, {@link Probes} follow them.
 */
import type * as Random from "effect/Random"
import type { NodeId } from "../../node/protocol/Message.ts"
import type { RawBody } from "../../node/protocol/Wire.ts"
import { lagOf } from "../checker/Lag.ts"
import type { History, Operation, Recovery } from "../history/History.ts"
import { bodyOf } from "../history/Transmissions.ts"
import { isTimedOut } from "../history/OperationCause.ts"
import type { Session, Workload } from "../workload/Workload.ts"
import type { Tap } from "../world/network/Network.ts"
import type { Time } from "../world/time/Time.ts"
import type { World } from "../world/World.ts"
import * as Probes from "./Probes.ts"
import type { Scenario } from "./Scenario.ts"

/** The phases that end a run: the final requests, their repetitions, and the liveness probes. */
export interface FinalPhases<Op extends Operation> {
  /** The request generator and the message observer (`tap`) to pass to the world. They wrap those in the options. */
  readonly session: Session<Op>
  readonly tap: Tap | undefined
  /** Runs the last phases, and then calls `done`. */
  readonly run: (world: World<Op>, done: () => void) => void
  /**
   * Whether the first round of final requests has completed. Always false if the scenario asks for no further phase.
   */
  readonly hasFinalReads: () => boolean
  /** Whether an operation that is still open is a liveness probe. */
  readonly isProbe: (operation: Op) => boolean
  /** Takes the probes out of a history, and leaves only the last round of final reads marked as final. */
  readonly amend: (history: History<Op>) => History<Op>
}

/** Options for the final phases. */
export interface Options<Op extends Operation> extends Pick<FinalPhases<Op>, "session" | "tap"> {
  readonly scenario: Pick<Scenario, "convergence_timeout" | "liveness_timeout" | "quiet">
  readonly workload: Workload<Op>
  readonly time: Time
  /** The RNG that generates the requests of the liveness probes. */
  readonly random: Random.Random
}

/** How many rounds of final reads fit into the convergence timeout. */
const roundsPerTimeout = 4

/** Makes the final phases of a run. */
export const make = <Op extends Operation>(options: Options<Op>): FinalPhases<Op> => {
  const { random, scenario, session, tap, time, workload } = options
  const { convergence_timeout: convergenceMs, liveness_timeout: livenessMs, quiet } = scenario
  if (convergenceMs === undefined && livenessMs === undefined) {
    return {
      session,
      tap,
      run: (world, done) => world.finish(done),
      hasFinalReads: () => false,
      isProbe: () => false,
      amend: (history) => history
    }
  }
  let record: Recovery | undefined
  let hasFinalReads = false
  let probingSince: number | undefined
  const probed = new Set<Operation>()
  /** The clients whose request during the workload has timed out, and has had no reply since. */
  const abandoned = new Set<NodeId>()
  let lastLateReplyAt = -Infinity
  /** For each client whose probe has timed out, the reply that arrived after the timeout, if any. */
  const lateReplies = new Map<NodeId, RawBody | undefined>()
  /** The indexes of the clients that have made their final request in this round. */
  const finished = new Set<number>()
  /** The final read to repeat. Undefined for a stateful generator, whose final requests cannot be repeated. */
  const finalRead = workload.converse === undefined ? workload.final : undefined

  const amend = (history: History<Op>): History<Op> => ({
    ...history,
    operations: history.operations
      .filter((one) => !probed.has(one))
      .map((one) => (one.final && one.invoked < history.lastRequestsAt ? { ...one, final: false } : one)),
    ...(record && { recovery: record })
  })

  /**
   * With a convergence timeout, waits until no timed-out request has been answered for `quiet` ms. Such late replies
   * show that a node is still working off a backlog.
   */
  const drain = (then: () => void): void => {
    const drainedAt = lastLateReplyAt + quiet
    if (convergenceMs !== undefined && time.now < drainedAt) time.at(drainedAt, () => drain(then))
    else then()
  }

  const run: FinalPhases<Op>["run"] = (world, done) => {
    const base: Recovery = { since: time.now, lateMs: undefined, hanging: [] }
    record = base
    const probe = (): void => {
      if (livenessMs === undefined) return done()
      probingSince = time.now
      const history = amend(world.history())
      Probes.run(
        Probes.choose(workload, history, random),
        {
          workload,
          time,
          timeoutMs: livenessMs,
          lastLateReplyAt: () => lastLateReplyAt,
          lateReplyTo: (client) => lateReplies.get(client),
          ask: (node, asked) => world.ask(node, "probe", asked),
          onRound: (result) => {
            const isStuck = result.hanging.length > 0 && Probes.showsStuck(workload, history, result)
            record = { ...base, ...record, hanging: isStuck ? result.hanging : [] }
          }
        },
        done
      )
    }
    const converge = (least: { readonly lag: number; readonly at: number } | undefined): void => {
      const startedAt = time.now
      finished.clear()
      world.finish(() => {
        hasFinalReads = true
        if (convergenceMs === undefined || finalRead === undefined) return probe()
        const history = amend(world.history())
        const judgement = workload.check(history)
        const lag = lagOf(judgement, history.nodes.length)
        if (lag === undefined) {
          if (least !== undefined) record = { ...base, lateMs: startedAt - base.since }
          return probe()
        }
        // Stop at a safety violation. Waiting cannot undo it, and another round of reads could hide it.
        if (judgement.findings?.some(({ category, fails }) => fails && category === "safety") === true) return done()
        const best = least === undefined || lag < least.lag ? { lag, at: startedAt } : least
        if (time.now >= Math.max(best.at, lastLateReplyAt) + convergenceMs) return done()
        time.at(startedAt + convergenceMs / roundsPerTimeout, () => converge(best))
      })
    }
    drain(() => converge(undefined))
  }

  return {
    run,
    hasFinalReads: () => hasFinalReads,
    isProbe: ({ invoked }) => invoked >= (probingSince ?? Infinity),
    amend,
    session: {
      ...session,
      last: (turn) => {
        if (finalRead === undefined) return session.last(turn)
        if (finished.has(turn.place)) return undefined
        finished.add(turn.place)
        return finalRead
      },
      learn: (operation) => {
        if (probingSince !== undefined) {
          if (isTimedOut(operation)) lateReplies.set(operation.client, undefined)
          return void probed.add(operation)
        }
        if (isTimedOut(operation) && !operation.final) abandoned.add(operation.client)
        session.learn(operation)
      }
    },
    tap: {
      ...tap,
      onDeliver: (message, at) => {
        tap?.onDeliver?.(message, at)
        if (abandoned.delete(message.dest)) lastLateReplyAt = at
        const body = lateReplies.has(message.dest) ? bodyOf(message) : undefined
        if (body?.["in_reply_to"] !== undefined) lateReplies.set(message.dest, body)
      }
    }
  }
}

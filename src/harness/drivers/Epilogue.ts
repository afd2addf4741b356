/**
 * The epilogue of a run: what follows the point at which Maelstrom would end the run. It has up to three phases:
 * 1. The workload's `replicaReads`, such as the final reads of transactions.
 * 2. {@link Probes}, which check that every node still works. They may write, so they follow the reads.
 * 3. A wait for the replies to requests that have timed out, if the workload `answersAll` requests.
 *
 * The history is frozen before the first phase, so that the epilogue changes no figure and no verdict of Maelstrom's.
 */
import type * as Random from "effect/Random"
import type { NodeId } from "../../node/protocol/Message.ts"
import * as ExpectedErrors from "../checker/ExpectedErrors.ts"
import { survivors } from "../faults/Fault.ts"
import * as Histories from "../history/Epilogue.ts"
import type { History, Operation } from "../history/History.ts"
import { isTimedOut } from "../history/OperationCause.ts"
import * as Unanswered from "../history/Unanswered.ts"
import type { Workload } from "../workload/Workload.ts"
import * as Conclusion from "../world/clients/Conclusion.ts"
import type { Time } from "../world/time/Time.ts"
import type { World } from "../world/World.ts"
import type { LateReplies } from "./LateReplies.ts"
import * as Probes from "./Probes.ts"
import * as ReplicaReads from "./ReplicaReads.ts"
import type { Scenario } from "./Scenario.ts"

/** The least time without progress for which a run waits before it blames the nodes. */
export const minPatienceMs = 20_000

/**
 * How long a run waits for progress by default. A node whose retry backoff has doubled throughout the workload may wait
 * as long again before its next retry.
 */
export const defaultPatienceMs = ({ time_limit }: Pick<Scenario, "time_limit">): number =>
  Math.max(minPatienceMs, time_limit)

/** What an epilogue needs of its run. */
export interface Options<Op extends Operation> {
  readonly scenario: Pick<Scenario, "fates" | "faults" | "liveness_timeout" | "probes" | "time_limit">
  readonly workload: Workload<Op>
  readonly time: Time
  /** The RNG that generates the requests of the probes. */
  readonly random: Random.Random
  readonly lateReplies: LateReplies
}

/** The epilogue of one run. */
export interface Epilogue<Op extends Operation> {
  /** Runs the phases that the history calls for, and then calls `done`. It calls `done` at once if there are none. */
  readonly run: (world: World<Op>, history: History<Op>, done: () => void) => void
  /** Whether the history is frozen. Requests and faults of a script are then too late. */
  readonly hasBegun: () => boolean
  /** Turns the present history of the run into the frozen history, with what the epilogue has found so far. */
  readonly amend: (history: History<Op>) => History<Op>
}

/** A phase calls `next` when it has ended. */
type Phase = (next: () => void) => void

const runInOrder = ([first, ...rest]: ReadonlyArray<Phase>, done: () => void): void =>
  first === undefined ? done() : first(() => runInOrder(rest, done))

/** The nodes that remain, and whose output the tester still reads. */
const findHeard = ({ faults, nodes, silences = [] }: History): ReadonlyArray<NodeId> =>
  survivors(nodes, faults).filter((node) => silences.every((silence) => silence.node !== node))

/** Makes the epilogue of a run. */
export const make = <Op extends Operation>(options: Options<Op>): Epilogue<Op> => {
  const { lateReplies, random, scenario, time, workload } = options
  const { fates = [], liveness_timeout, probes: mayProbe = true } = scenario
  const patienceMs = liveness_timeout ?? defaultPatienceMs(scenario)
  const lastLateReplyAt = (): number => lateReplies.lastAt
  const isSlow = (): boolean => lateReplies.hasAnyToProbes()
  const onAttempt = (operation: Op): void => {
    if (isTimedOut(operation)) lateReplies.onProbeTimeout(operation)
  }
  let frozen: History<Op> | undefined
  let reads: ReadonlyArray<Op> = []
  let hanging: ReadonlyArray<Operation> = []
  let lateOutcomes: ReadonlyArray<Op> | undefined

  /**
   * A scripted fault that ends at this very moment is about to be healed. Only manual control can leave others open.
   */
  const isFaultActive = (world: World<Op>, { inputs }: History): boolean => {
    const nowMs = time.now - (inputs?.begunAt ?? 0)
    if (scenario.faults.length === 0) return world.hasActiveFault()
    return scenario.faults.some(({ from, to }) => from <= nowMs && nowMs < to)
  }

  const planReads = (world: World<Op>, history: History<Op>): ReadonlyArray<Phase> => {
    const chosen = workload.replicaReads?.(history.operations) ?? []
    const ask: ReplicaReads.Options<Op>["ask"] = (node, request, timeoutMs, done) => {
      const asked = workload.ask?.(request)
      if (asked === undefined) throw new Error(`the workload ${workload.name} has replicaReads, but no ask`)
      world.ask(node, "final", { ...asked, timeoutMs }, (operation) => {
        onAttempt(operation)
        done(operation)
      })
    }
    const phase: Phase = (next) =>
      ReplicaReads.run(
        chosen,
        { nodes: findHeard(history), time, ask, patienceMs, lastLateReplyAt, isSlow },
        (attempts) => {
          reads = attempts
          next()
        }
      )
    return chosen.length === 0 ? [] : [phase]
  }

  /** With a `liveness_timeout`, all remaining nodes get probes of every type, whatever the history shows. */
  const chooseProbes = (history: History<Op>): ReadonlyArray<Probes.Probe<Op>> => {
    const { faults, nodes, operations } = history
    if (liveness_timeout !== undefined) return Probes.choose(workload, operations, survivors(nodes, faults), random)
    const heard = findHeard(history)
    if (workload.neverBlocks !== true || !Probes.isAnyUnanswered(workload, operations, heard)) return []
    const usedTypes = new Set(operations.map(({ f }) => f))
    return Probes.choose(workload, operations, heard, random).filter(({ type }) => usedTypes.has(type))
  }

  const planProbes = (world: World<Op>, history: History<Op>): ReadonlyArray<Phase> => {
    const probes = mayProbe ? chooseProbes(history) : []
    const probing: Probes.Options<Op> = {
      workload,
      time,
      timeoutMs: patienceMs,
      lastLateReplyAt,
      isSlow,
      lateReplyTo: (client) => lateReplies.toProbe(client),
      ask: (node, asked) => world.ask(node, "probe", asked, onAttempt),
      onRound: (result) => {
        hanging = result.hanging.length > 0 && Probes.showsStuck(workload, history, result) ? result.hanging : []
      }
    }
    return probes.length === 0 ? [] : [(next) => Probes.run(probes, probing, next)]
  }

  const planWait = (history: History<Op>): ReadonlyArray<Phase> => {
    const nodes = findHeard(history)
    const since = time.now
    const phase: Phase = (next) => {
      const hasGivenUp = time.now >= Math.max(since, lateReplies.lastAt) + patienceMs
      if (hasGivenUp || !lateReplies.awaitsAny(nodes)) next()
      else time.after(Probes.roundMs, () => phase(next))
    }
    return mayProbe && lateReplies.awaitsAny(nodes) ? [phase] : []
  }

  /** The requests that timed out, as their late replies end them. Without a wait, a missing reply proves nothing. */
  const concludeLate = (operations: ReadonlyArray<Op>, { transmissions }: History): ReadonlyArray<Op> => {
    const timedOut = operations.filter(isTimedOut)
    if (timedOut.length === 0) return []
    const replies = Unanswered.findLateReplies(transmissions, timedOut)
    return timedOut.flatMap((operation) => {
      const reply = replies.get(operation)
      const asked = workload.ask?.(operation.request)
      if (reply === undefined || asked === undefined) return mayProbe ? [operation] : []
      return [Conclusion.conclude(asked, operation, reply)]
    })
  }

  const run: Epilogue<Op>["run"] = (world, history, done) => {
    const { failures = [], faults, operations } = history
    // If no request got an answer, the run fails anyway, and its user need not wait for more of the same.
    const hasAnswers = operations.some((one) => one.ending === "ok" || ExpectedErrors.isExpected(workload, one))
    const isPointless = failures.length > 0 || (!hasAnswers && liveness_timeout === undefined)
    if (isPointless || isFaultActive(world, history)) return done()
    const mustAnswerAll = workload.answersAll === true && faults.length === 0 && fates.length === 0
    const phases = [
      ...planReads(world, history),
      ...planProbes(world, history),
      ...(mustAnswerAll ? planWait(history) : [])
    ]
    if (phases.length > 0) {
      frozen = Histories.freeze(history)
      world.acceptAllReplies()
    }
    runInOrder(phases, () => {
      if (mustAnswerAll) lateOutcomes = concludeLate(operations, frozen === undefined ? history : world.history())
      done()
    })
  }

  return {
    run,
    hasBegun: () => frozen !== undefined,
    amend: (now) => {
      const late = lateOutcomes && { lateOutcomes }
      if (frozen === undefined) return { ...now, ...late }
      // A node's failure aborts the probes before they have shown whether any node is stuck.
      const stuck = (now.failures?.length ?? 0) > 0 ? [] : hanging
      const recovery = { since: frozen.lastRequestsAt, lateMs: undefined, ...frozen.recovery, hanging: stuck }
      return { ...Histories.append(frozen, now, reads), recovery, ...late }
    }
  }
}

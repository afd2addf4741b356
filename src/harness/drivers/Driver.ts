/**
 * The phases of every run: `init`, the workload under the nemesis, a quiet period, the final requests
 * ({@link FinalPhases}), and an {@link Epilogue} if the run needs one.
 *
 * The driver is independent of the kind of node (a {@link Backend} starts them) and of time (its caller advances the
 * clock, or waits).
 */
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import type * as Random from "effect/Random"
import * as SeqKv from "../../node/kv/SeqKv.ts"
import * as Services from "../../node/kv/Services.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import type * as Fault from "../faults/Fault.ts"
import type { History, Operation } from "../history/History.ts"
import { isTimedOut } from "../history/OperationCause.ts"
import { defaultId, type TimedFault } from "../history/Inputs.ts"
import type * as Workload from "../workload/Workload.ts"
import type { SlotRequest } from "../world/clients/Clients.ts"
import * as Nemesis from "../world/Nemesis.ts"
import { deriveRng } from "../world/Rng.ts"
import type { Unready } from "../world/nodes/Setup.ts"
import type { Time } from "../world/time/Time.ts"
import * as SlotPicker from "../world/clients/SlotPicker.ts"
import * as World from "../world/World.ts"
import * as MessageLimit from "./MessageLimit.ts"
import * as Epilogue from "./Epilogue.ts"
import { LateReplies } from "./LateReplies.ts"
import * as FinalPhases from "./FinalPhases.ts"
import * as Requests from "./Requests.ts"
import * as Scenarios from "./Scenario.ts"
import * as Snapshot from "./Snapshot.ts"
import * as Zones from "../history/Zones.ts"

/** A scenario whose nemesis may have any kind of fault, including `kill`, which only the `test` command offers. */
export interface Scenario extends Omit<Scenarios.Scenario, "nemesis"> {
  readonly nemesis: ReadonlyArray<Fault.Kind>
}

/** The options of a run that apply to every backend. */
export interface Options<Op extends Operation> extends Pick<
  World.Options<Op>,
  "nodes" | "clients" | "services" | "tap"
> {
  readonly scenario: Scenario
  readonly workload: Workload.Workload<Op>
  /**
   * What `topology` contains, if the workload sends it: the full topology or only the receiver's neighbours. Default:
   * "whole".
   */
  readonly topology?: "whole" | "own"
  /** How the client of the next request is chosen. */
  readonly clientScheduling: "round-robin" | "jepsen"
}

/** What the driver offers to a backend. */
export interface Control<T extends Time = Time> {
  readonly time: T
  /** Whether the workload has begun. */
  readonly hasBegun: () => boolean
  /** Ends the run early. */
  readonly abort: () => void
}

/** One kind of node: layers in this process, or executables. */
export interface Backend<E> extends Pick<World.Options<Operation>, "start" | "hasBroker" | "setMemoryLimit"> {
  /** Default: clocks cannot be set. */
  readonly setClock?: World.Options<Operation>["setClock"]
  /** The list to which the backend adds the defects of nodes. Default: no defects are recorded. */
  readonly defects?: History["defects"]
  /** What the backend adds to the history. */
  readonly diagnostics?: () => Pick<
    History,
    "crashes" | "crashTimes" | "descriptions" | "failures" | "isSimulated" | "logs" | "readiness" | "unended"
  >
  /**
   * Called with the nodes that failed setup, at the start or after a restart. The callback must abort the run: after a
   * failed setup at the start, the workload never begins, so the run would hang. Default: the run continues despite the
   * failure.
   */
  readonly onUnready?: (unready: ReadonlyArray<Unready>, history: History) => void
  /** Fails when the backend does. */
  readonly failure: Effect.Effect<never, E>
}

/**
 * The progress of a run.
 *
 * @category models
 * @since 0.1.0
 */
export interface Progress {
  /** The virtual time in ms since the start. */
  readonly at: number
  /** The number of messages delivered so far. */
  readonly messages: number
}

/** A run. Nothing happens in it before `init`. */
export interface Driver<Op extends Operation, E> extends Pick<World.World<Op>, "inflict" | "delivered" | "history"> {
  /**
   * Makes this request now, from a temporary client. The request's id is built from `node` and `atMs`, a time since the
   * start of the workload. `atMs` defaults to now.
   */
  readonly ask: (node: NodeId, asked: Workload.Asked<Op>, atMs?: number) => void
  /** Starts the nodes, and calls `onReady` when the workload can begin. */
  readonly init: (onReady: () => void) => void
  /** Begins the workload and the nemesis now, and schedules the final requests. */
  readonly begin: () => void
  /** When the workload began, in ms since the start; undefined before. */
  readonly begunAt: () => number | undefined
  /** Fails when the backend does. */
  readonly failure: Effect.Effect<never, E>
}

/**
 * The scenario's timeout if it differs from the default. Otherwise the timeout that Maelstrom uses for this workload.
 */
export const requestTimeoutMs = <Op extends Operation>({
  scenario,
  workload
}: Pick<Options<Op>, "scenario" | "workload">): number =>
  workload.timeout === undefined || scenario.request_timeout !== Scenarios.defaults.request_timeout
    ? scenario.request_timeout
    : workload.timeout(Zones.maxLatency(scenario))

/** Rigs the RNG of `seq-kv`, so that the service picks the stalest state allowed while `isActive` returns true. */
const withStaleReads = (service: Services.Startable, isActive: () => boolean): Services.Startable => {
  const rig = (random: Random.Random): Random.Random => ({
    nextDoubleUnsafe: () => (isActive() ? 1 - Number.EPSILON : random.nextDoubleUnsafe()),
    nextIntUnsafe: () => random.nextIntUnsafe()
  })
  return service.name === SeqKv.service.name ? { ...service, start: (random) => service.start(rig(random)) } : service
}

/** Makes a run on this clock. `onEnd` is called when its last phase has ended, or when the backend aborts. */
export const make = Effect.fnUntraced(function* <Op extends Operation, T extends Time, E, R>(
  options: Options<Op>,
  time: T,
  makeBackend: (control: Control<T>) => Effect.Effect<Backend<E>, never, R>,
  onEnd: () => void
) {
  const { clients, nodes, scenario, services = Services.all, topology = "whole", workload } = options
  const rng = (name: string) => deriveRng(scenario.seed, name)
  const size = { nodes: nodes.length, clients }
  let begunAt: number | undefined
  let isEnding = false
  const requests = yield* Requests.make(workload, scenario, nodes, clients)
  const limit = yield* MessageLimit.make({
    maxMessages: scenario.max_messages,
    nodes,
    services: services.map(({ name }) => name),
    time,
    tap: options.tap,
    abort: onEnd
  })
  const lateReplies = new LateReplies()
  const finalPhases = FinalPhases.make({ scenario, workload, time, session: requests.session, lateReplies })
  const epilogue = Epilogue.make({ scenario, workload, time, random: yield* rng("probes"), lateReplies })
  const learn = (operation: Op): void => {
    if (epilogue.hasBegun()) return
    if (isTimedOut(operation) && !operation.final) lateReplies.onTimeout(operation)
    requests.session.learn(operation)
  }

  // A reader that polls must eventually see fresh state. So staleness is forced only during the workload and the first
  // round of final reads. It is not forced in the quiet period, for the final polls of a stateful generator such as
  // `kafka`, or for liveness probes.
  const mayBeStale = (): boolean =>
    isEnding
      ? workload.converse === undefined && !finalPhases.hasFinalReads()
      : time.now < (begunAt ?? Infinity) + scenario.time_limit

  const backend = yield* makeBackend({ time, hasBegun: () => begunAt !== undefined, abort: onEnd })
  const { onUnready } = backend
  const world: World.World<Op> = yield* World.make({
    nodes,
    clients,
    settings: { ...scenario, request_timeout: requestTimeoutMs(options) },
    time,
    session: { ...requests.session, last: finalPhases.last, learn },
    topologyScope: workload.topology ? topology : "nothing",
    onUnready: onUnready === undefined ? undefined : (unready) => onUnready([unready], history()),
    takesLateAnswers: scenario.allow_late_replies === true || workload.takesLateAnswers === true,
    services: scenario.stale_reads === true ? services.map((one) => withStaleReads(one, mayBeStale)) : services,
    tap: {
      ...limit.tap,
      onDeliver: (message, at) => {
        limit.tap.onDeliver?.(message, at)
        lateReplies.onDeliver(message, at)
      }
    },
    start: backend.start,
    setClock: backend.setClock ?? constVoid,
    setMemoryLimit: backend.setMemoryLimit,
    hasBroker: backend.hasBroker,
    defects: backend.defects ?? []
  })
  const severity = { ...scenario, latency: Zones.maxLatency(scenario) }
  const nemeses = yield* Effect.forEach(new Set(scenario.nemesis), (kind) =>
    Effect.map(rng(`nemesis/${kind}`), (random) =>
      Nemesis.plan({ kind, random, severity, nodes, workloadMs: scenario.time_limit })
    )
  )
  const pickSlot =
    options.clientScheduling === "round-robin"
      ? SlotPicker.roundRobin(clients)
      : SlotPicker.jepsen(clients, workload.poolSize?.(size) ?? clients, yield* rng("turns"))
  const faults: Array<TimedFault> = []
  const inflict = (timed: TimedFault) => {
    faults.push(timed)
    return world.inflict(timed.fault)
  }
  const pending = (): ReadonlyArray<Op> => (epilogue.hasBegun() ? [] : world.pending())
  const history = (): History<Op> => {
    const now = limit.report({
      ...finalPhases.amend(world.history()),
      ...backend.diagnostics?.(),
      ...(scenario.forbid_sharing === true && { forbidsSharing: true }),
      ...(begunAt !== undefined && {
        inputs: { begunAt, clients, faults, requests: requests.recorded(world.issued, begunAt), fates: world.fates }
      })
    })
    const whole = epilogue.amend(now)
    if ((whole.failures ?? []).length === 0) return whole
    return { ...whole, pending: pending(), isAbortedEarly: workload.asksLast === false || !world.hasFinished() }
  }
  const watch = yield* Snapshot.Watcher
  watch(() => Snapshot.take(options, { ...history(), pending: pending() }, time.now, finalPhases.hasFinalReads()))

  /** Runs the workload, and then waits until no scripted request has been sent for the quiet period. */
  const work = (until: number, scripted: ReadonlyArray<SlotRequest<Op>>) => {
    let quietSince = until
    let unsent = scripted.length
    if (scenario.rate > 0) world.work(until, pickSlot)
    world.replay(scripted, () => {
      quietSince = Math.max(quietSince, time.now)
      if (--unsent === 0 && isOverdue) finishWhenQuiet()
    })
    let isOverdue = false
    const finishWhenQuiet = (): void =>
      time.at(quietSince + scenario.quiet, () => {
        isOverdue = unsent > 0
        if (isOverdue) return
        if (time.now < quietSince + scenario.quiet) return finishWhenQuiet()
        isEnding = true
        finalPhases.run(world, (hasGivenUp) => (hasGivenUp ? onEnd() : epilogue.run(world, history(), onEnd)))
      })
    finishWhenQuiet()
  }

  const driver: Driver<Op, E> = {
    init: (onReady) =>
      world.begin((unready) => {
        if (unready.length > 0 && onUnready !== undefined) onUnready(unready, history())
        else onReady()
      }),
    begin: () => {
      begunAt = time.now
      const until = begunAt + scenario.time_limit
      for (const planned of nemeses) Nemesis.schedule(planned, time, inflict)
      if (scenario.fates !== undefined) {
        world.scriptFates(scenario.fates)
        time.act(until, () => world.scriptFates([]))
      }
      work(until, requests.scripted(begunAt))
    },
    begunAt: () => begunAt,
    inflict: (fault) => (epilogue.hasBegun() ? constVoid : world.inflict(fault)),
    ask: (node, asked, atMs = time.now - (begunAt ?? 0)) => {
      if (!epilogue.hasBegun()) world.ask(node, defaultId(node, atMs), asked)
    },
    delivered: world.delivered,
    history,
    failure: backend.failure
  }
  return driver
})

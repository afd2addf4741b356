/**
 * The phases of every run: `init`, the workload under the nemesis, a quiet period, the final requests.
 *
 * The driver is independent of the kind of node (a {@link Backend} starts them) and of time (its caller advances the
 * clock, or waits).
 */
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import type * as Fault from "../faults/Fault.ts"
import type { History, Operation } from "../history/History.ts"
import * as Workload from "../workload/Workload.ts"
import * as Nemesis from "../world/Nemesis.ts"
import { deriveRng } from "../world/Rng.ts"
import type { Unready } from "../world/Setup.ts"
import type { Time } from "../world/Time.ts"
import * as SlotPicker from "../world/SlotPicker.ts"
import * as World from "../world/World.ts"
import * as Scenarios from "./Scenario.ts"

/** A scenario whose nemesis may have any kind of fault, also those that only `test` offers. */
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
export interface Backend<E> extends Pick<World.Options<Operation>, "start"> {
  /** Default: clocks cannot be set. */
  readonly setClock?: World.Options<Operation>["setClock"]
  /** The list to which the backend adds the defects of nodes. Default: it sees none. */
  readonly defects?: History["defects"]
  /** What the backend adds to the history. */
  readonly diagnostics?: () => Pick<History, "failures" | "logs" | "unended">
  /**
   * Called with the nodes that failed setup, at the start or after a restart. This must abort, because at the start the
   * workload then never begins. Default: the run continues.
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
export interface Driver<Op extends Operation, E> extends Pick<
  World.World<Op>,
  "inflict" | "ask" | "delivered" | "history"
> {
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
const requestTimeoutMs = <Op extends Operation>({ scenario, workload }: Options<Op>): number =>
  workload.timeout === undefined || scenario.request_timeout !== Scenarios.defaults.request_timeout
    ? scenario.request_timeout
    : workload.timeout(scenario.latency)

/** Makes a run on this clock. `onEnd` is called when the final requests have completed, or when the backend aborts. */
export const make = Effect.fnUntraced(function* <Op extends Operation, T extends Time, E, R>(
  options: Options<Op>,
  time: T,
  makeBackend: (control: Control<T>) => Effect.Effect<Backend<E>, never, R>,
  onEnd: () => void
) {
  const { clients, nodes, scenario, services, topology = "whole", workload } = options
  const rng = (name: string) => deriveRng(scenario.seed, name)
  const size = { nodes: nodes.length, clients }
  let begunAt: number | undefined

  const backend = yield* makeBackend({ time, hasBegun: () => begunAt !== undefined, abort: onEnd })
  const { onUnready } = backend
  const world: World.World<Op> = yield* World.make({
    nodes,
    clients,
    settings: { ...scenario, request_timeout: requestTimeoutMs(options) },
    time,
    session: Workload.begin(workload, { ...size, rate: scenario.rate, random: yield* rng("workload") }),
    topologyScope: workload.topology ? topology : "nothing",
    onUnready: onUnready === undefined ? undefined : (unready) => onUnready([unready], history()),
    takesLateAnswers: workload.takesLateAnswers ?? false,
    services,
    tap: options.tap,
    start: backend.start,
    setClock: backend.setClock ?? constVoid,
    defects: backend.defects ?? []
  })
  const nemeses = yield* Effect.forEach(new Set(scenario.nemesis), (kind) =>
    Effect.map(rng(`nemesis/${kind}`), (random) => ({ kind, random }))
  )
  const pickSlot =
    options.clientScheduling === "round-robin"
      ? SlotPicker.roundRobin(clients)
      : SlotPicker.jepsen(clients, workload.poolSize?.(size) ?? clients, yield* rng("turns"))
  const history = (): History<Op> => ({ ...world.history(), ...backend.diagnostics?.() })

  const driver: Driver<Op, E> = {
    init: (onReady) =>
      world.begin((unready) => {
        if (unready.length > 0 && onUnready !== undefined) onUnready(unready, history())
        else onReady()
      }),
    begin: () => {
      begunAt = time.now
      const until = begunAt + scenario.time_limit
      for (const { kind, random } of nemeses) {
        Nemesis.schedule({ kind, random, severity: scenario, nodes, time, until, inflict: world.inflict })
      }
      world.work(until, pickSlot)
      time.at(until + scenario.quiet, () => world.finish(onEnd))
    },
    begunAt: () => begunAt,
    inflict: world.inflict,
    ask: world.ask,
    delivered: world.delivered,
    history,
    failure: backend.failure
  }
  return driver
})

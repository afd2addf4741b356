/**
 * The phases of every run: `init`, the workload under the nemesis, a quiet period, the final requests.
 *
 * The driver does not know what the nodes are made of (a {@link Backend} starts them), nor how time passes (its caller advances
 * the time, or waits).
 */
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import type * as Fault from "../faults/Fault.ts"
import type { History, Operation } from "../history/History.ts"
import * as Workload from "../workload/Workload.ts"
import * as Nemesis from "../world/Nemesis.ts"
import type { Time } from "../world/Time.ts"
import * as Turns from "../world/Turns.ts"
import * as World from "../world/World.ts"
import * as Scenarios from "./Scenario.ts"

/** A scenario whose nemesis may have any kind of fault, also those that only `test` offers. */
export interface Scenario extends Omit<Scenarios.Scenario, "nemesis"> {
  readonly nemesis: ReadonlyArray<Fault.Kind>
}

/** What to run, whatever the nodes are made of. */
export interface Options<Op extends Operation> extends Pick<World.Options<Op>, "nodes" | "clients" | "services"> {
  readonly scenario: Scenario
  readonly workload: Workload.Workload<Op>
  /** What `topology` tells a node, if the workload sends it: all neighbourhoods or only its own. Default: "whole". */
  readonly topology?: "whole" | "own"
  /** Which client makes the next request: each in turn, or as Jepsen chooses. */
  readonly turns: "even" | "jepsen"
}

/** What a backend may use of its run. */
export interface Control<T extends Time = Time> {
  readonly time: T
  /** Whether clients have begun the workload. */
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
  /** Takes the nodes that are not ready for clients. The workload then never begins, so this must abort. Default: it begins anyway. */
  readonly onUnready?: (unready: ReadonlyArray<World.Unready>, history: History) => void
  /** Fails when the backend does. */
  readonly failure: Effect.Effect<never, E>
}

/**
 * How far a run is.
 *
 * @category models
 * @since 0.1.0
 */
export interface Progress {
  /** The virtual time in ms since the start. */
  readonly at: number
  /** How many messages were delivered so far. */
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

/** A scenario's timeout counts if it is not the default. Otherwise clients wait as long as the workload's do in Maelstrom. */
const requestTimeoutMs = <Op extends Operation>({ scenario, workload }: Options<Op>): number =>
  workload.timeout === undefined || scenario.request_timeout !== Scenarios.defaults.request_timeout
    ? scenario.request_timeout
    : workload.timeout(scenario.latency)

/** Makes a run in this time. `onEnd` is called when the final requests have ended, or when the backend aborts. */
export const make = Effect.fnUntraced(function* <Op extends Operation, T extends Time, E, R>(
  options: Options<Op>,
  time: T,
  makeBackend: (control: Control<T>) => Effect.Effect<Backend<E>, never, R>,
  onEnd: () => void
) {
  const { clients, nodes, scenario, services, topology = "whole", workload } = options
  const rng = (name: string) => Scenarios.chance(scenario.seed, name)
  const size = { nodes: nodes.length, clients }
  let begunAt: number | undefined

  const backend = yield* makeBackend({ time, hasBegun: () => begunAt !== undefined, abort: onEnd })
  const world = yield* World.make({
    nodes,
    clients,
    settings: { ...scenario, request_timeout: requestTimeoutMs(options) },
    time,
    session: Workload.begin(workload, { ...size, rate: scenario.rate, random: yield* rng("workload") }),
    suggests: workload.topology ? topology : "nothing",
    takesLateAnswers: workload.takesLateAnswers ?? false,
    services,
    start: backend.start,
    setClock: backend.setClock ?? constVoid,
    defects: backend.defects ?? []
  })
  const nemeses = yield* Effect.forEach(new Set(scenario.nemesis), (kind) =>
    Effect.map(rng(`nemesis/${kind}`), (random) => ({ kind, random }))
  )
  const turns =
    options.turns === "even"
      ? Turns.even(clients)
      : Turns.jepsen(clients, workload.poolSize?.(size) ?? clients, yield* rng("turns"))
  const history = (): History<Op> => ({ ...world.history(), ...backend.diagnostics?.() })

  const driver: Driver<Op, E> = {
    init: (onReady) =>
      world.begin((unready) => {
        if (unready.length > 0 && backend.onUnready !== undefined) backend.onUnready(unready, history())
        else onReady()
      }),
    begin: () => {
      begunAt = time.now
      const until = begunAt + scenario.time_limit
      for (const { kind, random } of nemeses) {
        Nemesis.schedule({ kind, random, strength: scenario, nodes, time, until, inflict: world.inflict })
      }
      world.work(until, turns)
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

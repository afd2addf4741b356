/**
 * A simulated run that goes on only when it is told to: from one moment to the next, with faults and requests by hand in between.
 *
 * Everything happens in virtual time. So a run takes only as long as it takes to handle its messages, and the same scenario
 * with the same acts at the same times always gives the same run.
 *
 * @module
 * @since 0.2.0
 */
import * as Clock from "effect/Clock"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import type * as Layer from "effect/Layer"
import * as References from "effect/References"
import * as Result from "effect/Result"
import * as Scheduler from "effect/Scheduler"
import * as Schema from "effect/Schema"
import { stackOf, textOf } from "../../../node/Defect.ts"
import * as Issue from "../../../protocol/Issue.ts"
import type { NodeId } from "../../../protocol/Message.ts"
import { names as serviceNames } from "../../../services/Services.ts"
import * as Workload from "../../workload/Workload.ts"
import { InvalidOptions } from "../../world/ClusterError.ts"
import * as Disks from "../../world/Disks.ts"
import type { Defect, Fault, History, Operation } from "../../history/History.ts"
import * as Invariants from "../../world/Invariants.ts"
import * as Nemesis from "../../world/Nemesis.ts"
import { NodeClock } from "../../world/NodeClock.ts"
import * as NodeNames from "../../world/NodeNames.ts"
import * as Programs from "../../world/Programs.ts"
import { VirtualTime } from "../../world/VirtualTime.ts"
import * as World from "../../world/World.ts"
import * as Validation from "../Validation.ts"
import * as RequestTimeout from "../RequestTimeout.ts"
import * as Scenario from "../Scenario.ts"

/**
 * What to run, with any workload.
 *
 * @category models
 * @since 0.2.0
 */
export interface Options<A, E, R, Op extends Operation> {
  readonly scenario: Scenario.Scenario
  /** The components and handlers of each node, the same layers as for `Node.run`. Built anew for every node. */
  readonly parts: Layer.Layer<A, E, R>
  /** The names of the nodes, as many as the scenario has nodes. They are n0, n1, … unless you give others. */
  readonly nodes?: ReadonlyArray<NodeId>
  /**
   * What the message `topology` tells each node: who neighbours whom, as in Maelstrom, or only its own neighbours. In a cluster of
   * thousands the whole takes gigabytes. Left out: the whole.
   */
  readonly topology?: "whole" | "own"
  readonly workload: Workload.Workload<Op>
  /**
   * Whether nodes have disks: what they know after a crash is what has reached those by then. Left out: they do if the scenario lets them
   * crash. Without disks, they know after a crash whatever they knew before.
   */
  readonly disks?: boolean
}

/**
 * A run. All times are in ms since clients began.
 *
 * @category models
 * @since 0.2.0
 */
export interface Run<Op extends Operation, E> {
  readonly nodes: ReadonlyArray<NodeId>
  /** The time. */
  readonly now: Effect.Effect<number>
  /** Whether the last requests have ended. Then nothing happens any more. */
  readonly isOver: Effect.Effect<boolean>
  /** Lets time pass until then: all events before that time happen, and none at it. */
  readonly advance: (to: number) => Effect.Effect<void, E>
  /** Begins a fault now. It lasts until it is ended. */
  readonly inflict: (fault: Fault) => Effect.Effect<{ readonly end: Effect.Effect<void> }, InvalidOptions>
  /** A further client asks a node something now. The history has it once it has ended. */
  readonly ask: (node: NodeId, request: Op["request"]) => Effect.Effect<void, InvalidOptions>
  /** What has happened so far. */
  readonly history: Effect.Effect<History<Op>>
  /** Lets time pass until the last requests have ended, and returns what has happened. */
  readonly finish: Effect.Effect<History<Op>, E>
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

// After so many events, other fibers of the process get their turn.
const eventsPerSlice = 1000

/** Fails if the run is impossible. Returns the names of the nodes. */
const validate = Effect.fnUntraced(function* (scenario: Scenario.Scenario, names?: ReadonlyArray<NodeId>) {
  yield* Effect.mapError(
    Schema.decodeEffect(Scenario.Scenario)(scenario),
    ({ issue }) => new InvalidOptions({ message: `scenario: ${Issue.format(issue)}` })
  )
  const nodes = names ?? Scenario.nodeIds(scenario.node_count)
  yield* NodeNames.validate(nodes, serviceNames)
  if (nodes.length !== scenario.node_count) {
    const message = `nodes: there are ${nodes.length} names, but node_count of the scenario is ${scenario.node_count}; make them equal`
    return yield* new InvalidOptions({ message })
  }
  yield* Validation.validate(scenario, nodes)
  return nodes
})

const tell = (thrown: unknown) => ({ text: textOf(thrown), stack: stackOf(thrown) })

/** Notes what nodes throw, and the invariants that their steps break. */
const watch = (nodes: ReadonlyArray<NodeId>, time: VirtualTime, defects: Array<Defect>): Programs.Observe => {
  const known = new Set([...nodes, ...serviceNames])
  return (node, hasHeardFrom) => {
    const mayWriteTo = (name: NodeId) => known.has(name) || hasHeardFrom(name)
    const note = (defect: Omit<Defect, "node" | "at">) => defects.push({ node, at: time.now, ...defect })
    return (before, turn, after, resolved) => {
      for (const action of turn.actions) {
        if (action._tag === "Defect") note({ where: action.what, from: action.from, ...tell(action.thrown) })
      }
      const checked = Result.try(() => Invariants.violations(before, turn, after, resolved, mayWriteTo))
      if (Result.isFailure(checked)) note({ where: "violations", from: undefined, ...tell(checked.failure) })
      else
        for (const text of checked.success) note({ where: "an invariant is broken", from: undefined, text, stack: [] })
    }
  }
}

/** Whether a scenario lets nodes crash. */
const crashes = ({ faults, nemesis }: Scenario.Scenario): boolean =>
  nemesis.includes("crash") || faults.some(({ fault }) => fault._tag === "Crash")

/** A world in virtual time. */
const build = Effect.fnUntraced(function* <A, E, R, Op extends Operation>(
  { parts, scenario, topology = "whole", workload, disks = crashes(scenario) }: Options<A, E, R, Op>,
  nodes: ReadonlyArray<NodeId>,
  time: VirtualTime
) {
  const { seed } = scenario
  const defects: Array<Defect> = []
  const clocks = new Map<NodeId, NodeClock>()
  for (const [place, node] of nodes.entries()) {
    clocks.set(node, new NodeClock(time, yield* Scenario.chance(seed, `clock/${place}`), scenario))
  }
  const failed = (node: NodeId, { message }: Error) =>
    defects.push({ node, at: time.now, where: "journal", from: undefined, text: message, stack: [] })
  const programs = yield* Programs.make({
    nodes,
    parts,
    seed,
    time,
    observe: watch(nodes, time, defects),
    clock: (node, gate) => clocks.get(node)?.service(gate),
    disks: disks ? yield* Disks.make({ nodes, seed, time, syncTime: scenario.sync_time ?? 0, failed }) : undefined
  })
  const world = yield* World.make({
    nodes,
    clients: nodes.length,
    settings: RequestTimeout.settle(scenario, workload),
    time,
    session: Workload.begin(workload, {
      nodes: nodes.length,
      clients: nodes.length,
      rate: scenario.rate,
      random: yield* Scenario.chance(seed, "workload")
    }),
    suggests: workload.topology ? topology : "nothing",
    takesLateAnswers: workload.takesLateAnswers ?? false,
    start: programs.start,
    setClock: (node, error) => clocks.get(node)?.set(error),
    defects
  })
  return { world, failure: programs.failure }
})

/**
 * Begins a run: starts the nodes, and lets time pass until all are ready for clients. The run ends with the scope. `progress` is
 * called again and again with how far the run is; it cannot change the run, because it happens outside of virtual time.
 *
 * @category running
 * @since 0.2.0
 */
export const start = Effect.fnUntraced(function* <A, E, R, Op extends Operation>(
  options: Options<A, E, R, Op>,
  progress: (progress: Progress) => Effect.Effect<void> = () => Effect.void
) {
  const { scenario, workload } = options
  const nodes = yield* validate(scenario, options.nodes)
  const time = new VirtualTime()
  const built = yield* Deferred.make<World.World<Op>>()
  // Fibers of the run do nothing by themselves, so an interrupted one ends only when virtual time lets it.
  const fiber = yield* build(options, nodes, time).pipe(
    Effect.flatMap(({ failure, world }) => Effect.andThen(Deferred.succeed(built, world), failure)),
    Effect.scoped,
    Effect.provideService(Clock.Clock, time.clock()),
    Effect.provideService(Scheduler.Scheduler, time.scheduler),
    Effect.provideService(References.MinimumLogLevel, "None"),
    Effect.forkDetach({ startImmediately: true })
  )
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      fiber.interruptUnsafe()
      time.settle()
    })
  )
  time.settle()
  const world = yield* Effect.raceFirst(Deferred.await(built), Fiber.join(fiber))

  /** Lets time pass until then, or until something has happened. Fails if a node fails. */
  const pass = Effect.fnUntraced(function* (to: number, hasHappened: () => boolean) {
    const isDone = () => hasHappened() || fiber.pollUnsafe() !== undefined
    while (!isDone() && time.advance(to, eventsPerSlice, isDone)) {
      yield* progress({ at: time.now, messages: world.delivered() })
      yield* Effect.yieldNow
    }
    if (fiber.pollUnsafe() !== undefined) return yield* Fiber.join(fiber)
  })

  let begun: number | undefined
  let isOver = false
  world.begin(() => (begun = time.now))
  yield* pass(Infinity, () => begun !== undefined)
  const begin = begun ?? time.now
  const until = begin + scenario.time_limit
  for (const kind of new Set(scenario.nemesis)) {
    const random = yield* Scenario.chance(scenario.seed, `nemesis/${kind}`)
    Nemesis.schedule({ kind, random, strength: scenario, nodes, time, until, inflict: world.inflict })
  }
  world.work(until)
  time.at(until + scenario.quiet, () => world.finish(() => (isOver = true)))

  const over = () => isOver
  /** Does something now, after all that was done before at the same moment has had its effect. */
  const act = <Done>(perform: () => Done): Effect.Effect<Done> =>
    Effect.sync(() => {
      time.advance(time.now, Infinity, over)
      return perform()
    })
  const run: Run<Op, Effect.Error<ReturnType<typeof pass>>> = {
    nodes,
    now: Effect.sync(() => time.now - begin),
    isOver: Effect.sync(over),
    advance: (to) => pass(begin + to, over),
    inflict: Effect.fnUntraced(function* (fault) {
      yield* Validation.validateFault(fault, nodes)
      // In a scenario with the same crash they would have disks, and remember something else.
      if (fault._tag === "Crash" && options.disks === undefined && !crashes(scenario)) {
        const message = "Crash: the nodes have no disks, because the scenario lets none crash; start with disks: true"
        return yield* new InvalidOptions({ message })
      }
      return { end: act(yield* act(() => world.inflict(fault))) }
    }),
    ask: Effect.fnUntraced(function* (node, request) {
      const asked = yield* Validation.asked(workload, nodes, { node, request })
      yield* act(() => world.ask(node, asked))
    }),
    history: Effect.sync(world.history),
    finish: Effect.andThen(pass(Infinity, over), Effect.sync(world.history))
  }
  return run
})

/**
 * A trial: executables under a scenario, as processes in real time, from the first `init` to the last requests.
 *
 * The network, the clients, the faults and the rules are those of a simulation. Chance is seeded as there. But processes take
 * their own time, so two trials with one seed are alike, not the same.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Schedule from "effect/Schedule"
import type { NodeId } from "../../../protocol/Message.ts"
import { print } from "../../../protocol/JsonText.ts"
import * as Services from "../../../services/Services.ts"
import type { Progress } from "../simulation/Run.ts"
import * as RequestTimeout from "../RequestTimeout.ts"
import * as Scenarios from "../Scenario.ts"
import * as Workload from "../../workload/Workload.ts"
import type * as Fault from "../../faults/Fault.ts"
import type { Failure, History, Operation } from "../../history/History.ts"
import * as Nemesis from "../../world/Nemesis.ts"
import * as Turns from "../../world/Turns.ts"
import * as Unanswered from "../../history/Unanswered.ts"
import * as World from "../../world/World.ts"
import * as Executables from "./Executables.ts"
import { RealTime, type Timers } from "./RealTime.ts"
import * as LogTail from "./LogTail.ts"

/** What determines a trial, apart from the processes. */
export interface Scenario extends Omit<Scenarios.Scenario, "nemesis"> {
  readonly nemesis: ReadonlyArray<Fault.Kind>
}

/** What is tried. */
export interface Options<Op extends Operation> extends Pick<
  Executables.Options,
  "file" | "args" | "folder" | "log" | "memory"
> {
  readonly scenario: Scenario
  readonly nodes: ReadonlyArray<NodeId>
  /** How many clients ask at the same time. */
  readonly clients: number
  readonly workload: Workload.Workload<Op>
  /** Is called again and again with how far the trial is. */
  readonly progress?: (progress: Progress) => Effect.Effect<void>
}

/** How often progress is told, in ms. */
const betweenReports = 100

/** How long after the first failure others are waited for, in ms. Mostly, what is wrong with one node is wrong with all. */
const together = 300

/** Many languages keep back what is printed to a pipe. That is the first thing that people stumble over. */
const advice = "a node has to end each message with a line feed, and to flush it"

/** What nodes have done instead of getting ready, in words that follow their names. What is wrong with one is mostly wrong with all. */
const whyUnready = (
  { node, reply, request }: World.Unready,
  place: number,
  history: Pick<History, "transmissions" | "unended">
): string => {
  if (reply !== undefined) return `answered ${request} with ${print(reply)}`
  if (place > 0) return `did not answer ${request}`
  const asked = history.transmissions.findLast(({ dest, type }) => dest === node && type === request)
  const instead = asked === undefined ? undefined : Unanswered.instead(history, asked)
  const hasSpoken = history.transmissions.some(({ src }) => src === node)
  const remedy = hasSpoken ? `the answer is ${request}_ok` : advice
  return `did not answer ${request}; ${instead === undefined ? remedy : `it ${instead}`}`
}

/** The size of Maelstrom's pools of clients: in `echo` each is alone, in `lin-kv` the readers of a key are one pool and its writers another. */
const poolSize = <Op extends Operation>({ clients, nodes, workload }: Options<Op>): number =>
  workload.name === "echo" ? 1 : workload.name === "lin-kv" ? nodes.length : clients

/** Node's own timers. With a fiber for each, as `Clock` has it, answers wait longer until they are read. */
const timers: Timers = {
  // oxlint-disable-next-line no-restricted-globals -- see above
  now: () => performance.now(),
  set: (ms, wake) => {
    // They count whole ms, in 31 bits.
    // oxlint-disable-next-line no-restricted-globals -- see above
    const timer = setTimeout(wake, Math.min(Math.max(1, Math.round(ms)), 2 ** 31 - 1))
    return () => clearTimeout(timer)
  }
}

/** Real time for as long as the scope lasts, and the defect of an event. */
const realTime = Effect.gen(function* () {
  const broken = yield* Deferred.make<never>()
  const time = new RealTime(timers, (thrown) => Deferred.doneUnsafe(broken, Effect.die(thrown)))
  yield* Effect.addFinalizer(() => Effect.sync(() => time.stop()))
  return { time, failure: Deferred.await(broken) }
})

/** Runs the executables, and returns what happened. All processes have ended by then. */
export const run = Effect.fnUntraced(function* <Op extends Operation>(options: Options<Op>) {
  const { args, clients, file, folder, log, memory, nodes, scenario, workload } = options
  const { progress = () => Effect.void } = options
  const { failure, time } = yield* realTime
  const failures: Array<Failure> = []
  const stopped = yield* Deferred.make<void>()
  /** When clients began. */
  let begun: number | undefined
  const fail = (node: NodeId, text: string, isOver: boolean) => {
    if (failures.length === 0) time.after(together, () => Deferred.doneUnsafe(stopped, Effect.void))
    failures.push({ node, at: time.now, text, hasRun: begun !== undefined || !isOver })
  }
  const tails = LogTail.make(nodes)
  const executables = yield* Executables.make({
    args,
    fail,
    file,
    folder,
    memory,
    time,
    log: (node, bytes) => {
      tails.add(node, bytes)
      log(node, bytes)
    }
  })
  const world = yield* World.make({
    nodes,
    clients,
    // Real processes on a real machine scatter by themselves.
    settings: { ...RequestTimeout.settle(scenario, workload), scatter: 0 },
    time,
    session: Workload.begin(workload, {
      nodes: nodes.length,
      clients,
      rate: scenario.rate,
      random: yield* Scenarios.chance(scenario.seed, "workload")
    }),
    suggests: workload.topology ? "whole" : "nothing",
    takesLateAnswers: workload.takesLateAnswers ?? false,
    services: Services.asRun,
    start: executables.start,
    setClock: constVoid,
    defects: []
  })
  const history = (): History<Op> => ({
    ...world.history(),
    failures,
    logs: tails.all(),
    unended: executables.unended()
  })
  const nemeses = yield* Effect.forEach([...new Set(scenario.nemesis)], (kind) =>
    Effect.map(Scenarios.chance(scenario.seed, `nemesis/${kind}`), (random) => ({ kind, random }))
  )
  const turns = Turns.jepsen(clients, poolSize(options), yield* Scenarios.chance(scenario.seed, "turns"))
  const work = Effect.callback<void>((resume) => {
    const done = () => resume(Effect.void)
    world.begin((unready) => {
      if (unready.length > 0) {
        for (const [place, one] of unready.entries()) {
          fail(one.node, whyUnready(one, place, history()), false)
        }
        return
      }
      begun = time.now
      const until = begun + scenario.time_limit
      for (const { kind, random } of nemeses) {
        Nemesis.schedule({ kind, random, strength: scenario, nodes, time, until, inflict: world.inflict })
      }
      world.work(until, turns)
      time.at(until + scenario.quiet, () => world.finish(done))
    })
  })
  const report = Effect.suspend(() =>
    progress({ at: begun === undefined ? 0 : time.now - begun, messages: world.delivered() })
  )
  yield* Effect.forkScoped(Effect.repeat(report, Schedule.spaced(betweenReports)))
  yield* Effect.raceAllFirst([work, Deferred.await(stopped), failure])
  return history()
}, Effect.scoped)

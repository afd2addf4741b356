/**
 * Which condition a failure is blamed on, with made-up nodes that fail under known conditions.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { clientCount } from "../../../src/harness/drivers/Requests.ts"
import { Fault } from "../../../src/harness/faults/Fault.ts"
import { explainCause } from "../../../src/harness/search/CauseText.ts"
import * as Conditions from "../../../src/harness/search/Conditions.ts"
import { fromScenario, type Script, toScenario } from "../../../src/harness/search/Script.ts"
import * as Swarm from "../../../src/harness/search/Swarm.ts"
import type { Failure } from "../../../src/harness/search/Trial.ts"
import { assertMentions } from "../../Mentions.ts"
import { failure, outcomeOf, script } from "./Outcomes.ts"

type Run = ReturnType<typeof toScenario>

/** A run that differs from every challenge in every condition. */
const drawn = {
  node_count: 4,
  clientsPerNode: 4,
  latency: 50,
  latency_dist: "uniform",
  topology: "line",
  rate: 200,
  time_limit: 30_000
} as const

interface Given {
  readonly workload?: string
  readonly fixed?: Conditions.Fixed
  /** Replaces some of the drawn settings. */
  readonly settings?: Conditions.Fixed
  readonly found?: Partial<Failure>
  readonly faults?: Script["faults"]
  readonly shrunk?: Script
  readonly isRealTime?: boolean
}

const causeOf = (fails: (run: Run) => boolean, given: Given = {}) => {
  const { faults = [], fixed = {}, found, isRealTime = false, shrunk, workload = "broadcast" } = given
  const draw = (flags: Conditions.Fixed): Script => {
    const { clientsPerNode = drawn.clientsPerNode, ...settings } = { ...drawn, ...given.settings, ...flags }
    return fromScenario(workload, Swarm.draw({ fixed: settings, clientsPerNode, nemesis: [], seed: 0 }, 1))
  }
  const trial = (one: Script) =>
    Effect.succeed(outcomeOf(fails(toScenario({ ...one, nemesis: [] })) ? { ...failure, ...found } : undefined))
  const failed = { ...failure, script: { ...draw(fixed), faults }, ...found }
  return Conditions.findCause({ draw, fixed, isRealTime, trial, failure: failed }, shrunk)
}

const textOf = (...args: Parameters<typeof causeOf>) =>
  Effect.map(causeOf(...args), (cause) => cause && explainCause(cause, failure).text)

const loss = [{ from: 0, to: 1, fault: Fault.Loss({ share: 1 }) }]

const needs: ReadonlyArray<{ flags: string; fails: (run: Run) => boolean; has: string; given?: Given }> = [
  { flags: "--latency 0", has: "50 ms", fails: (run) => run.latency > 0 },
  { flags: "--latency 0", has: "50 ms", fails: (run) => run.latency > 0, given: { isRealTime: true } },
  {
    flags: "--latency-dist constant",
    has: "uniform",
    fails: (run) => run.latency_dist !== "constant",
    given: { fixed: { latency: 50 } }
  },
  { flags: "--topology grid", has: "line", fails: (run) => run.topology === "line" },
  { flags: "--node-count 5", has: "4 nodes", fails: (run) => run.node_count < 5 },
  { flags: "--node-count 25", has: "4 nodes", fails: (run) => run.node_count !== 25 },
  {
    flags: "--node-count 25",
    has: "4 nodes",
    fails: (run) => run.node_count !== 25,
    given: { faults: loss, found: { hasSilence: true } }
  },
  {
    flags: "--node-count 5",
    has: "4 nodes",
    fails: (run) => run.node_count < 5 && (run.seed === 1 || run.rate * run.time_limit >= 20_000),
    given: { settings: { rate: 10, time_limit: 300 } }
  },
  { flags: "--node-count 2", has: "4 nodes", fails: (run) => run.node_count > 2, given: { workload: "kafka" } },
  {
    flags: "--node-count 1",
    has: "4 nodes",
    fails: (run) => run.node_count > 1,
    given: { found: { hasServerMessages: false } }
  },
  { flags: "--concurrency 1n", has: "4 clients", fails: (run) => clientCount(run) > run.node_count },
  {
    flags: "--concurrency 1n",
    has: "4 clients",
    fails: (run) => clientCount(run) > run.node_count,
    // As the command line says that the flag was not given.
    given: { fixed: { clientsPerNode: undefined } }
  },
  { flags: "--rate 100", has: "200", fails: (run) => run.rate > 100, given: { workload: "g-counter" } },
  { flags: "--time-limit 20", has: "30 s", fails: (run) => run.time_limit > 20_000, given: { workload: "kafka" } }
]

it.effect.each(needs)(
  "if nodes pass only with $flags, the explanation names exactly those flags",
  ({ fails, flags, given, has }) => Effect.map(textOf(fails, given), (text) => assertMentions(text, has, `(${flags})`))
)

it.effect("if nodes pass only when two settings change, the explanation blames one, and gives the flags for both", () =>
  Effect.map(
    textOf((run) => run.latency > 0 || run.node_count !== 5),
    (text) => assertMentions(text, "latency of 50", "--latency 0", "--node-count 5")
  )
)

it.effect("the latency is blamed if the same run passes without it, even if only one seed fails", () =>
  Effect.map(
    textOf((run) => run.latency > 0 && run.seed === 1),
    (text) => assertMentions(text, "(--latency 0)")
  )
)

it.effect("in virtual time, the search for a cause repeats the original run without latency only once", () =>
  Effect.gen(function* () {
    const runs: Array<Run> = []
    yield* causeOf((run) => runs.push(run) > 0 && run.latency > 0)
    assert.lengthOf(
      runs.filter(({ latency, node_count }) => latency === 0 && node_count === drawn.node_count),
      1
    )
  })
)

const blameless: ReadonlyArray<{ what: string; fails: (run: Run) => boolean; given?: Given }> = [
  { what: "also shows in the challenge", fails: () => true },
  { what: "shows in the challenge with another seed", fails: (run) => run.latency > 0 || run.seed === 3 },
  { what: "is rare, and gone by chance at another size", fails: (run) => run.node_count === 4 && run.seed === 1 },
  { what: "needs what the user has fixed", fails: (run) => run.latency > 0, given: { fixed: { latency: 50 } } },
  { what: "needs two nodes that work together", fails: (run) => run.node_count > 1 },
  {
    what: "may need a fault, which 25 nodes mask",
    fails: (run) => run.node_count !== 25,
    given: { faults: loss }
  },
  {
    what: "load may explain, in every run with a high rate",
    fails: (run) => run.rate > 10,
    given: { found: { isDoubtful: true } }
  },
  {
    what: "goes with a topology that its nodes are never sent",
    fails: (run) => run.topology === "line",
    given: { workload: "g-counter" }
  },
  { what: "is of a workload without a challenge", fails: (run) => run.latency > 0, given: { workload: "map" } }
]

it.effect.each(blameless)("no setting is blamed for a failure that $what", ({ fails, given }) =>
  Effect.map(textOf(fails, given), (text) => assert.isUndefined(text))
)

it.effect("a run that was stopped early is retried with other settings only for as long as it had lasted", () =>
  Effect.gen(function* () {
    const durations = new Set<number>()
    const fails = (run: Run) => durations.add(run.time_limit).size > 0
    yield* causeOf(fails, { fixed: { time_limit: 600_000 }, found: { script: { ...script, workload: "kafka" } } })
    assert.deepStrictEqual([...durations], [script.time_limit])
  })
)

it.effect("if shrinking has removed the blamed setting, the explanation blames one that the shrunk run still has", () =>
  Effect.gen(function* () {
    const isRace = (run: Run) => run.latency > 0 && clientCount(run) > run.node_count
    const shrunk: Script = { ...script, concurrency: 2 }
    const first = yield* causeOf(isRace, { workload: "g-counter" })
    assert.strictEqual(first?.condition, "latency")
    assert.isFalse(first && Conditions.isIn(first, shrunk))
    const fate = { fate: "late", cause: 0, src: "n0", dest: "seq-kv", type: "read", delay: 40 } as const
    assert.isTrue(first && Conditions.isIn(first, { ...shrunk, fates: [fate] }))
    assertMentions(yield* textOf(isRace, { workload: "g-counter", shrunk }), "(--concurrency 1n)")
  })
)

it.effect(
  "the explanation gives the length and rate of the run that passed, and cites no challenge for a short run",
  () =>
    Effect.gen(function* () {
      const text = yield* textOf((run) => run.latency > 0, { settings: { rate: 20, time_limit: 3000 } })
      assertMentions(text, "--latency 0", "3 s", "20 requests")
      assert.notInclude(text, "challenge")
    })
)

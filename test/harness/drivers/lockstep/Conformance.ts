/**
 * What every shim must do. Each language has a node `probe`, which answers `echo` after sleeping for 3 s, with what it
 * has observed. With the argument `spins` it loops instead, with `polls` it loops on the clock, and with `crashes` it
 * fails with "out of luck".
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type * as Driver from "../../../../src/harness/drivers/Driver.ts"
import * as Divergence from "../../../../src/harness/drivers/lockstep/Divergence.ts"
import * as Launcher from "../../../../src/harness/drivers/lockstep/Launcher.ts"
import * as LockstepRun from "../../../../src/harness/drivers/lockstep/LockstepRun.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import type { History } from "../../../../src/harness/history/History.ts"
import { echo } from "../../../../src/harness/workload/Echo.ts"
import { assertMentions } from "../../../Mentions.ts"
import { dist, live, root } from "../../../process/Executable.ts"

/** The folder of the nodes. */
export const nodeFolder = `${root}test/harness/drivers/lockstep/nodes`

interface Options extends Partial<Driver.Scenario> {
  readonly args?: ReadonlyArray<string>
  readonly speaksLockstep?: boolean
  readonly stepTimeoutMs?: number
}

/** Runs `echo` for 10 s, by default on one node, and returns the history. */
export const runEcho = (file: string, options: Options = {}) =>
  Effect.gen(function* () {
    const { args = [], speaksLockstep = false, stepTimeoutMs = 120_000, ...changes } = options
    const scenario = { ...Scenario.defaults, node_count: 1, rate: 5, time_limit: 10_000, quiet: 0, ...changes }
    const nodes = Array.from({ length: scenario.node_count }, (_, index) => `n${index}`)
    const launch = yield* Launcher.make({ args, file, speaksLockstep })
    return yield* LockstepRun.run({ clients: nodes.length, launch, nodes, scenario, stepTimeoutMs, workload: echo })
  }).pipe(
    Effect.provideServiceEffect(
      Launcher.ShimFolder,
      Effect.map(dist, (folder) => `${folder}/cli/shims`)
    ),
    live
  )

/** What the probes have observed, each with the virtual time of its reply. */
export const observations = ({ transmissions }: History) => {
  const replies = transmissions.filter(({ type }) => type === "echo_ok")
  assert.isNotEmpty(replies)
  return replies.map(({ sent, src, text }) => ({ ...JSON.parse(text).body.echo, sent, src }))
}

/**
 * Defines the tests of a node `waits`. The `ways` take no virtual time, or 100 ms if their names end so. Each of the
 * `refused` ones comes with a word of its reason.
 */
export const waysOfWaiting = (file: string, ways: string, refused: Readonly<Record<string, string>>) => {
  it.live("each way of waiting takes the virtual time that it should, the same in every run", () =>
    Effect.gen(function* () {
      const args = ways.split(" ")
      const run = runEcho(file, { args, rate: 2, time_limit: 2000 })
      const first = yield* run
      const second = yield* run
      assert.isEmpty(first.failures, JSON.stringify(first.logs))
      const all = observations(first)
      assert.lengthOf(all, first.operations.length)
      for (const { tookMs } of all) {
        for (const way of args) assert.closeTo(tookMs[way], way.endsWith("100") ? 100 : 0, 5, `${way}: ${tookMs[way]}`)
      }
      assert.isUndefined(Divergence.find(first, second))
    })
  )

  it.live.each(Object.entries(refused))(
    "%j is reported as unsupported in virtual time, even if the node catches every error",
    ([way, word]) =>
      Effect.gen(function* () {
        const { failures = [], unsupported } = yield* runEcho(file, { args: [way], stepTimeoutMs: 4000 })
        assertMentions(unsupported?.reason, word)
        assert.deepInclude(failures[0], { node: "n0", hasRun: false })
      })
  )
}

/** Defines the tests of a probe. */
export const conformance = (name: string, file: () => string) => {
  it.live(`${name}: a sleep takes virtual time, which both clocks show`, () =>
    Effect.gen(function* () {
      const history = yield* runEcho(file())
      const request = history.transmissions.find(({ type }) => type === "echo")
      const all = observations(history)
      assert.closeTo(all[0].sent - (request?.sent ?? 0), 3000, 10)
      for (const { sent, slept_ms, wall_ms } of all) {
        assert.closeTo(slept_ms, 3000, 10)
        assert.closeTo(wall_ms, Date.UTC(2030, 0) + sent, 10)
      }
    })
  )

  it.live(`${name}: a seed repeats its run, and each seed and node has randomness of its own`, () =>
    Effect.gen(function* () {
      const [first, second, other] = yield* Effect.all([
        runEcho(file(), { node_count: 2 }),
        runEcho(file(), { node_count: 2 }),
        runEcho(file(), { seed: 2 })
      ])
      assert.isUndefined(Divergence.find(first, second))
      const drawn = [first, other].flatMap(observations).flatMap(({ random }) => random)
      assert.strictEqual(new Set(drawn).size, drawn.length)
    })
  )

  it.live(`${name}: the fault clock moves the wall clock, but not the monotonic one`, () =>
    Effect.gen(function* () {
      const fault = { _tag: "Clock", errors: [["n0", { _tag: "Offset", offset: -60_000 }]] } as const
      const [first] = observations(yield* runEcho(file(), { faults: [{ fault, from: 2000, to: 9000 }] }))
      assert.closeTo(first.wall_ms, Date.UTC(2030, 0) + first.sent - 60_000, 10)
      assert.closeTo(first.slept_ms, 3000, 10)
    })
  )

  it.live(`${name}: files outlive a kill, but not the run`, () =>
    Effect.gen(function* () {
      const fault = { _tag: "Crash", nodes: ["n0"] } as const
      const all = observations(yield* runEcho(file(), { faults: [{ fault, from: 4000, to: 4500 }] }))
      assert.deepStrictEqual([...new Set(all.map(({ starts }) => starts))], [1, 2])
    })
  )

  it.live.each([
    { mode: "spins", stepTimeoutMs: 500, symptom: "real time" },
    { mode: "polls", stepTimeoutMs: 120_000, symptom: "virtual time" }
  ])(`${name}: a node that $mode is reported as never waiting`, ({ mode, stepTimeoutMs, symptom }) =>
    Effect.gen(function* () {
      const { failures = [] } = yield* runEcho(file(), { args: [mode], stepTimeoutMs })
      assert.deepInclude(failures[0], { node: "n0", hasRun: false })
      assertMentions(failures[0]?.text, "never waits", `of ${symptom}`)
    })
  )

  it.live(`${name}: a crash is reported with its exit code and log`, () =>
    Effect.gen(function* () {
      const { failures = [], logs } = yield* runEcho(file(), { args: ["crashes"] })
      assert.match(failures[0]?.text ?? "", /exited with code [12]$/)
      assert.strictEqual(failures[0]?.cause, "exit")
      assert.include(JSON.stringify(logs), "out of luck")
    })
  )
}

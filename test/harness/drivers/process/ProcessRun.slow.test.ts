/**
 * Trials of small nodes in JavaScript and shell, right ones and wrong ones. Processes take their own time, so these tests look at
 * outcomes alone.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Report from "../../../../src/harness/checker/Report.ts"
import type { Judgement } from "../../../../src/harness/checker/Verdict.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import type * as Driver from "../../../../src/harness/drivers/Driver.ts"
import * as ProcessRun from "../../../../src/harness/drivers/process/ProcessRun.ts"
import { broadcast } from "../../../../src/harness/workload/Broadcast.ts"
import { echo } from "../../../../src/harness/workload/Echo.ts"
import { uniqueIds } from "../../../../src/harness/workload/UniqueIds.ts"
import type { Workload } from "../../../../src/harness/workload/Workload.ts"
import type { Operation } from "../../../../src/harness/history/History.ts"
import { emptyFolder, live, root } from "../../../process/Executable.ts"

const nodes = ["n0", "n1", "n2"]

/** Clients work for a second, and they wait for answers as long as it takes. */
const short = { ...Scenario.defaults, node_count: 3, rate: 40, time_limit: 1000, quiet: 0, request_timeout: 60_000 }

interface Options extends Partial<Driver.Scenario>, Pick<ProcessRun.Options<never>, "progress"> {
  readonly args?: ReadonlyArray<string>
  readonly memory?: number
}

/** Tries a node of the folder `nodes`. */
const attempt = <Op extends Operation, Judged extends Judgement>(
  workload: Workload<Op, Judged>,
  file: string,
  { args = [], memory, progress = () => Effect.void, ...changes }: Options = {}
) =>
  live(
    Effect.gen(function* () {
      const scenario = { ...short, ...changes }
      const history = yield* ProcessRun.run({
        args,
        clients: nodes.length,
        file: `${root}/test/harness/drivers/process/nodes/${file}`,
        folder: yield* emptyFolder,
        log: constVoid,
        memory,
        nodes,
        progress,
        scenario,
        workload
      })
      return Report.assess(scenario, workload, history)
    })
  )

describe("a trial", () => {
  it.live.each(["echo.cjs", "shell.sh", "twice.cjs", "forks.cjs"])(
    "the node %s is right, and a trial finds it so",
    (file) =>
      Effect.gen(function* () {
        const { history, verdict } = yield* attempt(echo, file)
        assert.deepStrictEqual(verdict.problems, [])
        assert.isTrue(verdict.valid)
        assert.strictEqual(verdict.availability, 1)
        assert.isAbove(history.operations.length, 3)
      })
  )

  it.live("lww-kv in a trial never stops missing a key that was written once, as in Maelstrom", () =>
    Effect.gen(function* () {
      const { history } = yield* attempt(echo, "rereads.cjs")
      const answers = history.transmissions.filter(({ dest, src }) => src === "lww-kv" && dest === "n0")
      assert.sameMembers([...new Set(answers.slice(100).map(({ type }) => type))], ["read_ok", "error"])
    })
  )

  it.live("the clients of echo are drawn at random, as in Maelstrom, so the seed says who begins", () =>
    Effect.gen(function* () {
      const runs = yield* Effect.forEach([1, 2, 3], (seed) => attempt(echo, "echo.cjs", { seed }))
      assert.isAbove(new Set(runs.map(({ history }) => history.operations[0]?.node)).size, 1)
    })
  )

  it.live("the progress of a trial is 0 until clients begin", () =>
    Effect.gen(function* () {
      const times = new Set<number>()
      yield* attempt(echo, "fails.sh", { progress: ({ at }) => Effect.sync(() => void times.add(at)) })
      assert.deepStrictEqual([...times], [0])
    })
  )

  it.live("ids with more digits than JavaScript's numbers have are told apart", () =>
    Effect.gen(function* () {
      const { history, verdict } = yield* attempt(uniqueIds, "snowflake.cjs", { rate: 400 })
      assert.deepStrictEqual(verdict.problems, [])
      assert.isTrue(verdict.valid)
      assert.isAbove(history.operations.length, 3)
    })
  )

  it.live.each([
    { file: "mute.sh", says: /^n0 did not answer init; a node has to end each message with a line feed/ },
    { file: "unended.sh", says: /^n0 did not answer init; it printed "{"src":"n0",.*}" without a line feed at its end/ }
  ])("a node that answers nothing is named with its request and with what it printed: $file", ({ file, says }) =>
    Effect.gen(function* () {
      const { verdict } = yield* attempt(echo, file, { request_timeout: 5000 })
      assert.isFalse(verdict.valid)
      assert.match(verdict.problems[0] ?? "", says)
      assert.strictEqual(verdict.ops, 0)
    })
  )

  it.live("a node that answers init and not topology is told which answer is missing", () =>
    Effect.gen(function* () {
      const { verdict } = yield* attempt(broadcast, "curt.sh", { request_timeout: 500 })
      assert.include(verdict.problems[0], "n0 did not answer topology; the answer is topology_ok")
    })
  )

  it.live.each([
    {
      file: "late.cjs",
      says: /^n\d wrote echo_ok to c\d+, who had left at [\d,]+ ms without an answer, .* in line 2 of/
    },
    { file: "astray.cjs", says: /^n\d wrote echo_ok to nobody\b.* line 2\b/ }
  ])(
    "the node $file, which writes to a name that nobody has, is read no more, and no request succeeds",
    ({ file, says }) =>
      Effect.gen(function* () {
        const { verdict } = yield* attempt(echo, file, { args: ["1500"], request_timeout: 300, time_limit: 3000 })
        assert.isFalse(verdict.valid)
        assert.include(verdict.problems[0], "no request echo succeeded")
        assert.isTrue(
          verdict.problems.some((problem) => says.test(problem)),
          verdict.problems.join("\n")
        )
      })
  )

  it.live.each([
    { file: ".", says: "did not start: it is a folder" },
    { file: "foreign.py", says: String.raw`its first line, "#!/no/such/python\r", names a program that is not there` },
    { file: "nameless.py", says: "a shell ran it, because its first line is none like #!/usr/bin/env python3" }
  ])("the verdict says what is wrong with a file that does not run as it was meant to: $file", ({ file, says }) =>
    Effect.gen(function* () {
      const { verdict } = yield* attempt(echo, file)
      assert.isFalse(verdict.valid)
      assert.include(verdict.problems[0], says)
    })
  )

  it.live("a node that floods the others ends the run before there is no memory left", () =>
    Effect.gen(function* () {
      const { verdict } = yield* attempt(echo, "floods.cjs", { memory: 10_000_000, time_limit: 600_000 })
      assert.isFalse(verdict.valid)
      assert.match(verdict.problems[0] ?? "", /^n\d printed message [\d,]+, and a run cannot keep so many/)
    })
  )

  it.live("values that reach every node are complete, whatever the network does meanwhile", () =>
    Effect.gen(function* () {
      const { history, verdict } = yield* attempt(broadcast, "gossips.cjs", {
        latency: 5,
        nemesis: ["partition", "one-way", "loss", "duplicate", "reorder", "pause"],
        nemesis_interval: 100,
        quiet: 5000
      })
      assert.deepStrictEqual(verdict.problems, [])
      assert.isTrue(verdict.valid && verdict.complete)
      const kinds = new Set(history.faults.map(({ fault }) => fault._tag))
      for (const kind of ["Loss", "Duplicate", "Reorder", "Pause"] as const) assert.isTrue(kinds.has(kind), kind)
    })
  )

  it.live("a killed node has another process, which is told who it is and knows what is on its disk", () =>
    Effect.gen(function* () {
      const { history, verdict } = yield* attempt(broadcast, "gossips.cjs", {
        args: ["writes"],
        nemesis: ["kill"],
        nemesis_interval: 200,
        quiet: 5000,
        request_timeout: 5000
      })
      assert.deepStrictEqual(verdict.set.lost, [])
      assert.isTrue(verdict.complete, verdict.problems.join("\n"))
      assert.isNotEmpty(history.faults)
      assert.strictEqual(verdict.by_type["init"], nodes.length + history.faults.length)
    })
  )

  it.live("values that a node keeps to itself are missing at the others", () =>
    Effect.gen(function* () {
      const { verdict } = yield* attempt(broadcast, "gossips.cjs", { args: ["hides"], quiet: 1000 })
      assert.isFalse(verdict.complete)
      const missing = verdict.set.incomplete.map(({ value }) => Number(value))
      assert.isNotEmpty(missing)
      assert.isTrue(
        missing.every((value) => value % 3 === 0),
        missing.join()
      )
    })
  )

  it.live("values that a node acknowledges and does not keep are lost", () =>
    Effect.gen(function* () {
      const { verdict } = yield* attempt(broadcast, "gossips.cjs", { args: ["loses"], quiet: 1000 })
      assert.isFalse(verdict.valid)
      const added = Array.from({ length: verdict.set.attempt_count }, (_, value) => value)
      assert.sameMembers(
        [...verdict.set.lost],
        added.filter((value) => value % 3 === 0)
      )
    })
  )
})

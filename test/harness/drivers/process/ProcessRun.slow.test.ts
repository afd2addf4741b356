/**
 * Runs of small JavaScript and shell nodes, correct and buggy. Process timing is not deterministic, so these tests
 * assert only outcomes.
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

/** A one-second workload, with a timeout long enough for a busy machine. */
const short = { ...Scenario.defaults, node_count: 3, rate: 40, time_limit: 1000, quiet: 0, request_timeout: 60_000 }

interface Options extends Partial<Driver.Scenario>, Pick<ProcessRun.Options<never>, "progress"> {
  readonly args?: ReadonlyArray<string>
  readonly maxOutputBytes?: number
}

/** Runs a node from the folder `nodes`. */
const runNode = <Op extends Operation, Judged extends Judgement>(
  workload: Workload<Op, Judged>,
  file: string,
  { args = [], maxOutputBytes, progress = () => Effect.void, ...changes }: Options = {}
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
        maxOutputBytes,
        nodes,
        progress,
        scenario,
        workload
      })
      return Report.assess(scenario, workload, history)
    })
  )

describe("a run of executables", () => {
  it.live.each(["echo.cjs", "shell.sh", "twice.cjs", "forks.cjs", "devices.sh"])("the correct node %s passes", (file) =>
    Effect.gen(function* () {
      const { history, verdict } = yield* runNode(echo, file)
      assert.deepStrictEqual(verdict.problems, [])
      assert.isTrue(verdict.valid)
      assert.strictEqual(verdict.availability, 1)
      assert.isAbove(history.operations.length, 3)
    })
  )

  it.live("lww-kv never replicates a key that was written once, as in Maelstrom", () =>
    Effect.gen(function* () {
      const { history } = yield* runNode(echo, "rereads.cjs")
      const answers = history.transmissions.filter(({ dest, src }) => src === "lww-kv" && dest === "n0")
      assert.sameMembers([...new Set(answers.slice(100).map(({ type }) => type))], ["read_ok", "error"])
    })
  )

  it.live("echo picks clients at random, as in Maelstrom, so the seed decides which one begins", () =>
    Effect.gen(function* () {
      const runs = yield* Effect.forEach([1, 2, 3], (seed) => runNode(echo, "echo.cjs", { seed }))
      assert.isAbove(new Set(runs.map(({ history }) => history.operations[0]?.node)).size, 1)
    })
  )

  it.live("progress stays at 0 until the workload begins", () =>
    Effect.gen(function* () {
      const times = new Set<number>()
      yield* runNode(echo, "fails.sh", { progress: ({ at }) => Effect.sync(() => void times.add(at)) })
      assert.deepStrictEqual([...times], [0])
    })
  )

  it.live("ids too large for a JavaScript number stay distinct", () =>
    Effect.gen(function* () {
      const { history, verdict } = yield* runNode(uniqueIds, "snowflake.cjs", { rate: 400 })
      assert.deepStrictEqual(verdict.problems, [])
      assert.isTrue(verdict.valid)
      assert.isAbove(history.operations.length, 3)
    })
  )

  it.live.each([
    { file: "mute.sh", expected: /^n0 did not answer init; .*line feed.*flush/ },
    {
      file: "no-line-feed.sh",
      expected: /^n0 did not answer init; it printed "{"src":"n0",.*}" without a line feed at its end/
    }
  ])("a node that never replies is reported with the request and its partial output: $file", ({ file, expected }) =>
    Effect.gen(function* () {
      const { verdict } = yield* runNode(echo, file, { request_timeout: 5000 })
      assert.isFalse(verdict.valid)
      assert.match(verdict.problems[0] ?? "", expected)
      assert.strictEqual(verdict.ops, 0)
    })
  )

  it.live("a node that answers init but not topology is reported with the missing reply", () =>
    Effect.gen(function* () {
      const { verdict } = yield* runNode(broadcast, "init-only.sh", { request_timeout: 500 })
      assert.include(verdict.problems[0], "n0 did not answer topology; the answer is topology_ok")
    })
  )

  it.live.each([
    {
      file: "late.cjs",
      expected: /^n\d wrote echo_ok to c\d+, who had left at [\d,]+ ms without an answer, .* in line 2 of/
    },
    { file: "wrong-dest.cjs", expected: /^n\d wrote echo_ok to nobody\b.* line 2\b/ }
  ])(
    "the node $file writes to an unknown name, so its output is ignored and no request succeeds",
    ({ file, expected }) =>
      Effect.gen(function* () {
        const { verdict } = yield* runNode(echo, file, { args: ["1500"], request_timeout: 300, time_limit: 3000 })
        assert.isFalse(verdict.valid)
        assert.include(verdict.problems[0], "no echo succeeded")
        assert.isTrue(
          verdict.problems.some((problem) => expected.test(problem)),
          verdict.problems.join("\n")
        )
      })
  )

  it.live.each([
    { file: ".", expected: "did not start: it is a folder" },
    { file: "bad-shebang.py", expected: String.raw`"#!/no/such/python\r"` },
    { file: "no-shebang.py", expected: "no shebang" }
  ])("the verdict explains why a file cannot be executed: $file", ({ file, expected }) =>
    Effect.gen(function* () {
      const { verdict } = yield* runNode(echo, file)
      assert.isFalse(verdict.valid)
      assert.include(verdict.problems[0], expected)
    })
  )

  it.live("a node that floods the others aborts the run before memory runs out", () =>
    Effect.gen(function* () {
      const { verdict } = yield* runNode(echo, "floods.cjs", { maxOutputBytes: 10_000_000, time_limit: 600_000 })
      assert.isFalse(verdict.valid)
      assert.match(verdict.problems[0] ?? "", /^n\d printed message [\d,]+, .*memory/)
    })
  )

  it.live("a run is complete under network faults if values reach every node", () =>
    Effect.gen(function* () {
      const { history, verdict } = yield* runNode(broadcast, "gossips.cjs", {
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

  it.live("a killed node is restarted, gets a new init and topology, and finds its files", () =>
    Effect.gen(function* () {
      const { history, verdict } = yield* runNode(broadcast, "gossips.cjs", {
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
      assert.isAbove(verdict.by_type["topology"] ?? 0, nodes.length)
    })
  )

  it.live("values that a node does not gossip are reported missing at the others", () =>
    Effect.gen(function* () {
      const { verdict } = yield* runNode(broadcast, "gossips.cjs", { args: ["hides"], quiet: 1000 })
      assert.isFalse(verdict.complete)
      const missing = verdict.set.incomplete.map(({ value }) => Number(value))
      assert.isNotEmpty(missing)
      assert.isTrue(
        missing.every((value) => value % 3 === 0),
        missing.join()
      )
    })
  )

  it.live("values that a node acknowledges but discards are reported lost", () =>
    Effect.gen(function* () {
      const { verdict } = yield* runNode(broadcast, "gossips.cjs", { args: ["loses"], quiet: 1000 })
      assert.isFalse(verdict.valid)
      const added = Array.from({ length: verdict.set.attempt_count }, (_, value) => value)
      assert.sameMembers(
        [...verdict.set.lost],
        added.filter((value) => value % 3 === 0)
      )
    })
  )
})

/** `judge` gives a folder of `--out` the verdict and the exit code of its run. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Struct from "effect/Struct"
import { assertMentions } from "../../Mentions.ts"
import { emptyFolder, file, live, run as execute } from "../../process/Executable.ts"
import { run } from "../CommandLine.ts"
import { folderWith, judge } from "./Judging.ts"

const bin = "test/harness/drivers/process/nodes/forgets.cjs"
const forgets = `test --virtual-time --bin ${bin}`
const ask = (at: number, node: string, type: string, fields = {}) => ({
  at,
  node,
  request: { type, key: 7, ...fields }
})
const opening = [ask(10, "n0", "write", { value: 1 }), ask(20, "n0", "read")]
const linKv = { workload: "lin-kv", nodes: ["n0", "n1"], time_limit: 1000, quiet: 0 }
const lostKey = { ...linKv, requests: [...opening, ask(900, "n1", "read")] }
const reads = Array.from({ length: 24 }, (_, index) => ask(100 + 1100 * index, "n0", "read"))
const hung = { ...linKv, time_limit: 40_000, requests: [...opening, ...reads] }
const broadcast = { workload: "broadcast", nodes: ["n0", "n1", "n2"], rate: 20, time_limit: 1000 }

/** Runs a script with `--out`. Returns the folder, and the verdict and exit code of the run. */
const save = Effect.fnUntraced(function* (command: string, script: object, args: ReadonlyArray<string> = []) {
  const folder = yield* folderWith({ "script.json": JSON.stringify(script) })
  const out = `${folder}/run`
  const flags = ["--script", `${folder}/script.json`, "--out", out, "--json"]
  return { out, outcome: outcomeOf(yield* execute("", { args: [...command.split(" "), ...flags, "--", ...args] })) }
})

const outcomeOf = ({ exitCode, lines }: { readonly exitCode: number; readonly lines: ReadonlyArray<string> }) => {
  const { complete, signature, valid } = JSON.parse(lines[0] ?? "")
  return { exitCode, valid, complete, signature }
}

const incomplete = (kind: string) => ({ exitCode: 1, valid: true, complete: false, signature: [kind] })
const passed = { exitCode: 0, valid: true, complete: true, signature: [] }

it.live.each([
  { what: "a lost key", command: forgets, script: lostKey, expected: incomplete("lost-key") },
  { what: "a hung node", command: forgets, script: hung, args: ["hangs"], expected: incomplete("stuck") },
  {
    what: "a stuck node",
    command: forgets,
    script: { ...hung, nodes: ["n0"], liveness_timeout: 2000 },
    args: ["hangs"],
    expected: incomplete("stuck")
  },
  {
    what: "a node without a client",
    command: "simulate",
    script: { ...broadcast, concurrency: 2 },
    expected: incomplete("no-final-read")
  },
  {
    what: "a node that died on purpose",
    command: "simulate",
    script: { ...broadcast, publish: true, faults: [{ from: 900, to: 1000, fault: { _tag: "Die", nodes: ["n2"] } }] },
    expected: passed
  },
  {
    what: "too few successes, which the run allows",
    command: forgets,
    script: { ...linKv, allow_inconclusive: true, requests: [ask(10, "n0", "read")] },
    expected: passed
  }
])("the folder of a run with $what gets the verdict of that run", ({ args, command, expected, script }) =>
  live(
    Effect.gen(function* () {
      const { out, outcome } = yield* save(command, script, args)
      assert.deepStrictEqual(outcome, expected)
      assert.deepStrictEqual(outcomeOf(yield* run(["judge", "--json", out])), expected)
    })
  )
)

it.live("judge says that a folder's run is not complete and why, and judges a copy of its history as Jepsen does", () =>
  live(
    Effect.gen(function* () {
      const { out } = yield* save(forgets, lostKey)
      assertMentions((yield* run(["judge", "-w", "lin-kv", out])).stdout, "key 7", "#2 n1", "valid, NOT COMPLETE")
      assert.deepStrictEqual(outcomeOf(yield* judge("--json", yield* file(out, "operations.jsonl"))), passed)
    })
  )
)

it.live("a folder of a release without the rule on lost keys passes, even if it has the codes of its errors", () =>
  live(
    Effect.gen(function* () {
      const { out } = yield* save(forgets, lostKey)
      const results = { ...JSON.parse(yield* file(out, "results.json")), complete: true, findings: [], signature: [] }
      yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(`${out}/results.json`, JSON.stringify(results)))
      assert.include(yield* file(out, "operations.jsonl"), '"errorCode":20')
      assert.deepStrictEqual(outcomeOf(yield* run(["judge", "--json", out])), passed)
    })
  )
)

it.live("a valid run that lacks a value fails as a folder, and passes as a history alone", () =>
  live(
    Effect.gen(function* () {
      const out = `${yield* emptyFolder}/run`
      const flags = "--node-count 25 --latency 50 --meeting-ms 0 --repair-interval-ms 0 --fanout 5 --seed 2"
      assert.deepStrictEqual(
        outcomeOf(yield* run(`simulate ${flags} --json --out ${out}`.split(" "))),
        incomplete("missing")
      )
      assert.deepStrictEqual(outcomeOf(yield* run(["judge", "--json", out])), incomplete("missing"))
      const alone = outcomeOf(yield* judge("--json", yield* file(out, "operations.jsonl")))
      assert.deepStrictEqual(Struct.pick(alone, ["exitCode", "valid"]), { exitCode: 0, valid: true })
    })
  )
)

it.live("a search shrinks a key that a kill loses, and its script and its folder fail for that reason", () =>
  live(
    Effect.gen(function* () {
      const out = `${yield* emptyFolder}/bug`
      const flags = `-w lin-kv --bin ${bin} --nemesis kill --node-count 1 --jobs 1 --json --out ${out}`
      const { kind, script } = JSON.parse((yield* execute("", { args: ["search", ...flags.split(" ")] })).stdout)
      assert.deepStrictEqual([kind, script.requests.length, script.faults.length], ["lost-key", 2, 1])
      assert.deepStrictEqual((yield* save(forgets, script)).outcome, incomplete("lost-key"))
      assert.deepStrictEqual(outcomeOf(yield* run(["judge", "--json", out])), incomplete("lost-key"))
    })
  )
)

it.live("judge mentions the errors without a code that a folder's run got", () =>
  live(
    Effect.gen(function* () {
      const { out } = yield* save(forgets, lostKey, ["no-code"])
      assertMentions((yield* run(["judge", out])).stdout, "errors", "1 request", "integer", "code", "read to n1")
    })
  )
)

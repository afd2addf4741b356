/**
 * The `judge` command: input files, output and exit codes.
 */
import { gzipSync } from "node:zlib"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Workloads from "../../../src/harness/workload/Workloads.ts"
import { histories, lines } from "../../harness/checker/Jepsen.ts"
import { assertMentions } from "../../Mentions.ts"
import { live } from "../../process/Executable.ts"
import { run, simulate } from "../CommandLine.ts"

/** Runs `judge` on a file with these contents. */
const judge = Effect.fnUntraced(function* (flags: string, contents: string | Uint8Array) {
  const fs = yield* FileSystem.FileSystem
  const file = yield* fs.makeTempFileScoped()
  yield* fs.writeFile(file, typeof contents === "string" ? new TextEncoder().encode(contents) : contents)
  const result = yield* run(["judge", ...flags.split(" "), file])
  return { ...result, stderr: result.stderr.replaceAll(file, "FILE") }
})

const saved = (workload: string, name: string): string => {
  const found = histories(workload).find((one) => one.name === name)
  if (found === undefined) throw new Error(`there is no history ${name}`)
  return lines(found)
}

const echo = (fields: object) =>
  JSON.stringify({ client: "c1", node: "n1", f: "echo", invoked: 1, completed: 2, ending: "ok", ...fields })
const right = echo({ request: { echo: "a" }, reply: { echo: "a" } })

describe("judge", () => {
  it.live("judge shows the transactions that prove an anomaly, and which models are satisfied", () =>
    live(
      Effect.gen(function* () {
        const {
          exitCode,
          lines: printed,
          stdout
        } = yield* judge("-w txn-list-append", saved("txn-list-append", "lost-update"))
        assert.strictEqual(exitCode, 1)
        assert.match(stdout, /^G-single-item: .*#1\s+read\s+1\s+of\s+key\s+1\b.*#2\s+replaced/ms)
        assert.include(stdout, '\n  #1 n2, 4–11 ms: txn {"txn": [["r", 1, [1]], ["append", 1, 3]]}\n')
        assertMentions(stdout, "NOT VALID", "read-uncommitted and read-committed")
        assert.isEmpty(printed.filter((line) => line.length > 80))
      })
    )
  )

  it.live("judge names the client if a history does not record the node", () =>
    live(
      Effect.gen(function* () {
        const cas = { process: 3, f: "cas", request: { key: 1, from: 0, to: 3 }, ending: "ok", reply: {} }
        const { stdout } = yield* judge("-w lin-kv", JSON.stringify({ ...cas, invoked: 1, completed: 2 }))
        assert.include(stdout, "\n  #1 c3, 1–2 ms: cas ")
      })
    )
  )

  it.live("judge checks the requested consistency models, and prints JSON", () =>
    live(
      Effect.gen(function* () {
        const history = saved("txn-list-append", "lost-update")
        const flags = "-w txn-list-append --json --consistency-models"
        const committed = yield* judge(`${flags} read-uncommitted,read-committed`, history)
        assert.deepInclude(JSON.parse(committed.stdout), { workload: "txn-list-append", valid: true, problems: [] })
        assert.strictEqual(committed.exitCode, 0)
        const both = yield* judge(`${flags} read-committed,snapshot-isolation`, gzipSync(history))
        assert.deepInclude(JSON.parse(both.stdout), { valid: false })
        assert.strictEqual(both.exitCode, 1)
      })
    )
  )

  it.live.each(Workloads.names)("judge agrees with the simulator on the operations of a run of %s", (workload) =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const out = `${yield* fs.makeTempDirectoryScoped()}/run`
        const { stdout } = yield* simulate(`-w ${workload} --time-limit 2 --rate 50 --json`, "--out", out)
        // The register example guarantees only read committed.
        const models = workload === "txn-rw-register" ? ["--consistency-models", "read-committed"] : []
        const judged = yield* run(["judge", "-w", workload, ...models, "--json", `${out}/operations.jsonl`])
        const { figures, valid } = JSON.parse(stdout)
        assert.deepInclude(JSON.parse(judged.stdout), { valid, ...(figures === undefined ? {} : { figures }) })
        assert.strictEqual(judged.exitCode, 0)
      })
    )
  )

  it.live.each([
    { what: "not JSON", text: `${right}\nnothing\n`, stderr: /^maelstrom-gossip: FILE: line 2: not JSON \(/ },
    { what: "without a field", text: '{"f": "echo"}', stderr: /FILE: line 1: invoked: / },
    { what: "with a wrong field", text: `\n${echo({ invoked: "1" })}`, stderr: /FILE: line 2: invoked: / },
    {
      what: "of another workload",
      text: echo({ f: "txn" }),
      stderr: /line 1: f: the workload echo has no request txn, so another one made this\n$/
    },
    { what: "with a wrong request", text: echo({ request: {} }), stderr: /line 1: request\.echo: / },
    { what: "with a wrong reply", text: echo({ request: { echo: 1 }, reply: {} }), stderr: /line 1: reply\.echo: / },
    { what: "that is missing", text: "", stderr: /FILE: holds no operations\n$/ },
    {
      what: "compressed and truncated",
      text: gzipSync(right).subarray(0, 20),
      stderr: /FILE: cannot be decompressed \(/
    }
  ])("judge rejects a line $what with exit code 2, and gives its location", ({ stderr, text }) =>
    live(
      Effect.gen(function* () {
        const result = yield* judge("-w echo", text)
        assert.match(result.stderr, stderr)
        assert.deepStrictEqual([result.exitCode, result.stdout], [2, ""])
      })
    )
  )

  it.live("judge rejects a missing file, and consistency models for a workload without transactions", () =>
    live(
      Effect.gen(function* () {
        const missing = yield* run(["judge", "/nowhere/operations.jsonl"])
        assert.match(missing.stderr, /^maelstrom-gossip: \/nowhere\/operations\.jsonl: ENOENT/)
        const models = yield* judge("-w echo --consistency-models serializable", right)
        assert.match(models.stderr, /--consistency-models: works only with transactions, not with echo\n$/)
        assert.deepStrictEqual([missing.exitCode, models.exitCode], [2, 2])
      })
    )
  )
})

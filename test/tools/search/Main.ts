/**
 * Searches nodes with planted bugs, and their correct twins, and prints a table.
 *
 * `npm run bench -- search [--real-time] [SECONDS] [PATTERN]`: the twins are searched for SECONDS (default: the default budget; 0 skips
 * that), and PATTERN selects files. `npm run bench -- search --raft` searches a simulated Raft instead.
 */
import { spawnSync } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { parseArgs } from "node:util"
import * as Effect from "effect/Effect"
import * as Record from "effect/Record"
import { printTable } from "../Results.ts"
import * as Bugs from "./Bugs.ts"
import * as Consensus from "./Consensus.ts"

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { "real-time": { type: "boolean" }, raft: { type: "boolean" } }
})
const [twinSeconds = "120", pattern = ""] = positionals
const isRealTime = values["real-time"] === true

const execute = (...args: ReadonlyArray<string>) =>
  spawnSync(process.execPath, ["dist/maelstrom-gossip.cjs", ...args], { encoding: "utf8" })

const measure = (name: Bugs.Name, extension: (typeof Bugs.extensions)[number]) => {
  const { nemesis, workload } = Bugs.bugs[name]
  const out = mkdtempSync(join(tmpdir(), "bench-search-"))
  const twin = Bugs.writeTwin(name, extension, out)
  const time = isRealTime ? "--real-time" : "--virtual-time"
  const search = (bin: string, ...flags: ReadonlyArray<string>) =>
    JSON.parse(execute("search", time, "-w", workload, "--nemesis", nemesis, "--json", "--bin", bin, ...flags).stdout)
  const replay = () =>
    execute("test", ...(isRealTime ? [] : [time]), "--bin", twin, "--script", join(out, "script.json"))
  const describeTwin = (right: ReturnType<typeof search>) =>
    right.found ? `FAILS: ${right.kind}` : `no failure in ${right.runs} runs`

  const startedAt = performance.now()
  const { found, repeats, run, script, shrink_runs } = search(Bugs.wrongNode(name, extension), "--out", out)
  const seconds = Math.round((performance.now() - startedAt) / 1000)
  const repeated = repeats === undefined ? "–" : `${repeats.failed} of ${repeats.of}`
  const cells = [
    `${name}.${extension}`,
    ...(found ? [run, script.requests.length, shrink_runs, repeated] : ["not found", "", "", ""]),
    seconds,
    found ? (replay().status === 0 ? "yes" : "NO") : "",
    twinSeconds === "0" ? "–" : describeTwin(search(twin, "--budget", twinSeconds))
  ]
  rmSync(out, { recursive: true })
  return cells.map(String)
}

const rows = Bugs.extensions.flatMap((extension) =>
  Record.keys(Bugs.bugs)
    .filter((name) => new RegExp(pattern).test(`${name}.${extension}`) && !(isRealTime && name === "clock-ids"))
    .map((name) => Effect.sync(() => measure(name, extension)))
)
const head = [
  "node",
  "found in run",
  "requests",
  "shrunk in runs",
  "repeats",
  "seconds",
  "twin passes the script",
  "search of the twin"
]

await Effect.runPromise(values.raft === true ? Consensus.printFirstFailures : printTable(head, rows))

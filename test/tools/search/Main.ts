/**
 * Searches nodes with planted bugs, and their correct twins. `npm run bench -- search [SECONDS] [PATTERN]` prints a table: the
 * twins are searched for SECONDS (default: as long as the wrong nodes may be), and PATTERN selects files.
 */
import { spawnSync } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Effect from "effect/Effect"
import * as Record from "effect/Record"
import { printTable } from "../Results.ts"
import * as Bugs from "./Bugs.ts"

const budgetSeconds = { cjs: "120", py: "300" }
const [twinSeconds, pattern = ""] = process.argv.slice(2)

const execute = (...args: ReadonlyArray<string>) =>
  spawnSync(process.execPath, ["dist/maelstrom-gossip.cjs", ...args], { encoding: "utf8" })

const measure = (name: Bugs.Name, extension: (typeof Bugs.extensions)[number], seconds: string) => {
  const { nemesis, workload } = Bugs.bugs[name]
  const out = mkdtempSync(join(tmpdir(), "bench-search-"))
  const bin = (twin: string) => [
    "--bin",
    twin === "wrong" ? Bugs.wrongNode(name, extension) : Bugs.writeTwin(name, extension, out)
  ]
  const search = (twin: string, ...flags: ReadonlyArray<string>) =>
    JSON.parse(execute("search", "-w", workload, "--nemesis", nemesis, "--json", ...bin(twin), ...flags).stdout)
  const startedAt = performance.now()
  const wrong = search("wrong", "--budget", seconds, "--out", out)
  const elapsed = Math.round((performance.now() - startedAt) / 1000)
  const passes = execute("test", "--virtual-time", ...bin("right"), "--script", join(out, "script.json")).status === 0
  const right = search("right", "--budget", twinSeconds ?? seconds)
  const found = wrong.found ? [wrong.run, wrong.script.requests.length, wrong.shrink_runs] : ["not found", "", ""]
  const twin = right.found ? `FAILS: ${right.kind}` : `no failure in ${right.runs} runs`
  rmSync(out, { recursive: true })
  return [`${name}.${extension}`, ...found, elapsed, passes ? "yes" : "NO", twin].map(String)
}

const rows = Bugs.extensions.flatMap((extension) =>
  Record.keys(Bugs.bugs)
    .filter((name) => new RegExp(pattern).test(`${name}.${extension}`))
    .map((name) => Effect.sync(() => measure(name, extension, budgetSeconds[extension])))
)
const head = [
  "node",
  "found in run",
  "requests",
  "shrunk in runs",
  "seconds",
  "twin passes the script",
  "search of the twin"
]

Effect.runSync(printTable(head, rows))

/**
 * Compares `test` in virtual and in real time: `npm run bench -- virtual-time [WORKLOAD:FILE...]`.
 *
 * Without arguments, it times the heavy loads of Gossip Glomers, which needs `python3` and `go`. For `NAME.wasm`, the
 * native build `NAME` runs in real time. A run in real time lasts as long as its workload, so it is made only once.
 */
import { execFile, execFileSync } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { basename } from "node:path"
import * as Effect from "effect/Effect"
import { median, printTable } from "../Results.ts"

/** A node, and the flags of its test. */
interface Row {
  readonly load: string
  readonly flags: string
  readonly file: string
}

const executable = "dist/maelstrom-gossip.cjs"
const repeats = 5

const test = ({ file, flags }: Row, ...more: ReadonlyArray<string>) =>
  Effect.callback<{ readonly seconds: number; readonly stdout: string; readonly stderr: string }>((resume) => {
    const startedAt = performance.now()
    execFile(
      process.execPath,
      [executable, "test", "--json", "--bin", file, ...flags.split(" "), ...more],
      (_, stdout, stderr) => resume(Effect.succeed({ seconds: (performance.now() - startedAt) / 1000, stderr, stdout }))
    )
  })

const summarize = (stdout: string): string => {
  const { complete, net, valid } = JSON.parse(stdout)
  return `${valid === true && complete === true ? "passes" : "fails"}, ${Number(net.servers.msgs_per_op).toFixed(2)}`
}

/** Builds the Go node natively and for WebAssembly, and returns the path of the latter. */
const buildGo = Effect.gen(function* () {
  const folder = yield* Effect.acquireRelease(
    Effect.sync(() => mkdtempSync(`${tmpdir()}/virtual-time-`)),
    (made) => Effect.sync(() => rmSync(made, { recursive: true }))
  )
  const build = (name: string, env: object) =>
    execFileSync("go", ["build", "-o", `${folder}/${name}`, "test/tools/virtual-time/nodes/broadcast.go"], {
      env: { ...process.env, ...env }
    })
  build("broadcast", {})
  build("broadcast.wasm", { GOOS: "js", GOARCH: "wasm" })
  return `${folder}/broadcast.wasm`
})

const heavyRows = Effect.map(buildGo, (go): ReadonlyArray<Row> => {
  const flags = "-w broadcast --node-count 25 --time-limit 20 --rate 100 --latency 100"
  const small = "test/tools/search/nodes/no-retry.wrong"
  return [
    ...[executable, `${small}.cjs`, `${small}.py`, go].map((file) => ({ load: "3d", flags, file })),
    { load: "6c", flags: "--challenge 6c", file: "test/tools/virtual-time/nodes/registers.cjs" }
  ]
})

const toLightRow = (word: string): Row => {
  const [load = "", file = ""] = word.split(":")
  return { load, flags: `-w ${load} --node-count 5 --time-limit 30 --rate 10 --latency 20 --nemesis partition`, file }
}

const measure = Effect.fnUntraced(function* (row: Row) {
  const real = yield* test({ ...row, file: row.file.replace(/\.wasm$/, "") })
  const runs = yield* Effect.replicateEffect(test(row, "--virtual-time"), repeats)
  const seconds = median(runs.map((run) => run.seconds))
  const first = runs[0]?.stdout ?? ""
  const identical = runs.filter(({ stderr, stdout }) => stdout === first && !stderr.includes("not deterministic"))
  const times = [real.seconds, seconds, real.seconds / seconds].map((value) => value.toFixed(1))
  const name = `${row.load} ${basename(row.file)}`
  return [name, ...times, `${identical.length} of ${repeats}`, summarize(real.stdout), summarize(first)]
})

const main = Effect.gen(function* () {
  const words = process.argv.slice(2)
  const rows = words.length === 0 ? yield* heavyRows : words.map(toLightRow)
  const head = ["node", "real s", "virtual s", "times as fast", "identical runs", "real: verdict, messages", "virtual"]
  yield* printTable(head, rows.map(measure))
})

void Effect.runPromise(Effect.scoped(main))

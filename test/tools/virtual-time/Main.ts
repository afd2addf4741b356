/**
 * Compares `test` in virtual and in real time: `npm run bench -- virtual-time WORKLOAD:FILE...`.
 *
 * For `NAME.wasm`, the native build `NAME` runs in real time. The runs in real time mostly wait, so they run together.
 */
import { execFile } from "node:child_process"
import * as Effect from "effect/Effect"
import { median, printTable } from "../Results.ts"

const flags = "--node-count 5 --time-limit 30 --rate 10 --latency 20 --nemesis partition --json".split(" ")
const repeats = 10
/** Runs in real time start this far apart. Starting together would slow them, and flatter virtual time. */
const staggerMs = 3000

const test = (workload: string, file: string, ...more: ReadonlyArray<string>) =>
  Effect.callback<{ readonly seconds: number; readonly stdout: string; readonly stderr: string }>((resume) => {
    const startedAt = performance.now()
    const args = ["dist/maelstrom-gossip.cjs", "test", "-w", workload, "--bin", file, ...flags, ...more]
    execFile(process.execPath, args, (_, stdout, stderr) =>
      resume(Effect.succeed({ seconds: (performance.now() - startedAt) / 1000, stderr, stdout }))
    )
  })

const summarize = (stdout: string): string => {
  const { complete, net, valid } = JSON.parse(stdout)
  return `${valid === true && complete === true ? "passes" : "fails"}, ${Number(net.servers.msgs_per_op).toFixed(2)}`
}

const main = Effect.gen(function* () {
  const nodes = process.argv.slice(2).map((word) => word.split(":"))
  const inRealTime = yield* Effect.forEach(
    nodes,
    ([workload = "", file = ""], index) =>
      test(workload, file.replace(/\.wasm$/, "")).pipe(
        Effect.delay(index * staggerMs),
        Effect.map((real) => ({ file, real, workload }))
      ),
    { concurrency: "unbounded" }
  )
  const rows = inRealTime.map(
    Effect.fnUntraced(function* ({ file, real, workload }) {
      // Each command runs its seed twice, and warns if the two differ.
      const runs = yield* Effect.replicateEffect(test(workload, file, "--virtual-time"), repeats / 2)
      const seconds = median(runs.map((run) => run.seconds))
      const first = runs[0]?.stdout ?? ""
      const identical = runs.filter(({ stderr, stdout }) => stdout === first && !stderr.includes("not deterministic"))
      const times = [real.seconds, seconds, real.seconds / seconds].map((value) => value.toFixed(1))
      return [file, ...times, `${2 * identical.length} of ${repeats}`, summarize(real.stdout), summarize(first)]
    })
  )
  const head = ["node", "real s", "virtual s", "times as fast", "identical runs", "real: verdict, messages", "virtual"]
  yield* printTable(head, rows)
})

void Effect.runPromise(main)

/**
 * The latency that the network of `test` adds, compared with a baseline router. Both send 1,000 echo requests a second
 * to the same 25 minimal nodes, for as long as one of Maelstrom's exercises takes.
 */
import { execFileSync } from "node:child_process"
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import { quantiles } from "../../../src/harness/checker/Quantiles.ts"
import type { Figure } from "./Figure.ts"

const nodes = 25
const rate = 1000
const seconds = 20

const decodeTimes = Schema.decodeSync(Schema.fromJsonString(Schema.Array(Schema.Finite)))

const decodeOperation = Schema.decodeSync(
  Schema.fromJsonString(Schema.Struct({ invoked: Schema.Finite, completed: Schema.Finite }))
)

/** The 99th percentile. */
const p99 = (times: ReadonlyArray<number>): number => quantiles(times)?.["0.99"] ?? Number.NaN

const node = (args: ReadonlyArray<string | number>): string =>
  execFileSync(process.execPath, args.map(String), {
    encoding: "utf8",
    maxBuffer: 100_000_000,
    stdio: ["ignore", "pipe", "ignore"]
  })

/** The figure. `executable` is this project's, `router` the baseline, and `echoNode` the node program. */
export const make = Effect.fnUntraced(function* (executable: string, router: string, echoNode: string) {
  const folder = yield* Effect.acquireRelease(
    Effect.sync(() => mkdtempSync(join(tmpdir(), "maelstrom-gossip-"))),
    (made) => Effect.sync(() => rmSync(made, { recursive: true }))
  )
  const program = join(folder, "node")
  writeFileSync(program, `#!/bin/sh\nexec '${process.execPath}' '${echoNode}'\n`)
  chmodSync(program, 0o755)
  const out = join(folder, "run")
  const figure: Figure<never> = {
    name: `test, ${nodes} nodes, ${rate}/s: 99 % of answers`,
    unit: "ms",
    limit: 4,
    runs: 5,
    ours: Effect.sync(() => {
      const flags = ["-w", "echo", "--node-count", nodes, "--rate", rate, "--time-limit", seconds]
      node([executable, "test", "--bin", program, ...flags, "--out", out, "--force"])
      const lines = readFileSync(join(out, "operations.jsonl"), "utf8").trimEnd().split("\n")
      return p99(lines.map((line) => decodeOperation(line)).map(({ completed, invoked }) => completed - invoked))
    }),
    baseline: Effect.sync(() => p99(decodeTimes(node([router, program, nodes, rate, 1000 * seconds]))))
  }
  return figure
})

/**
 * `npm run bench`: the node and the simulator, each figure beside its baseline. Exits with code 1 if one exceeds its limit.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as Effect from "effect/Effect"
import type * as Scope from "effect/Scope"
import { printTable } from "../Results.ts"
import * as Children from "./Children.ts"
import * as Figure from "./Figure.ts"
import * as Heap from "./Heap.ts"
import * as Lines from "./Lines.ts"
import * as Reads from "./Reads.ts"
import * as Routing from "./Routing.ts"
import * as Simulations from "./Simulations.ts"

// This file is run as a bundle in node_modules/.cache/bench.
const resolveFromBundle = (path: string) => fileURLToPath(new URL(path, import.meta.url))
const executable = resolveFromBundle("../../../dist/maelstrom-gossip.cjs")
const node = [executable]
const bare = [resolveFromBundle("Bare.mjs")]
const idle = ["-e", "process.stdin.resume()"]

const broadcasts = 200_000

const inputFile = Effect.acquireRelease(
  Effect.sync(() => {
    const directory = mkdtempSync(join(tmpdir(), "maelstrom-gossip-"))
    const path = join(directory, "broadcasts.in")
    const lines = Array.from({ length: broadcasts }, (_, value) => Lines.broadcast(value))
    writeFileSync(path, `${[Lines.init, ...lines].join("\n")}\n`)
    return { directory, path }
  }),
  ({ directory }) => Effect.sync(() => rmSync(directory, { recursive: true }))
)

const main = Effect.gen(function* () {
  const { path } = yield* inputFile
  const init = `${Lines.init}\n`
  yield* printTable<Error, Scope.Scope>(Figure.header, [
    Figure.measure({
      name: "200,000 broadcasts, whole process",
      unit: "ms",
      limit: 1.75,
      runs: 21,
      ours: Children.runToExit(node, path),
      baseline: Children.runToExit(bare, path)
    }),
    Figure.measure({
      name: "start to init_ok",
      unit: "ms",
      limit: 3,
      runs: 21,
      ours: Children.untilAnswer(node, init),
      baseline: Children.untilExit(idle, init)
    }),
    Figure.measure({
      name: "resident memory after init_ok",
      unit: "MiB",
      limit: 1.5,
      runs: 5,
      ours: Children.memoryAfterAnswer(node, init),
      baseline: Children.memoryIdle(idle)
    }),
    Effect.flatMap(Reads.make, Figure.measure),
    Figure.measure(Heap.figure),
    ...(yield* Simulations.figures).map(Figure.measure),
    Effect.flatMap(
      Routing.make(executable, resolveFromBundle("Router.mjs"), resolveFromBundle("EchoNode.mjs")),
      Figure.measure
    )
  ])
  yield* Simulations.whereTimeGoes
}).pipe(Effect.scoped)

NodeRuntime.runMain(main)

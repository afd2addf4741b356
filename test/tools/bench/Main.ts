/**
 * `npm run bench`: the node and the simulator, each figure beside its baseline. Exits with code 1 if one exceeds its limit.
 *
 * `--only process,heap` selects figures. `--against DIST` instead compares the simulator with that of another build.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { devNull, tmpdir } from "node:os"
import { basename, join } from "node:path"
import { fileURLToPath } from "node:url"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import type * as Scope from "effect/Scope"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import { printTable } from "../Results.ts"
import * as Benchmark from "../service/Benchmark.ts"
import * as Children from "./Children.ts"
import * as Figure from "./Figure.ts"
import * as Heap from "./Heap.ts"
import * as Lines from "./Lines.ts"
import * as Reads from "./Reads.ts"
import * as Repairs from "./Repairs.ts"
import * as Routing from "./Routing.ts"
import * as Simulations from "./Simulations.ts"
import * as Spreads from "./Spreads.ts"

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

type Figures = Effect.Effect<ReadonlyArray<Figure.Figure<Error>>, Error, Scope.Scope>

const init = `${Lines.init}\n`

const wholeProcess: Figures = Effect.map(inputFile, ({ path }) => [
  {
    name: "200,000 broadcasts, whole process",
    unit: "ms",
    limit: 2.9,
    runs: 21,
    ours: Children.runToExit(node, path),
    baseline: Children.runToExit(bare, path)
  },
  {
    name: "start to init_ok",
    unit: "ms",
    limit: 3.75,
    runs: 21,
    ours: Children.untilAnswer(node, init),
    baseline: Children.untilExit(idle, init)
  },
  {
    name: "start to init_ok with flags, beside no flags",
    unit: "ms",
    limit: 1.1,
    runs: 21,
    ours: Children.untilAnswer([...node, "--profile", "fast", "--fanout", "3"], init),
    baseline: Children.untilAnswer(node, init)
  },
  {
    name: "resident memory after init_ok",
    unit: "MiB",
    limit: 1.5,
    runs: 5,
    ours: Children.memoryAfterAnswer(node, init),
    baseline: Children.memoryIdle(idle)
  }
])

const routing = Routing.make(executable, resolveFromBundle("Router.mjs"), resolveFromBundle("EchoNode.mjs"))

const groups: ReadonlyArray<{ readonly name: string; readonly figures: Figures }> = [
  { name: "process", figures: wholeProcess },
  { name: "read", figures: Effect.all([Reads.make]) },
  { name: "heap", figures: Effect.succeed([Heap.figure]) },
  { name: "repair", figures: Effect.succeed([Repairs.figure]) },
  { name: "simulator", figures: Simulations.figures },
  { name: "spread", figures: Effect.succeed(Spreads.figures(executable)) },
  { name: "routing", figures: Effect.all([routing]) }
]

/** The standard run of `simulate`, from spawn to exit, beside that of the build in the folder `dist`. */
const against = (dist: string): Figure.Figure<Error> => {
  const simulate = "simulate --node-count 25 --rate 100 --time-limit 20 --latency 100".split(" ")
  return {
    name: `standard run, whole process, beside ${dist}`,
    unit: "ms",
    limit: 1.1,
    runs: 11,
    ours: Children.runToExit([executable, ...simulate], devNull),
    baseline: Children.runToExit([join(dist, basename(executable)), ...simulate], devNull)
  }
}

const command = Command.make(
  "npm run bench --",
  {
    selected: Benchmark.selection("only", groups),
    dist: Flag.String("against").pipe(
      Flag.optional,
      Flag.withDescription("Only compares the simulator with that in the dist folder of another build")
    )
  },
  Effect.fnUntraced(function* ({ dist, selected }) {
    if (Option.isSome(dist)) return yield* printTable(Figure.header, [Figure.measure(against(dist.value))])
    const figures = yield* Effect.forEach(selected, (group) => group.figures)
    yield* printTable(Figure.header, figures.flat().map(Figure.measure))
    if (selected.some(({ name }) => name === "simulator")) yield* Simulations.whereTimeGoes
  })
)

Benchmark.runMain(Command.run(command, { version: "" }))

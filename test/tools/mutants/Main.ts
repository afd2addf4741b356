/**
 * Mutation testing of the pure core: plants random small bugs in a copy of the checkout, one at a time, and shows which of them the quick
 * tests do not catch.
 *
 * The quick tests first run once with a probe in the place of every mutant. A mutant then faces only the tests that reach its place.
 */
import { readdirSync } from "node:fs"
import { dirname, join } from "node:path"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as NodeServices from "@effect/platform-node/NodeServices"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import manifest from "../../../package.json" with { type: "json" }
import { number } from "../../../src/cli/flags/Flags.ts"
import * as Range from "../../../src/node/text/Range.ts"
import * as Copy from "./Copy.ts"
import type { Outcome } from "./Exchange.ts"
import * as Mutants from "./Mutants.ts"

/** The pure core. The nearest tests of a file are in the folder of `test` that has the name of its room. */
const core = [
  /^src\/node\/gossip\/(primitives|replication|transitions)\//,
  /^src\/node\/runtime\/loop\/Dispatcher\.ts/,
  /^src\/service\/map\/(?!(Announcer|Reader|ReplicatedMap|Watchers)\.ts)/,
  /^src\/service\/nats\/membership\//,
  /^src\/service\/journal\/(Reader|Records|Recovery|TornWrite)\.ts/,
  /^src\/harness\/search\/(Descent|Edits|Passes|Shrinker|Timing)\.ts/
]

const flags = {
  seed: number("seed", Range.integer(0, 1_000_000_000)).pipe(
    Flag.withDefault(1),
    Flag.withDescription("The seed of the draw, 0 to 1,000,000,000 (1)")
  ),
  count: number("count", Range.integer(1, 1_000_000)).pipe(
    Flag.withDefault(100),
    Flag.withDescription("How many mutants are drawn, 1 to 1,000,000 (100)")
  ),
  source: Flag.String("source").pipe(
    Flag.withDefault("src"),
    Flag.withDescription("Draw only from the files whose paths begin with this (src)")
  ),
  tests: Flag.String("tests").pipe(
    Flag.withDefault(""),
    Flag.withDescription("Run only the tests whose paths contain this (all quick tests)")
  ),
  jobs: number("jobs", Range.integer(1, 256)).pipe(
    Flag.withDefault(1),
    Flag.withDescription("How many mutants are tested in parallel, 1 to 256 (1)")
  )
}

/** Most mutants fail a test that takes less than this. */
const cheapMs = 50

/** Tests that take longer are left out. They are few, and would take half of the time that a survivor costs. */
const maxCpuMs = 1000

/** The tests that reach a mutant, in the order in which it faces them: the nearest cheap ones, the other near ones, and the rest. */
const roundsOf = (mutant: Mutants.Mutant, all: ReadonlyArray<Mutants.Mutant>, tests: ReadonlyArray<Outcome>) => {
  const reaching = (matches: (other: Mutants.Mutant) => boolean) => {
    const isMatch = all.map(matches)
    return tests.filter(({ cpuMs, reached }) => cpuMs <= maxCpuMs && reached.some((index) => isMatch[index]))
  }
  // A constant may matter to any test of its file. If that has no functions, it may matter to any test of its folder.
  const hasFunctions = all.some(({ file, isInFunction }) => file === mutant.file && isInFunction)
  const related = mutant.isInFunction
    ? reaching((other) => other === mutant)
    : reaching(({ file }) => (hasFunctions ? file === mutant.file : dirname(file) === dirname(mutant.file)))
  const room = join("test", ...mutant.file.split("/").slice(1, 3))
  const roundOf = ({ cpuMs, file }: Outcome) => (file.startsWith(room) ? Number(cpuMs > cheapMs) : 2)
  return [0, 1, 2].map((round) => related.filter((test) => roundOf(test) === round)).filter(({ length }) => length > 0)
}

/** What catches a mutant; undefined if it survives. */
const judge = Effect.fnUntraced(function* (
  copy: string,
  mutant: Mutants.Mutant,
  rounds: ReadonlyArray<ReadonlyArray<Outcome>>
) {
  yield* Copy.edit(copy, mutant.file, (source) => Mutants.apply(source, mutant))
  for (const round of rounds) {
    const failure = yield* Copy.firstFailure(copy, round)
    if (failure !== undefined) return failure
  }
  return undefined
}, Effect.scoped)

const describe = ({ file, line, original, replacement }: Mutants.Mutant): string =>
  `${file}:${line}: ${[original, replacement].map((text) => text.replaceAll(/\s+/g, " ").slice(0, 120)).join(" → ")}`

const run = Command.make(
  "npm run soak -- mutants",
  flags,
  Effect.fnUntraced(function* ({ count, jobs, seed, source, tests: filter }) {
    const first = yield* Copy.make
    const copies = [first, ...(yield* Effect.replicateEffect(Copy.make, jobs - 1))]
    const files = readdirSync("src", { recursive: true, encoding: "utf8" })
      .map((name) => join("src", name))
      .filter((file) => file.endsWith(".ts") && file.startsWith(source) && core.some((pattern) => pattern.test(file)))
      .toSorted()
    const all = files.flatMap((file) => Mutants.find(file, Copy.read(first, file)))
    const drawn = Mutants.draw(all, seed, count)
    yield* Console.log(`${drawn.length} of ${all.length} mutants in ${files.length} files, seed ${seed}`)

    const tests = yield* Effect.forEach(files, (file) =>
      Copy.edit(first, file, (text) => Mutants.instrument(file, text, all))
    ).pipe(Effect.andThen(Copy.passingTests(first, filter === "" ? [] : [filter])), Effect.scoped)
    yield* Console.log(`${tests.length} tests pass without a mutant`)

    const queue = drawn.values()
    let caught = 0
    const work = Effect.fnUntraced(function* (copy: string) {
      for (const mutant of queue) {
        const rounds = roundsOf(mutant, all, tests)
        const failure = yield* judge(copy, mutant, rounds)
        if (failure !== undefined) caught++
        yield* Console.log(
          failure === undefined
            ? `SURVIVED ${describe(mutant)}\n  reached by ${rounds.flat().length} tests`
            : `caught   ${describe(mutant)}\n  by ${failure}`
        )
      }
    })
    yield* Effect.forEach(copies, work, { concurrency: "unbounded" })
    yield* Console.log(`${caught} of ${drawn.length} mutants were caught`)
  }, Effect.scoped)
).pipe(Command.withDescription("Plants random bugs in the pure core, and shows which of them the quick tests miss"))

Command.run(run, { version: manifest.version }).pipe(Effect.provide(NodeServices.layer), NodeRuntime.runMain)

/**
 * A temporary copy of the checkout, in which source files are changed and tests are run.
 */
import { strictEqual } from "node:assert/strict"
import { execFileSync, spawn } from "node:child_process"
import * as Fs from "node:fs"
import { tmpdir } from "node:os"
import { join, resolve } from "node:path"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import { type Outcome, outcomesFile, selectionFile } from "./Exchange.ts"

/** Makes a copy of the files that git does not ignore, and returns its path. It has no `dist`, so tests of the executable fail there. */
export const make = Effect.acquireRelease(
  Effect.sync(() => {
    const copy = Fs.mkdtempSync(join(tmpdir(), "mutants-"))
    const listed = execFileSync("git", ["ls-files", "-z", "--cached", "--others", "--exclude-standard"])
    for (const file of listed.toString().split("\0").filter(Fs.existsSync)) Fs.cpSync(file, join(copy, file))
    Fs.symlinkSync(resolve("node_modules"), join(copy, "node_modules"))
    return copy
  }),
  (copy) => Effect.sync(() => Fs.rmSync(copy, { recursive: true, force: true }))
)

export const read = (copy: string, file: string): string => Fs.readFileSync(join(copy, file), "utf8")

/** Changes a file until the scope closes. */
export const edit = (copy: string, file: string, change: (source: string) => string) =>
  Effect.acquireRelease(
    Effect.sync(() => {
      const source = read(copy, file)
      Fs.writeFileSync(join(copy, file), change(source))
      return source
    }),
    (source) => Effect.sync(() => Fs.writeFileSync(join(copy, file), source))
  )

/** Runs vitest. The limit is on CPU time, so that a busy machine does not make a mutant look caught. */
const runVitest = Effect.fnUntraced(function* (copy: string, args: ReadonlyArray<string>, cpuSeconds: number) {
  Fs.writeFileSync(join(copy, outcomesFile), "")
  const script = `ulimit -c 0; ulimit -t ${Math.ceil(cpuSeconds)}; exec node_modules/.bin/vitest run "$@"`
  const hasPassed = yield* Effect.callback<boolean>((resume) => {
    const config = ["--config", "test/tools/mutants/vitest.config.ts", "--root", "."]
    const child = spawn("sh", ["-c", script, "sh", ...config, ...args], { cwd: copy, stdio: "ignore", detached: true })
    child.on("exit", (code) => resume(Effect.succeed(code === 0)))
    return Effect.sync(() => child.pid !== undefined && process.kill(-child.pid, "SIGKILL")).pipe(Effect.asVoid)
  })
  const lines = read(copy, outcomesFile).split("\n").slice(0, -1)
  return { hasPassed, outcomes: lines.map((line): Outcome => JSON.parse(line)) }
})

/** Runs the quick tests whose paths match a filter, or all, and returns those that pass. */
export const passingTests = (copy: string, filters: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<Outcome>> =>
  Effect.map(runVitest(copy, filters, 3600), ({ outcomes }) => outcomes.filter(({ hasFailed }) => !hasFailed))

const cpuMsOf = (tests: ReadonlyArray<Outcome>): number => tests.reduce((sum, { cpuMs }) => sum + cpuMs, 0)

/** The files of these tests. Those whose tests are cheapest on average come first. */
const filesOf = (tests: ReadonlyArray<Outcome>): ReadonlyArray<string> =>
  Object.entries(Arr.groupBy(tests, ({ file }) => file))
    .toSorted(([, a], [, b]) => cpuMsOf(a) / a.length - cpuMsOf(b) / b.length)
    .map(([file]) => file)

/** Runs these tests up to the first failure, and describes it. Undefined if all pass. */
export const firstFailure = Effect.fnUntraced(function* (copy: string, tests: ReadonlyArray<Outcome>) {
  Fs.writeFileSync(join(copy, selectionFile), tests.map(({ id }) => id).join("\n"))
  const expectedSeconds = cpuMsOf(tests) / 1000
  const files = filesOf(tests)
  const { hasPassed, outcomes } = yield* runVitest(
    copy,
    ["--bail=1", ...files],
    20 + files.length + 3 * expectedSeconds
  )
  if (hasPassed) {
    strictEqual(outcomes.length, tests.length, "vitest has not run the tests that were selected")
    return undefined
  }
  const failed = outcomes.find(({ hasFailed }) => hasFailed)
  return failed === undefined ? "a hang or a crash" : `${failed.file}: ${failed.name}`
})

/**
 * Runs inside vitest, before each test file. It skips the tests that are not selected, and records the outcome of the others.
 */
import { appendFileSync, existsSync, readFileSync } from "node:fs"
import { beforeEach } from "vitest"
import { outcomesFile, type Outcome, selectionFile } from "./Exchange.ts"

const selected = existsSync(selectionFile) ? new Set(readFileSync(selectionFile, "utf8").split("\n")) : undefined

/** For each mutant, how many tests of this file had begun when it was last reached; -1 if it never was. */
const lastReached = new Int32Array(2 ** 15).fill(-1)
let begun = 0

Object.assign(globalThis, {
  reachMutant: (index: number, value: unknown) => {
    lastReached[index] = begun
    return value
  }
})

/** The mutants that a test has reached. What the file has computed before its first test may serve any of them. */
const reachedSince = (number: number): ReadonlyArray<number> => {
  const indices: Array<number> = []
  lastReached.forEach((last, index) => (last === 0 || last >= number) && indices.push(index))
  return indices
}

const cpuMs = () => (process.cpuUsage().user + process.cpuUsage().system) / 1000

beforeEach(({ onTestFinished, skip, task }) => {
  if (selected?.has(task.id) === false) skip()
  const number = ++begun
  const beganMs = cpuMs()
  onTestFinished(() => {
    const outcome: Outcome = {
      id: task.id,
      file: task.file.name,
      name: task.name,
      hasFailed: task.result?.state === "fail",
      cpuMs: cpuMs() - beganMs,
      reached: reachedSince(number)
    }
    appendFileSync(outcomesFile, `${JSON.stringify(outcome)}\n`)
  })
})

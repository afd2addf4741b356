/**
 * Runs every small start, or those whose numbers are given. It prints the violations, and then exits with code 1.
 */
import { availableParallelism } from "node:os"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Workers from "../soak/Workers.ts"
import type { check } from "./Check.ts"
import { all } from "./Starts.ts"

const progressInterval = 500

const given = process.argv.slice(2).map(Number)
const indexes = given.length > 0 ? given : [...all.keys()]

const main = Effect.gen(function* () {
  if (!indexes.every((index) => index in all)) {
    process.exitCode = 2
    return yield* Console.error(`Use npm run soak -- starts [NUMBER…], with numbers from 0 to ${all.length - 1}.`)
  }
  let done = 0
  let failed = 0
  let excused = 0
  yield* Stream.runForEach(
    Workers.reports<ReturnType<typeof check>>(new URL("Worker.mjs", import.meta.url), availableParallelism(), indexes),
    Effect.fnUntraced(function* ({ isExcused, problems }) {
      for (const problem of problems) yield* Console.log(problem)
      if (problems.length > 0) failed++
      if (isExcused) excused++
      if (++done % progressInterval !== 0 && done !== indexes.length) return
      yield* Console.log(`${done} starts, ${failed} failed; in ${excused}, a node had heard of no data`)
    })
  )
  if (failed > 0) process.exitCode = 1
})

NodeRuntime.runMain(main)

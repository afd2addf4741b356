/**
 * One seed gives one trace, byte for byte, regardless of the environment and the load.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { simulate as simulateHere, simulation } from "../cli/CommandLine.ts"
import { emptyFolder, file, live, type Options, run, start } from "./Executable.ts"

const simulate = (flags: string, options: Options = {}) => run("", { ...options, args: simulation(flags) })

const faulty =
  "--node-count 7 --rate 60 --time-limit 4 --latency 30 --latency-dist exponential --nemesis-interval 0.7 " +
  "--nemesis partition,one-way,loss,duplicate,reorder,pause,crash,amnesia,clock --seed 3"

describe("the environment of a run", () => {
  it.live("time zones and a busy machine change nothing in a run", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        yield* simulateHere(`${faulty} --out ${folder}`)
        const expected = yield* file(folder, "messages.jsonl")
        assert.isAbove(expected.split("\n").length, 1000)
        // The concurrent runs keep the machine busy for each other.
        const others = yield* Effect.forEach(
          [{ TZ: "Pacific/Kiritimati", LANG: "ar_EG.UTF-8" }, { TZ: "America/St_Johns" }, { TZ: "Asia/Kathmandu" }],
          Effect.fnUntraced(function* (env) {
            const other = yield* emptyFolder
            yield* simulate(`${faulty} --out ${other}`, { env })
            return yield* file(other, "messages.jsonl")
          }),
          { concurrency: "unbounded" }
        )
        for (const other of others) assert.strictEqual(other, expected)
      })
    )
  )

  it.live("SIGSTOP and SIGCONT in the middle of a run do not change its results", () =>
    live(
      Effect.gen(function* () {
        const flags = `${faulty} --json --runs 3`
        const stopped = yield* start({ args: simulation(flags) })
        // Each line is printed once the next run has begun.
        const begun = yield* Effect.forEach([1, 2], () =>
          Effect.gen(function* () {
            const line = yield* stopped.next
            yield* stopped.signal("SIGSTOP")
            yield* Effect.sleep(300)
            yield* stopped.signal("SIGCONT")
            return line
          })
        )
        const { lines } = yield* stopped.rest
        assert.deepStrictEqual([...begun, ...lines], (yield* simulateHere(flags)).lines)
      })
    )
  )
})

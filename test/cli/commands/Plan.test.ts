/**
 * The `plan` command: output and exit codes.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { live } from "../../process/Executable.ts"
import { assertMentions } from "../../Mentions.ts"
import { plan, slow } from "./Planning.ts"

/** Asserts that no line is longer than 80 columns. */
const assertFits = (text: string) =>
  assert.deepStrictEqual(
    text.split("\n").filter((line) => line.length > 80),
    []
  )

const small = "--node-count 5 --rate 50 --latency 20 --time-limit 5"

describe("plan", () => {
  it.live("plan prints flags, their predicted cost, and the simulated measurements", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stderr, stdout } = yield* plan(`${small} --median-ms 200 --max-ms 300 --check`)
        assert.strictEqual(stderr, "")
        assert.strictEqual(exitCode, 0)
        assert.match(stdout, /\n {2}--fanout 0 --meeting-ms \d+ --hosts 1 --attendance 1\n/)
        assert.match(stdout, /limit +predicted +measured\n/)
        assert.match(stdout, /\nstable, at most ms +300 +\d+ +\d+\n/)
        assertFits(stdout)
      })
    )
  )

  it.live("plan reports that no settings meet the limits, prints the nearest, and exits with code 1", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stderr, stdout } = yield* plan(`${small} --median-ms 200 --max-ms 20`)
        assert.strictEqual(exitCode, 1)
        assertMentions(stdout, "no settings", "nearest")
        assertMentions(stderr, "cannot", "200 ms", "20 ms")
        assertFits(stderr)
      })
    )
  )

  it.live("with --check, a plan that exceeds a limit in simulation exits with code 1 despite the forecast", () =>
    live(
      Effect.gen(function* () {
        const flags = `${slow} --median-ms 700 --max-ms 700`
        const predicted = yield* plan(flags)
        assert.strictEqual(predicted.exitCode, 0)
        assertMentions(predicted.stdout, "fewest", "within the limits")
        const { exitCode, stderr, stdout } = yield* plan(`${flags} --check`)
        assert.strictEqual(exitCode, 1)
        assertMentions(stdout, "fewest", "forecast", "simulation exceeds")
        assertMentions(stderr, "3", "exceed", "700 ms", "700 ms")
        assertFits(stdout)
        assertFits(stderr)
      })
    )
  )

  it.live("plan refuses a --down that leaves no node up", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stderr } = yield* plan(`${small} --median-ms 200 --max-ms 300 --down 5`)
        assert.strictEqual(exitCode, 2)
        assertMentions(stderr, "--down", "5 nodes")
      })
    )
  )
})

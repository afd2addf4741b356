/** The `plan` command, with plans that take long to find or to simulate. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../../Mentions.ts"
import { live } from "../../process/Executable.ts"
import { plan, slow } from "./Planning.ts"

describe("plan", () => {
  it.live("plan meets the limits of Gossip Glomers' challenge 3d when simulated", () =>
    live(
      Effect.gen(function* () {
        const { exitCode } = yield* plan(
          "--rate 100 --latency 100 --median-ms 400 --max-ms 600 --time-limit 10 --check"
        )
        assert.strictEqual(exitCode, 0)
      })
    )
  )

  it.live("with --check, a plan that meets the limits in simulation exits with code 0 despite the forecast", () =>
    live(
      Effect.gen(function* () {
        const flags = `${slow} --latency-dist uniform --median-ms 1000 --max-ms 1000`
        const predicted = yield* plan(flags)
        assert.strictEqual(predicted.exitCode, 1)
        const { exitCode, stderr, stdout } = yield* plan(`${flags} --check`)
        assert.strictEqual(stderr, "")
        assert.strictEqual(exitCode, 0)
        assertMentions(stdout, "nearest", "forecast", "simulation is within")
      })
    )
  )
})

import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as TestClock from "effect/testing/TestClock"
import * as Searches from "../../../src/cli/runs/Searches.ts"
import { Unsupported } from "../../../src/harness/drivers/lockstep/Unsupported.ts"
import type { Script } from "../../../src/harness/search/Script.ts"
import { failure, outcomeOf, script } from "../../harness/search/Outcomes.ts"

/** The error with which a search of two runs ends. */
const errorOf = Effect.fnUntraced(
  function* (workers: Searches.Workers<never, never>, timeMs: number) {
    const subject: Searches.Subject<never, never> = {
      start: () => Effect.succeed(workers),
      simplify: () => [],
      writeRun: () => Effect.void,
      replayCommand: (file) => file
    }
    return yield* Effect.flip(
      Searches.execute(subject, {
        scriptOf: (seed) => ({ ...script, seed }),
        fixedOf: () => ({}),
        budget: { runs: 2, timeMs },
        shrinkMs: 200,
        jobs: 2,
        folder: yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped(),
        isJson: true
      })
    )
  },
  Effect.provide(NodeServices.layer),
  TestClock.withLive
)

it.effect("a failure that was found is reported although virtual time cannot make another run", () =>
  Effect.gen(function* () {
    const unsupported = new Unsupported({ subject: "n0", reason: "starts a child process", advice: undefined })
    const trial = ({ seed }: Script) =>
      seed === 1 ? Effect.delay(Effect.succeed(outcomeOf(failure)), 10) : Effect.delay(Effect.fail(unsupported), 50)
    assert.strictEqual((yield* errorOf({ trial }, Infinity))._tag, "RunFailed")
  })
)

it.effect("a search whose time is over during a recheck has no result, and shows what it saw", () =>
  Effect.gen(function* () {
    const trial = () => Effect.succeed(outcomeOf({ ...failure, isDoubtful: true, evidence: ["value 7 is lost"] }))
    const error = yield* errorOf({ trial, guard: { trial, candidate: trial, recheck: () => Effect.never } }, 1000)
    assert.strictEqual(error._tag, "NoResult")
    assert.include(error.message, "value 7 is lost")
  })
)

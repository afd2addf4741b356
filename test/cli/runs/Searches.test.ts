import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as TestClock from "effect/testing/TestClock"
import * as Searches from "../../../src/cli/runs/Searches.ts"
import { Unsupported } from "../../../src/harness/drivers/lockstep/Unsupported.ts"
import type { Script } from "../../../src/harness/search/Script.ts"
import { failure, outcomeOf, script } from "../../harness/search/Outcomes.ts"

it.effect("a failure that was found is reported although virtual time cannot make another run", () =>
  Effect.gen(function* () {
    const unsupported = new Unsupported({ subject: "n0", reason: "starts a child process", advice: undefined })
    const trial = ({ seed }: Script) =>
      seed === 1 ? Effect.delay(Effect.succeed(outcomeOf(failure)), 10) : Effect.delay(Effect.fail(unsupported), 50)
    const subject: Searches.Subject<never, never> = {
      start: () => Effect.succeed({ trial }),
      simplify: () => [],
      writeRun: () => Effect.void,
      replayCommand: (file) => file
    }
    const error = yield* Effect.flip(
      Searches.execute(subject, {
        scriptOf: (seed) => ({ ...script, seed }),
        fixedOf: () => ({}),
        budget: { runs: 2, timeMs: Infinity },
        shrinkMs: 1000,
        jobs: 2,
        folder: yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped(),
        isJson: true
      })
    )
    assert.strictEqual(error._tag, "RunFailed")
  }).pipe(Effect.provide(NodeServices.layer), TestClock.withLive)
)

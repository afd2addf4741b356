/** The periodic check of an idle journal, in real time. */
import * as Fs from "node:fs"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileJournal from "../../../src/service/journal/FileJournal.ts"
import { emptyFolder, live } from "../../process/Executable.ts"
import { open } from "./Machine.ts"

describe.concurrent("a journal in a real folder", () => {
  it.live("an idle node ends when its folder is removed", () =>
    live(
      Effect.gen(function* () {
        const folder = `${yield* emptyFolder}/data`
        const error = yield* open.pipe(
          Effect.map(() => Fs.rmSync(folder, { recursive: true })),
          Effect.andThen(Effect.sleep("30 seconds")),
          FileJournal.keepIn({ folder }),
          Effect.flip
        )
        assert.include(error.message, "removed")
      })
    )
  )
})

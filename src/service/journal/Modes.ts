/**
 * A journal's folder and files are for their owner alone.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { reasonOf } from "./JournalError.ts"

/** The mode of new files. */
export const file = 0o600

/** The mode of new folders. */
export const folder = 0o700

/** Sets the mode of a path that is open to others. Only its owner may, so a failure is a warning: the journal works all the same. */
export const restrict = Effect.fnUntraced(
  function* (path: string, mode: number) {
    const fs = yield* FileSystem.FileSystem
    if (((yield* fs.stat(path)).mode & 0o077) !== 0) yield* fs.chmod(path, mode)
  },
  (effect, path) =>
    Effect.catch(effect, (error) => Effect.logWarning(`${path} stays open to other users (${reasonOf(error)})`))
)

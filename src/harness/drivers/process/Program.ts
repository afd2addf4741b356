/**
 * Explains why an executable does not run. The operating system reports several different mistakes with the same error
 * code. Worse, a script without a shebang is run by the shell, whose errors puzzle an author who wrote another
 * language.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Stream from "effect/Stream"

/** How much of the file is inspected. The file counts as binary if these bytes include a NUL. */
const headBytes = 200

const exampleShebang = "#!/usr/bin/env python3"

/** Inspects a file, to diagnose a later failure to run it. */
export const inspect = Effect.fnUntraced(function* (file: string) {
  const fs = yield* FileSystem.FileSystem
  const type = yield* Effect.orElseSucceed(
    Effect.map(fs.stat(file), (info) => info.type),
    () => undefined
  )
  const text =
    type === "File"
      ? yield* fs.stream(file, { bytesToRead: headBytes }).pipe(
          Stream.decodeText,
          Stream.mkString,
          Effect.orElseSucceed(() => "\0")
        )
      : "\0"
  const [first = ""] = text.split("\n")
  const hasShebang = first.startsWith("#!")
  const reasons = new Map([
    [
      "ENOENT",
      type === undefined
        ? "there is no such file"
        : hasShebang
          ? `its shebang, ${JSON.stringify(first)}, names an interpreter that does not exist`
          : "its dynamic loader or interpreter is missing"
    ],
    ["EACCES", type === "Directory" ? "it is a folder" : "it is not executable; run chmod +x on it"],
    ["ENOEXEC", `it is not a program; a script needs a shebang such as ${exampleShebang}`]
  ])
  return {
    /** Explains a spawn error by its code; undefined if there is nothing to add to the error's own message. */
    explainSpawnError: (code: string): string | undefined => reasons.get(code),
    /** A hint to append to an exit message; empty if there is none. */
    exitHint:
      hasShebang || text.includes("\0") ? "" : `; a shell ran it, because it has no shebang such as ${exampleShebang}`
  }
})

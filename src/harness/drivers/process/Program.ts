/**
 * The file of a program, and why it does not run. The operating system has one reason for several mistakes. What is worse, a text that
 * does not name its program is run by a shell, whose errors puzzle people who wrote it in another language.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Stream from "effect/Stream"

/** How much of a file is read, in bytes. Binary files have a zero by then. */
const beginning = 200

const example = "#!/usr/bin/env python3"

/** Reads what a file looks like to whoever starts it. */
export const read = Effect.fnUntraced(function* (file: string) {
  const fs = yield* FileSystem.FileSystem
  const type = yield* Effect.orElseSucceed(
    Effect.map(fs.stat(file), (info) => info.type),
    () => undefined
  )
  const text =
    type === "File"
      ? yield* fs.stream(file, { bytesToRead: beginning }).pipe(
          Stream.decodeText,
          Stream.mkString,
          Effect.orElseSucceed(() => "\0")
        )
      : "\0"
  const [first = ""] = text.split("\n")
  const isScript = first.startsWith("#!")
  const reasons = new Map([
    [
      "ENOENT",
      type === undefined
        ? "there is no such file"
        : isScript
          ? `its first line, ${JSON.stringify(first)}, names a program that is not there`
          : "the system lacks what it needs to run"
    ],
    ["EACCES", type === "Directory" ? "it is a folder" : "it may not be executed; chmod +x permits it"],
    ["ENOEXEC", `it is no program; the first line of a script is one like ${example}`]
  ])
  return {
    /** Why it did not start, by the code of the error; undefined if only the error itself can tell. */
    refusal: (code: string): string | undefined => reasons.get(code),
    /** What explains that it ended, in words that follow that; empty if nothing does. */
    excuse: isScript || text.includes("\0") ? "" : `; a shell ran it, because its first line is none like ${example}`
  }
})

/** Runs `import --dry-run` on a table, and reads its advice. */
import { execFileSync } from "node:child_process"
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { emptyFolder, live } from "../../process/Executable.ts"
import { ask } from "./Ask.ts"

export type Flags = ReadonlyArray<string>

/** In a text, `@7` stands for the address 192.0.2.7. */
export const expand = (text: string): string => text.replaceAll(/@(?=\d)/g, "192.0.2.")

/** Returns the keys in the short form of `expand`. */
export const dryRun = (input: Buffer | string, ...flags: Flags) =>
  live(
    Effect.gen(function* () {
      const file = `${yield* emptyFolder}/table`
      yield* (yield* FileSystem.FileSystem).writeFile(file, Buffer.isBuffer(input) ? input : Buffer.from(expand(input)))
      const { exitCode, stderr, stdout } = yield* ask("no://node", ["import", "--dry-run", "--value=1", ...flags, file])
      const keys = stdout.replaceAll("192.0.2.", "@").trim().replaceAll("\n", " ")
      return { exitCode, keys, stderr }
    })
  )

/** The arguments that a shell makes of the flag that the last line of a message suggests. */
export const paste = (message = ""): Flags => {
  const [, advice] =
    /(--(?:where|column) .*?)(?:, or give --all-rows\..*)?$/.exec(message.trimEnd()) ?? assert.fail(message)
  return String(execFileSync("sh", ["-c", `printf '%s\\n' ${advice}`]))
    .split("\n")
    .slice(0, -1)
}
export const table = 'Owner,IP,Blocked,Why\nops,@1,Yes,"a,\n""b"""\nops,@2,no,office\nweb,@3,yes,\n'

export const withTop = (top: string): string => top + table

export const rows = (count: number, row: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => `${row(index)}\n`).join("")

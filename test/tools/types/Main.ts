/**
 * Compares the public types in `dist/` with those of the last release, and fails on a break:
 * `node src/build/Run.mjs test/tools/types/Main.ts`.
 *
 * With `--record` it saves them as those of the last release instead. Arguments name built checkouts: the older one, and the newer.
 */
import { readFileSync, writeFileSync } from "node:fs"
import process from "node:process"
import { parseArgs } from "node:util"
import { gunzipSync, gzipSync } from "node:zlib"
import * as Declarations from "./Declarations.ts"

/** Committed, because a checkout may have no history. */
const released = "test/tools/types/released.json.gz"

/** The lines of the output that are no breaks, each with a comment that says why. A release empties the list. */
const accepted: ReadonlySet<string> = new Set()

const { positionals, values } = parseArgs({ options: { record: { type: "boolean" } }, allowPositionals: true })
const [older, newer = "."] = positionals

if (values.record === true) {
  writeFileSync(released, gzipSync(JSON.stringify(Declarations.read(older ?? ".")), { level: 9 }))
} else {
  const before: Declarations.Declarations =
    older === undefined ? JSON.parse(gunzipSync(readFileSync(released)).toString()) : Declarations.read(older)
  const breaks = Declarations.compare(before, Declarations.read(newer)).filter((line) => !accepted.has(line))
  console.log([...breaks, `Breaks of the public types of ${before.version}: ${breaks.length}.`].join("\n"))
  if (breaks.length > 0) process.exitCode = 1
}

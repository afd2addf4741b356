/**
 * The first pass of `import`, which decides whether anything is written.
 */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Words from "../../../node/text/Words.ts"
import * as Process from "../../Process.ts"
import * as Input from "../Input.ts"
import * as Output from "../Output.ts"
import type { Finding, Pass } from "./Entries.ts"
import type { Format } from "./Formats.ts"
import { Notes } from "./Notes.ts"

/** What the user has asked for. */
export interface Rules {
  readonly file: string
  readonly isList: boolean
  readonly skipsInvalid: boolean
  readonly failsIfEmpty: boolean
}

/** Returns how many valid entries there are, if they may be written. */
export const check = Effect.fnUntraced(function* (pass: Pass, { failsIfEmpty, file, isList, skipsInvalid }: Rules) {
  const [name, invalid, warnings] = [Input.nameOf(file), new Notes(), new Notes()]
  let entryCount = 0
  const formats = new Map<string, { readonly format: Format; readonly lineCount: number }>()
  const count = (finding: Finding): void => {
    if (finding._tag === "Entry") entryCount++
    else if (finding._tag === "Warning") warnings.add(finding.message)
    else {
      invalid.add(finding.message)
      const { format } = finding
      if (format) formats.set(format.advice, { format, lineCount: 1 + (formats.get(format.advice)?.lineCount ?? 0) })
    }
  }
  yield* Stream.runForEach(pass, (findings) => Effect.sync(() => findings.forEach(count)))

  // An error page, or a list whose format has changed, may have a few lines that look right. A daily job must not succeed with those.
  const isSkippable = isList && invalid.count <= entryCount
  const advise = (): string => {
    if (isSkippable) return "; --skip-invalid imports the good lines and reports the others"
    const format = [...formats.values()].toSorted((a, b) => b.lineCount - a.lineCount)[0]?.format
    // The values of a listing may look like a dump, so a format is named for JSON only if no entry is valid.
    if (format !== undefined && (isList || entryCount === 0)) return `, such as ${format.name}; ${format.advice}`
    if (isList) return "; most of it is no list of addresses"
    return entryCount === 0 ? "; a list of addresses needs --value" : ""
  }
  if (invalid.count > 0 && !(skipsInvalid && isSkippable)) {
    yield* invalid.print()
    const bad = Words.plural(invalid.count, "bad entry", "bad entries")
    return yield* Process.usage(`${name}: nothing was imported, because of ${bad}${advise()}`)
  }
  yield* warnings.print()
  if (entryCount > 0) return entryCount
  const empty = `${name}: has no entries, so no key is set or renewed`
  if (failsIfEmpty) return yield* Process.usage(`${empty}; check where it came from`)
  yield* Output.note(`warning: ${empty}; --fail-if-empty makes that an error`)
  return 0
})

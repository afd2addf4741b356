/**
 * The pass of `import` that decides whether anything is written.
 */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Words from "../../../node/text/Words.ts"
import * as Process from "../../Process.ts"
import * as Input from "../Input.ts"
import * as Output from "../Output.ts"
import { isLocal } from "./Addresses.ts"
import type { Finding, Placed, Recognised, Template } from "./Entries.ts"
import * as Formats from "./Formats.ts"
import { Notes } from "./Notes.ts"
import type { Source } from "./Source.ts"

/** What the user has asked for. */
export interface Rules {
  readonly file: string
  /** Undefined unless the input is a list of addresses. */
  readonly template: Template | undefined
  readonly skipsInvalid: boolean
  readonly failsIfEmpty: boolean
}

const refuse = (file: string, reason: string): Process.UsageError =>
  Process.usage(`${Input.nameOf(file)}: nothing was imported, because ${reason}`)

/** Refuses a compressed input, before its bytes are taken for lines or cells. */
export const refuseCompressed = (source: Source, { file }: Rules): Effect.Effect<void, Process.UsageError> =>
  Effect.flatMap(Formats.ofCompressed(source), (hint) => (hint ? Effect.fail(refuse(file, hint)) : Effect.void))

/** Checks the whole input, and prints its warnings. Returns the number of valid entries, or refuses the input. */
export const check = Effect.fnUntraced(function* (
  { list, pass, source }: Recognised,
  { failsIfEmpty, file, skipsInvalid, template }: Rules
): Effect.fn.Return<number, Process.UsageError> {
  const [name, isList] = [Input.nameOf(file), template !== undefined]
  const [invalid, warnings] = [new Notes(), new Notes()]
  const summaries: Array<string> = []
  let [entryCount, localCount] = [0, 0]
  let firstLocal: Placed | undefined
  let fatal: string | undefined
  const count = (finding: Finding): void => {
    if (finding._tag === "Invalid" && finding.isFatal) fatal ??= finding.message
    else if (finding._tag === "Invalid") invalid.add(finding.message)
    else if (finding._tag === "Warning") warnings.add(finding.message)
    else if (finding._tag === "Summary") summaries.push(finding.message)
    else {
      entryCount++
      if (!template || !isLocal(finding.entry.key.slice(template.prefix.length))) return
      localCount++
      firstLocal ??= finding.entry
    }
  }
  yield* Stream.runForEach(pass, (findings) => Effect.sync(() => findings.forEach(count)))
  if (fatal !== undefined) return yield* refuse(file, `of ${fatal}`)

  // An error page, or a list whose format has changed, may have a few lines that look right. A daily job must not
  // succeed with those.
  const isSkippable = isList && invalid.count <= entryCount
  const advise = Effect.gen(function* () {
    // The values in the output of `list` may look like a dump of etcd or Consul. So JSON gets a hint on its format only
    // if no entry is valid.
    if (!isList && entryCount > 0) return ""
    const hint = yield* Formats.ofRefused(source, list)
    const skipping = isSkippable ? "; --skip-invalid imports the good lines and reports the others" : ""
    if (hint !== undefined) return `${skipping}; ${hint}`
    if (isSkippable) return skipping
    return isList ? "; most of it is no list of addresses" : "; a list of addresses needs --value"
  })
  if (invalid.count > 0 && !(skipsInvalid && isSkippable)) {
    yield* invalid.print()
    return yield* refuse(file, `of ${Words.plural(invalid.count, "bad entry", "bad entries")}${yield* advise}`)
  }
  yield* warnings.print()
  // Published lists have such networks on purpose, so they are imported. Only the user knows what they will block.
  if (firstLocal !== undefined) {
    summaries.push(
      `${Words.plural(localCount, "key has", "keys have")} loopback or private addresses, whose block may lock out ` +
        `your own proxy, such as ${Output.json(firstLocal.key)} on ${firstLocal.place}`
    )
  }
  for (const summary of summaries) yield* Output.note(`warning: ${summary}`)
  if (entryCount > 0) return entryCount
  const empty = `${name}: has no entries, so no key is set or renewed`
  if (failsIfEmpty) return yield* Process.usage(`${empty}; check where it came from`)
  yield* Output.note(`warning: ${empty}; --fail-if-empty makes that an error`)
  return 0
})

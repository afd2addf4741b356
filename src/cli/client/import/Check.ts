/**
 * The pass of `import` that decides whether anything is written.
 */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Words from "../../../node/text/Words.ts"
import * as Process from "../../Process.ts"
import * as Input from "../Input.ts"
import * as Output from "../Output.ts"
import type { Recognised } from "./Entries.ts"
import type { Finding, Placed } from "./Findings.ts"
import * as Formats from "./Formats.ts"
import { isLocal } from "./line/Addresses.ts"
import * as List from "./List.ts"
import { Notes, print } from "./Notes.ts"
import type { Source } from "./Source.ts"
import { Unread } from "./Unread.ts"

/** What the user has asked for. */
export interface Rules {
  readonly file: string
  /** Undefined unless the input is a list of addresses. */
  readonly template: List.Template | undefined
  readonly takesAllRows: boolean
  readonly skipsInvalid: boolean
  readonly failsIfEmpty: boolean
}

const refuse = (file: string, reason: string): Process.UsageError =>
  Process.usage(`${Input.nameOf(file)}: nothing was imported, because ${reason}`)

/** Refuses a compressed input, before its bytes are taken for lines or cells. */
export const refuseCompressed = (source: Source, { file }: Rules): Effect.Effect<void, Process.UsageError> =>
  Effect.flatMap(Formats.ofCompressed(source), (hint) => (hint ? Effect.fail(refuse(file, hint)) : Effect.void))

/** Runs a whole pass, and sums up what it finds. `fatal` is the first mistake that `--skip-invalid` cannot skip. */
const collect = Effect.fnUntraced(function* ({ list, pass }: Recognised, template: List.Template | undefined) {
  const invalid = new Notes()
  const warnings = new Notes()
  const unread = list && new Unread(list)
  const summaries = new Array<string>()
  const counts = new Array<string>()
  let entryCount = 0
  let localCount = 0
  let hostBitsCount = 0
  let firstLocal: Placed | undefined
  let fatal: string | undefined
  const add = (finding: Finding): void => {
    if (finding._tag === "Invalid" && finding.isFatal) fatal ??= finding.message
    else if (finding._tag === "Invalid") invalid.add(finding.message)
    else if (finding._tag === "Warning") warnings.add(finding.message)
    else if (finding._tag === "Summary") summaries.push(finding.message)
    else if (finding._tag === "Count") counts.push(finding.message)
    else if (finding._tag === "HostBits") hostBitsCount++
    else if (finding._tag === "SectionHeading") unread?.sections.add(finding.message)
    else if (finding._tag === "ChosenRow") unread?.add(finding.reading)
    else if (finding._tag === "Entry") {
      entryCount++
      if (!template || !isLocal(finding.entry.key.slice(template.prefix.length))) return
      localCount++
      firstLocal ??= finding.entry
    }
  }
  yield* Stream.runForEach(pass, (findings) => Effect.sync(() => findings.forEach(add)))
  // Published lists have such networks on purpose, so they are imported. Only the user knows what they will block.
  if (firstLocal !== undefined) {
    summaries.push(
      `${Words.plural(localCount, "key has", "keys have")} loopback or private addresses, whose block may lock out ` +
        `your own proxy, such as ${Output.json(firstLocal.key)} on ${firstLocal.place}`
    )
  }
  return { entryCount, hostBitsCount, fatal, invalid, warnings, summaries, counts, unread }
})

/** Whether a list has fewer than `invalidCount` invalid rows with this `--column`. */
const columnHelps = ({ list, source }: Recognised, { template }: Rules, invalidCount: number, column: string) =>
  Effect.gen(function* () {
    if (list === undefined || template === undefined) return false
    const other = yield* List.open(source, { column, conditions: list.conditions })
    const { invalid } = yield* collect({ source, list: other, pass: List.read(other, template) }, template)
    return invalid.count < invalidCount
  }).pipe(
    // The user then learns of a mistake that only the table shows, such as a quote that is not closed.
    Effect.orElseSucceed(() => true)
  )

/** What to do about invalid entries. It ends the refusal. */
const advise = Effect.fnUntraced(function* (
  input: Recognised,
  rules: Rules,
  { entryCount, hostBitsCount, invalid }: Effect.Success<ReturnType<typeof collect>>,
  isSkippable: boolean
) {
  const { list, source } = input
  const masking =
    hostBitsCount > 0 && !rules.template?.masksHostBits ? "; --mask-host-bits imports the whole networks" : ""
  // The values in the output of `list` may look like a dump of etcd or Consul. So JSON gets a hint on its format only
  // if no entry is valid.
  if (list === undefined && entryCount > 0) return ""
  const hint = yield* Formats.ofRefused(source, list, (column) => columnHelps(input, rules, invalid.count, column))
  const skipping = masking + (isSkippable ? "; --skip-invalid imports the good lines and reports the others" : "")
  if (hint !== undefined) return `${skipping}; ${hint}`
  if (skipping !== "") return skipping
  return list ? "; most of it is no list of addresses" : "; a list of addresses needs --value"
})

/** Checks the whole input, and prints its warnings. Returns the number of valid entries, or refuses the input. */
export const check = Effect.fnUntraced(function* (
  input: Recognised,
  rules: Rules
): Effect.fn.Return<number, Process.UsageError> {
  const { failsIfEmpty, file, skipsInvalid, takesAllRows, template } = rules
  const found = yield* collect(input, template)
  const { counts, entryCount, fatal, hostBitsCount, invalid, summaries, unread, warnings } = found
  if (fatal !== undefined) return yield* refuse(file, `of ${fatal}`)
  yield* print(counts)

  // An error page, or a list whose format has changed, may have a few lines that look right. A daily job must not
  // succeed with those.
  const isSkippable = input.list !== undefined && invalid.count <= entryCount
  const undecided = takesAllRows ? [] : (unread?.describeUndecided(Input.nameOf(file)) ?? [])
  if (invalid.count > 0 && !(skipsInvalid && isSkippable)) {
    // If `--skip-invalid` would only lead to the next refusal, show that refusal now.
    if (isSkippable && undecided.length > 0) yield* print([...undecided, `${unread?.advise()}.`])
    yield* print(invalid.lines())
    const advice = yield* advise(input, rules, found, isSkippable)
    return yield* refuse(file, `of ${Words.plural(invalid.count, "bad entry", "bad entries")}${advice}`)
  }
  yield* print(undecided)
  if (undecided.length > 0) return yield* Process.usage(`${unread?.advise()}. Nothing was written.`)

  yield* print([...warnings.lines(), ...summaries.map((summary) => `warning: ${summary}`)])
  yield* print(unread?.describeUntested() ?? [])
  if (template?.masksHostBits)
    yield* Output.note(`--mask-host-bits changed ${Words.plural(hostBitsCount, "line", "lines")}`)
  if (entryCount > 0) return entryCount
  const empty = `${Input.nameOf(file)}: has no entries, so no key is set or renewed`
  if (failsIfEmpty) return yield* Process.usage(`${empty}; check where it came from`)
  yield* Output.note(`warning: ${empty}; --fail-if-empty makes that an error`)
  return 0
})

/**
 * `import`: sets the keys that `list` has printed. It reads and checks all of its input before it writes anything.
 */
import * as Arr from "effect/Array"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as Argument from "effect/cli/Argument"
import * as Command from "effect/cli/Command"
import * as Issue from "../../node/protocol/Issue.ts"
import type { Value } from "../../node/protocol/Value.ts"
import * as Words from "../../node/text/Words.ts"
import type { Client } from "../../service/client/Client.ts"
import { limits, Put } from "../../service/map/Messages.ts"
import * as Cluster from "../client/Cluster.ts"
import * as Input from "../client/Input.ts"
import * as Output from "../client/Output.ts"
import * as ValueLines from "../client/ValueLines.ts"
import * as Process from "../Process.ts"

const Entry = Schema.Struct({
  key: Put.fields.key,
  value: Put.fields.value,
  version: Schema.optionalKey(Schema.String),
  ttl_ms: Schema.optionalKey(Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: limits.ttlMs }))),
  node: Schema.optionalKey(Schema.String)
})
type Entry = typeof Entry.Type

/** An entry, and the lines of the input that it has come from. */
interface Placed extends Entry {
  readonly place: string
}

// Other fields are refused: if a misspelt `ttl_ms` were ignored, its key would stay for ever.
const decodeEntry = Schema.decodeUnknownResult(Entry, { onExcessProperty: "error" })

const toEntry = (value: Value): Result.Result<Entry, string> =>
  Result.mapError(
    decodeEntry(value),
    ({ issue }) => `${Issue.format(issue)}; each entry is an object of its own, {"key": …, "value": …}`
  )

const keys = (count: number): string => `${count} ${count === 1 ? "key" : "keys"}`

const noteAll = (problems: ReadonlyArray<string>) =>
  Effect.forEach(Words.truncateLines(problems, "like these"), Output.note)

/** The entries of a file by their keys. Of two for one key, the later wins, as with `put`. */
const readEntries = Effect.fnUntraced(function* (file: string, limit: Client["limit"]) {
  const entries = new Map<string, Placed>()
  const problems: Array<string> = []
  yield* Stream.runForEach(ValueLines.split(Input.bytesOf(file), limit), (items) =>
    Effect.sync(() => {
      for (const item of items) {
        const entry = Result.flatMap(item.value, toEntry)
        const place = ValueLines.placeOf(item)
        if (Result.isSuccess(entry)) entries.set(entry.success.key, { place, ...entry.success })
        else problems.push(`${place}: ${entry.failure}`)
      }
    })
  )
  if (problems.length === 0) return entries
  yield* noteAll(problems)
  return yield* new Process.UsageError({
    message: `${Input.nameOf(file)}: nothing was imported, because of ${Words.plural(problems.length, "bad entry", "bad entries")}`
  })
})

const importFile = Effect.fnUntraced(function* (client: Client, file: string, keepsExisting: boolean) {
  const entries = yield* readEntries(file, client.limit)
  const skip = (skipped: ReadonlyArray<string>, why: string) => {
    const count = skipped.filter((key) => entries.delete(key)).length
    return count === 0 ? Effect.void : Output.note(`skipped ${keys(count)}: ${why}`)
  }
  const keysWhere = (matches: (entry: Entry) => boolean) => [...entries.values()].filter(matches).map(({ key }) => key)
  yield* skip(
    keysWhere(({ node }) => node !== undefined),
    "announced, and so only there while a process lives"
  )
  yield* skip(
    keysWhere(({ ttl_ms }) => ttl_ms === 0),
    "expired"
  )
  if (keepsExisting) {
    const pages = Stream.map(client.list(""), (page) => [...page.entries.map(({ key }) => key), ...page.tooLarge])
    yield* skip((yield* Stream.runCollect(pages)).flat(), "already there")
  }
  const writes = [...entries.values()].map(({ key, place, ttl_ms, value }) => ({ key, value, ttlMs: ttl_ms, place }))
  const outcomes = yield* client.putAll(writes)
  const count = outcomes.filter(({ _tag }) => _tag === "Written").length
  yield* Console.log(`imported ${keys(count)}`)
  if (count === writes.length) return
  yield* noteAll(
    Arr.zip(writes, outcomes).flatMap(([{ key, place }, outcome]) =>
      outcome._tag === "Refused" ? [`${place}: ${Output.json(key)}: ${outcome.message}`] : []
    )
  )
  const [reason] = outcomes.flatMap((outcome) => (outcome._tag === "Unanswered" ? [outcome.message] : []))
  const rest = keys(writes.length - count)
  return yield* new Process.Failed({
    message: reason === undefined ? `${rest} refused` : `${rest} may be missing, so run it again: ${reason}`
  })
})

/** The subcommand. */
export const importKeys = Command.make(
  "import",
  {
    ...Cluster.flags,
    keepsExisting: Cluster.toggle("keep-existing", "Sets only the keys that are not there when the import begins"),
    file: Argument.String("FILE").pipe(Argument.withDescription("The output of list, or - for standard input"))
  },
  ({ file, keepsExisting, ...options }) =>
    Cluster.withClient(options, (client) => importFile(client, file, keepsExisting))
).pipe(
  Command.withDescription(
    "Sets the keys that list has printed, each with the time to live that it had left. If any entry is invalid, nothing is written."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} import --nats nats://m1 --cluster shop --keep-existing keys.jsonl`,
      description: "brings back removed keys"
    }
  ])
)

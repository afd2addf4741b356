/**
 * `import`: sets many keys. It reads its input twice, so that it needs little memory and still writes nothing if any entry is invalid.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import * as Stream from "effect/Stream"
import * as Argument from "effect/cli/Argument"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as HeapSize from "../../node/protocol/HeapSize.ts"
import type { Client } from "../../service/client/Client.ts"
import { Fingerprints } from "../../service/client/Fingerprints.ts"
import * as Cluster from "../client/Cluster.ts"
import type { Template } from "../client/import/AddressList.ts"
import { check, type Rules } from "../client/import/Check.ts"
import * as Entries from "../client/import/Entries.ts"
import { Notes } from "../client/import/Notes.ts"
import * as Source from "../client/import/Source.ts"
import * as Input from "../client/Input.ts"
import * as Output from "../client/Output.ts"
import * as Flags from "../flags/Flags.ts"
import * as TtlFlag from "../flags/TtlFlag.ts"
import * as Process from "../Process.ts"

interface Options extends Omit<Rules, "isList"> {
  /** Undefined unless the input is a list of addresses. */
  readonly template: Template | undefined
  readonly ttlMs: number | undefined
  readonly keepsExisting: boolean
}

const keys = (count: number): string => `${count} ${count === 1 ? "key" : "keys"}`

/** The pause between two batches is short beside the time that one takes. */
const maxBatch = { entries: 10_000, bytes: 8 * 1024 * 1024 }

/** The entries of an input that has been checked, in batches. */
const batchesOf = (
  pass: Entries.Pass,
  { file, skipsInvalid }: Options
): Stream.Stream<ReadonlyArray<Entries.Placed>, Process.Failed> =>
  Stream.suspend(() => {
    const batch: Array<Entries.Placed> = []
    let bytes = 0
    const add = (entry: Entries.Placed): ReadonlyArray<ReadonlyArray<Entries.Placed>> => {
      bytes += HeapSize.of(entry.value)
      if (batch.push(entry) < maxBatch.entries && bytes < maxBatch.bytes) return []
      bytes = 0
      return [batch.splice(0)]
    }
    const onInvalid = (message: string): Effect.Effect<void, Process.Failed> =>
      skipsInvalid
        ? Output.note(`skipped ${message}`)
        : Effect.fail(new Process.Failed({ message: `${file} has changed during the import: ${message}` }))
    return pass.pipe(
      Stream.mapError(({ message }) => new Process.Failed({ message })),
      Stream.tap((findings) =>
        Effect.forEach(
          findings.flatMap((finding) => (finding._tag === "Invalid" ? finding.message : [])),
          onInvalid
        )
      ),
      Stream.map((findings) => findings.flatMap((finding) => (finding._tag === "Entry" ? add(finding.entry) : []))),
      Stream.flattenIterable,
      Stream.concat(Stream.sync(() => batch))
    )
  })

const importFile = Effect.fnUntraced(function* (client: Client, options: Options) {
  const { file, keepsExisting, template, ttlMs } = options
  const pass = Entries.read(yield* Source.open(file), client.limit, template)
  let unsent = yield* check(pass, { ...options, isList: template !== undefined })
  // These grow with the keys of the cluster, not with the input.
  const salt = String(yield* Random.next)
  const [existing, written] = [new Fingerprints(salt), new Fingerprints(salt)]
  if (keepsExisting) {
    yield* Stream.runForEach(client.list(template?.prefix ?? ""), ({ entries, tooLarge }) =>
      Effect.sync(() => [...entries.map(({ key }) => key), ...tooLarge].forEach((key) => existing.add(key)))
    )
  }
  const whySkipped = ({ key, node, ttl_ms }: Entries.Placed): string | undefined => {
    if (node !== undefined) return "announced, and so only there while a process lives"
    if (ttl_ms === 0) return "expired"
    return keepsExisting && existing.has(key) ? "already there" : undefined
  }
  const [skipped, refused, puts] = [new Map<string, number>(), new Notes(), yield* client.beginPuts]
  const unanswered: Array<string> = []

  /** Returns whether to go on. */
  const send = Effect.fnUntraced(function* (batch: ReadonlyArray<Entries.Placed>) {
    unsent -= batch.length
    // Of two entries for one key the later wins, as with `put`.
    const writes = [...new Map(batch.map((entry) => [entry.key, entry])).values()].flatMap((entry) => {
      const why = whySkipped(entry)
      if (why !== undefined) skipped.set(why, (skipped.get(why) ?? 0) + 1)
      return why === undefined ? [{ ...entry, ttlMs: entry.ttl_ms ?? ttlMs }] : []
    })
    const outcomes = yield* puts.putAll(writes)
    for (const [index, { key, place }] of writes.entries()) {
      const outcome = outcomes[index]
      if (outcome?._tag === "Written") written.add(key)
      else if (outcome?._tag === "Refused") refused.add(`${place}: ${Output.json(key)}: ${outcome.message}`)
      else unanswered.push(outcome?.message ?? "")
    }
    return unanswered.length === 0
  })
  yield* Stream.runForEachWhile(batchesOf(pass, options), send)
  const isComplete = refused.count + unanswered.length === 0
  if (isComplete) yield* puts.end

  for (const [why, count] of skipped) yield* Output.note(`skipped ${keys(count)}: ${why}`)
  yield* Console.log(`imported ${keys(written.size)}`)
  if (isComplete) return
  yield* refused.print()
  const rest = keys(refused.count + unanswered.length + unsent)
  return yield* new Process.Failed({
    message: unanswered.length === 0 ? `${rest} refused` : `${rest} may be missing, so run it again: ${unanswered[0]}`
  })
})

/** The subcommand. */
export const importKeys = Command.make(
  "import",
  {
    ...Cluster.flags,
    value: Flag.withDescription(
      Flags.optionalText("value", "json"),
      "Takes FILE as a list of addresses, such as a blocklist or a hosts file, and gives each this value"
    ),
    prefix: Flag.withDescription(
      Flags.optionalText("prefix", "text"),
      "With --value, goes before each address to make its key"
    ),
    ttlMs: TtlFlag.make("The time to live of the keys that have none of their own"),
    keepsExisting: Cluster.toggle("keep-existing", "Sets only the keys that are not there when the import begins"),
    skipsInvalid: Cluster.toggle(
      "skip-invalid",
      "With --value, imports the good lines and reports the others, unless most are bad"
    ),
    failsIfEmpty: Cluster.toggle(
      "fail-if-empty",
      "Exits with 2 if FILE has no entries, as after a download that went wrong"
    ),
    file: Argument.String("FILE").pipe(
      Argument.withDescription(
        "The output of list, a JSON array of such entries, or a list of addresses; - is standard input"
      )
    )
  },
  Effect.fnUntraced(function* ({ failsIfEmpty, file, keepsExisting, prefix, skipsInvalid, ttlMs, value, ...options }) {
    if (value === undefined && (prefix !== undefined || skipsInvalid)) {
      const flag = prefix === undefined ? "--skip-invalid" : "--prefix"
      return yield* Process.usage(`${flag}: is for a list of addresses, which needs a value too, such as --value true`)
    }
    const template =
      value === undefined
        ? undefined
        : { prefix: prefix ?? "", value: yield* Input.parseArgument(value, "", "--value") }
    yield* Cluster.withClient(options, (client) =>
      importFile(client, { failsIfEmpty, file, keepsExisting, skipsInvalid, template, ttlMs })
    )
  })
).pipe(
  Command.withDescription(
    "Sets many keys: the entries that list has printed, each with the time to live that it had left, or the addresses of a blocklist. " +
      "If any entry is invalid, nothing is written, unless --skip-invalid is given."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} import --nats nats://m1 --cluster shop --prefix block/ --value true --ttl 49h --skip-invalid --fail-if-empty drop.json`,
      description: "loads a blocklist, or renews it"
    },
    {
      command: `${Process.executablePath()} import --nats nats://m1 --cluster shop --keep-existing keys.jsonl`,
      description: "brings back removed keys"
    }
  ])
)

/**
 * `import`: sets many keys. It reads its input in several passes, so that it needs little memory and still writes
 * nothing if any entry is invalid.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as Argument from "effect/cli/Argument"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as HeapSize from "../../node/protocol/HeapSize.ts"
import * as Issue from "../../node/protocol/Issue.ts"
import type { Value } from "../../node/protocol/Value.ts"
import type { Client, Outcome, Puts } from "../../service/client/Client.ts"
import { Fingerprints } from "../../service/client/Fingerprints.ts"
import { limits } from "../../service/http/Limits.ts"
import { Put } from "../../service/map/Messages.ts"
import * as Cluster from "../client/Cluster.ts"
import { cached } from "../client/import/Cache.ts"
import { check, refuseCompressed, type Rules } from "../client/import/Check.ts"
import * as Entries from "../client/import/Entries.ts"
import type { Finding, Pass, Placed } from "../client/import/Findings.ts"
import type { Query } from "../client/import/List.ts"
import { Notes, print } from "../client/import/Notes.ts"
import * as Source from "../client/import/Source.ts"
import * as Where from "../client/import/table/Where.ts"
import * as Input from "../client/Input.ts"
import * as Output from "../client/Output.ts"
import * as Flags from "../flags/Flags.ts"
import * as TtlFlag from "../flags/TtlFlag.ts"
import * as Process from "../Process.ts"

interface Options extends Rules {
  readonly ttlMs: number | undefined
  readonly keepsExisting: boolean
  readonly query: Query
}

const keys = (count: number): string => `${count} ${count === 1 ? "key" : "keys"}`

/** Written batches are large, because sorting saves the node more work in a large batch. A dry run sorts nothing. */
const maxBatch = { writtenEntries: 50_000, printedEntries: 10_000, bytes: 8 * 1024 * 1024 }

/** The entries of an input that has been checked, in batches. */
const batchesOf = (
  pass: Pass,
  { file, skipsInvalid }: Options,
  maxEntries: number
): Stream.Stream<ReadonlyArray<Placed>, Process.Failed> =>
  Stream.suspend(() => {
    const batch: Array<Placed> = []
    let bytes = 0
    /** Returns the batches that are now full. */
    const add = (findings: ReadonlyArray<Finding>): ReadonlyArray<ReadonlyArray<Placed>> => {
      const full: Array<ReadonlyArray<Placed>> = []
      for (const finding of findings) {
        if (finding._tag !== "Entry") continue
        bytes += finding.entry.key.length + HeapSize.of(finding.entry.value)
        if (batch.push(finding.entry) < maxEntries && bytes < maxBatch.bytes) continue
        bytes = 0
        full.push(batch.splice(0))
      }
      return full
    }
    const onInvalid = ({ message }: { readonly message: string }): Effect.Effect<void, Process.Failed> =>
      skipsInvalid
        ? Output.note(`skipped ${message}`)
        : Effect.fail(new Process.Failed({ message: `${file} has changed during the import: ${message}` }))
    return pass.pipe(
      Stream.mapError(({ message }) => new Process.Failed({ message })),
      Stream.tap((findings) =>
        Effect.forEach(
          findings.filter((finding) => finding._tag === "Invalid"),
          onInvalid
        )
      ),
      Stream.map(add),
      Stream.flattenIterable,
      Stream.concat(Stream.sync(() => batch))
    )
  })

/** Selects the entries that are written, and counts the others by their reason. Mutable. */
class Selection {
  readonly #existing: Fingerprints | undefined
  readonly #skipped = new Map<string, number>()

  constructor(existing?: Fingerprints) {
    this.#existing = existing
  }

  select(batch: ReadonlyArray<Placed>): ReadonlyArray<Placed> {
    // Of two entries for one key the later wins, as with `put`.
    return [...new Map(batch.map((entry) => [entry.key, entry])).values()].filter((entry) => {
      const why = this.#whySkipped(entry)
      if (why !== undefined) this.#skipped.set(why, (this.#skipped.get(why) ?? 0) + 1)
      return why === undefined
    })
  }

  printSkipped(): Effect.Effect<void> {
    return Effect.forEach(this.#skipped, ([why, count]) => Output.note(`skipped ${keys(count)}: ${why}`), {
      discard: true
    })
  }

  #whySkipped({ key, node, ttl_ms }: Placed): string | undefined {
    if (node !== undefined) return "announced, and so only there while a process lives"
    if (ttl_ms === 0) return "expired"
    return this.#existing?.has(key) ? "already there" : undefined
  }
}

const openInput = Effect.fnUntraced(function* (options: Options, limit: Client["limit"]) {
  const source = yield* Source.open(options.file)
  yield* refuseCompressed(source, options)
  const { query, template } = options
  const input = yield* Entries.recognise(source, limit, template, query)
  return template === undefined ? input : { ...input, pass: cached(input.pass, template.value) }
})

/** Checks an input as an import does, and prints each of its keys once. */
const dryRun = Effect.fnUntraced(function* (options: Options) {
  const limit = { bytes: limits.bodyBytes, source: "the usual limit, since --dry-run asks no node" }
  const input = yield* openInput(options, limit)
  yield* check(input, options)
  yield* Output.note(`format: ${input.list?.description ?? "entries as JSON"}`)
  if (options.keepsExisting) yield* Output.note("warning: --dry-run asks no node, so it also prints keys that exist")
  const selection = new Selection()
  const printed = new Fingerprints(String(yield* Random.next))
  const takeNewKeys = (batch: ReadonlyArray<Placed>): ReadonlyArray<string> =>
    selection
      .select(batch)
      .map(({ key }) => key)
      .filter((key) => printed.add(key))
  // The summary is printed only if the stream ends. If `head` closes the pipe early, the count would be too low.
  const summary = Effect.suspend(() =>
    Effect.andThen(selection.printSkipped(), Output.note(`would import ${keys(printed.size)}; nothing was written`))
  )
  const batches = batchesOf(input.pass, options, maxBatch.printedEntries)
  yield* Output.print(batches.pipe(Stream.map(takeNewKeys), Stream.onEnd(summary)), Output.key)
})

/**
 * Writes entries with distinct keys, and returns their outcomes in the same order. The keys are sent sorted, since
 * neighbours share most of their path through the node's B-tree. That saves the node a quarter of its CPU or more.
 */
const putSorted = Effect.fnUntraced(function* (puts: Puts, entries: ReadonlyArray<Placed>, ttlMs: number | undefined) {
  const writes = entries.map(({ key, ttl_ms, value }, index) => ({ key, value, ttlMs: ttl_ms ?? ttlMs, index }))
  const sorted = writes.toSorted((a, b) => (a.key < b.key ? -1 : 1))
  const sent = yield* puts.putAll(sorted)
  const outcomes = Array.from<Outcome | undefined>({ length: entries.length })
  sorted.forEach(({ index }, at) => (outcomes[index] = sent[at]))
  return outcomes
})

const staleListing = new Process.NoResult({
  message:
    "--keep-existing: the node is not current, so it may lack keys that exist; nothing was written: " +
    "try again later, or at another node"
})

/** The keys that exist. It fails at a stale page, because the import would overwrite the keys that the page lacks. */
const listExisting = Effect.fnUntraced(function* (client: Client, prefix: string, salt: string) {
  const existing = new Fingerprints(salt)
  yield* client.list(prefix).pipe(
    Stream.tap(({ isCurrent }) => (isCurrent ? Effect.void : Effect.fail(staleListing))),
    Stream.runForEach(({ entries, tooLarge }) =>
      Effect.sync(() => [...entries.map(({ key }) => key), ...tooLarge].forEach((key) => existing.add(key)))
    )
  )
  return existing
})

const importFile = Effect.fnUntraced(function* (client: Client, options: Options) {
  const { keepsExisting, template, ttlMs } = options
  const input = yield* openInput(options, client.limit)
  let unsent = yield* check(input, options)
  // The two sets keep a fingerprint of each distinct key, so they grow with the map, and not with the input's size.
  const salt = String(yield* Random.next)
  const written = new Fingerprints(salt)
  const existing = keepsExisting ? yield* listExisting(client, template?.prefix ?? "", salt) : undefined
  const selection = new Selection(existing)
  const refused = new Notes()
  const puts = yield* client.beginPuts
  const unanswered: Array<string> = []

  /** Returns whether to go on. */
  const send = Effect.fnUntraced(function* (batch: ReadonlyArray<Placed>) {
    unsent -= batch.length
    const writes = selection.select(batch)
    const outcomes = yield* putSorted(puts, writes, ttlMs)
    for (const [index, { key, place }] of writes.entries()) {
      const outcome = outcomes[index]
      if (outcome?._tag === "Written") written.add(key)
      else if (outcome?._tag === "Refused") refused.add(`${place}: ${Output.json(key)}: ${outcome.message}`)
      else unanswered.push(outcome?.message ?? "")
    }
    return unanswered.length === 0
  })
  yield* Stream.runForEachWhile(batchesOf(input.pass, options, maxBatch.writtenEntries), send)
  const isComplete = refused.count + unanswered.length === 0
  if (isComplete) yield* puts.end

  yield* selection.printSkipped()
  yield* Console.log(`imported ${keys(written.size)}`)
  if (isComplete) return
  yield* print(refused.lines())
  const rest = keys(refused.count + unanswered.length + unsent)
  return yield* new Process.Failed({
    message: unanswered.length === 0 ? `${rest} refused` : `${rest} may be missing, so run it again: ${unanswered[0]}`
  })
})

const decodeValue = Schema.decodeUnknownEffect(Put.fields.value)

/** Parses `--value`, and refuses a value that the map would refuse. */
const parseValue = (text: string): Effect.Effect<Value, Process.UsageError> =>
  Effect.flatMap(Input.parseArgument(text, "", "--value"), (value) =>
    Effect.mapError(decodeValue(value), ({ issue }) => Process.usage(Issue.format(issue, ["--value"])))
  )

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
      Flags.singleText("prefix", "text"),
      "With --value, goes before each address to make its key"
    ),
    column: Flag.withDescription(
      Flags.singleText("column", "name"),
      "With --value, reads FILE as a table, and takes the addresses from this column: a heading, or a number from 1"
    ),
    where: Flag.String("where").pipe(
      Flag.withMetavar("name=a,b"),
      Flag.atLeast(0),
      Flag.withDescription(
        "With --value, imports only the rows that have one of these values in this column. In a list without " +
          "separators, column 2 is the text after the address. If it is repeated, all conditions must hold"
      )
    ),
    takesAllRows: Cluster.toggle(
      "all-rows",
      "With --value, imports every row, whatever its other columns, its remark or its section heading say"
    ),
    masksHostBits: Cluster.toggle(
      "mask-host-bits",
      "With --value, stores 198.51.100.7/24 as the network 198.51.100.0/24, where it would be an invalid line"
    ),
    ttlMs: TtlFlag.make("The time to live of the keys that have none of their own"),
    keepsExisting: Cluster.toggle(
      "keep-existing",
      "Sets only the keys that are not there when the import begins, which needs a current node"
    ),
    skipsInvalid: Cluster.toggle(
      "skip-invalid",
      "With --value, imports the good lines and reports the others, unless most are bad"
    ),
    failsIfEmpty: Cluster.toggle(
      "fail-if-empty",
      "Exits with 2 if FILE has no entries, as after a download that went wrong"
    ),
    isDryRun: Cluster.toggle(
      "dry-run",
      "Prints the keys, the format and the warnings; writes nothing and needs no node"
    ),
    file: Argument.String("FILE").pipe(
      Argument.withDescription(
        "The output of list, a JSON array of such entries, or a list of addresses; - is standard input"
      )
    )
  },
  Effect.fnUntraced(function* (flags) {
    const { column, isDryRun, masksHostBits, prefix, skipsInvalid, takesAllRows, value, where } = flags
    const isGiven = {
      "--prefix": prefix !== undefined,
      "--skip-invalid": skipsInvalid,
      "--column": column !== undefined,
      "--where": where.length > 0,
      "--all-rows": takesAllRows,
      "--mask-host-bits": masksHostBits
    }
    const [flag] = Object.entries(isGiven).find(([, is]) => is) ?? []
    if (value === undefined && flag !== undefined) {
      return yield* Process.usage(`${flag}: is for a list of addresses, which needs a value too, such as --value true`)
    }
    const template =
      value === undefined ? undefined : { prefix: prefix ?? "", value: yield* parseValue(value), masksHostBits }
    const conditions = yield* Effect.forEach(where, Where.parse)
    const options = { ...flags, query: { column, conditions }, template }
    if (isDryRun) yield* Cluster.runCommand(dryRun(options))
    else yield* Cluster.withClient(flags, (client) => importFile(client, options))
  })
).pipe(
  Command.withDescription(
    "Sets many keys: the entries that list has printed, each with the time to live that it had left, or the addresses of a blocklist. " +
      "If any entry is invalid, nothing is written, unless --skip-invalid is given. " +
      "A list with further columns or remarks needs --where or --all-rows."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} import --dry-run --value true hosts.txt`,
      description: "shows what a list would block"
    },
    {
      command: `${Process.executablePath()} import --dry-run --value true --column IP --where Blocked=yes review.csv`,
      description: "shows the addresses in some rows of a table"
    },
    {
      command: `${Process.executablePath()} import --nats nats://m1 --cluster shop --prefix block/list/ --value true --ttl 49h --skip-invalid --fail-if-empty drop.json`,
      description: "loads a blocklist, or renews it"
    },
    {
      command: `${Process.executablePath()} import --nats nats://m1 --cluster shop --keep-existing keys.jsonl`,
      description: "brings back removed keys"
    }
  ])
)

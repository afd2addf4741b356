/**
 * `import`: sets many keys. It reads its input twice, so that it needs little memory and still writes nothing if any entry is invalid.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import * as Argument from "effect/cli/Argument"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as HeapSize from "../../node/protocol/HeapSize.ts"
import * as Words from "../../node/text/Words.ts"
import type { Client } from "../../service/client/Client.ts"
import { Fingerprints } from "../../service/client/Fingerprints.ts"
import * as Cluster from "../client/Cluster.ts"
import type { Template } from "../client/import/AddressList.ts"
import * as Entries from "../client/import/Entries.ts"
import * as Source from "../client/import/Source.ts"
import * as Input from "../client/Input.ts"
import * as Output from "../client/Output.ts"
import * as Flags from "../flags/Flags.ts"
import * as TtlFlag from "../flags/TtlFlag.ts"
import * as Process from "../Process.ts"

interface Options {
  readonly file: string
  /** Undefined unless the input is a list of addresses. */
  readonly template: Template | undefined
  readonly ttlMs: number | undefined
  readonly keepsExisting: boolean
}

type Pass = ReturnType<typeof Entries.read>

const keys = (count: number): string => `${count} ${count === 1 ? "key" : "keys"}`

/** Counts problems, and keeps the first few. */
const makeProblems = () => {
  const first: Array<string> = []
  let count = 0
  return {
    add: (problem: string): void => void (count++ < Words.maxListed && first.push(problem)),
    count: () => count,
    note: Effect.suspend(() => {
      const rest = count > first.length ? [`and ${Words.number(count - first.length)} more like these`] : []
      return Effect.forEach([...first, ...rest], Output.note)
    })
  }
}

/** Returns how many entries there are, if all are valid. */
const check = Effect.fnUntraced(function* (pass: Pass, { file, template }: Options) {
  const problems = makeProblems()
  let count = 0
  yield* Stream.runForEach(pass, (results) =>
    Effect.sync(() => {
      count += results.length
      for (const result of results) if (Result.isFailure(result)) problems.add(result.failure)
    })
  )
  if (problems.count() === 0) return count
  yield* problems.note
  const advice = template === undefined && problems.count() === count ? "; a list of addresses needs --value" : ""
  const bad = Words.plural(problems.count(), "bad entry", "bad entries")
  return yield* Process.usage(`${Input.nameOf(file)}: nothing was imported, because of ${bad}${advice}`)
})

/** The pause between two batches is short beside the time that one takes. */
const maxBatch = { entries: 10_000, bytes: 8 * 1024 * 1024 }

/** The entries of an input that has been checked, in batches. */
const batchesOf = (pass: Pass, file: string): Stream.Stream<ReadonlyArray<Entries.Placed>, Process.Failed> =>
  Stream.suspend(() => {
    const batch: Array<Entries.Placed> = []
    let bytes = 0
    const add = (entry: Entries.Placed): ReadonlyArray<ReadonlyArray<Entries.Placed>> => {
      bytes += HeapSize.of(entry.value)
      if (batch.push(entry) < maxBatch.entries && bytes < maxBatch.bytes) return []
      bytes = 0
      return [batch.splice(0)]
    }
    const changed = (reason: string) =>
      new Process.Failed({ message: `${file} has changed during the import: ${reason}` })
    return pass.pipe(
      Stream.mapError(({ message }) => new Process.Failed({ message })),
      Stream.mapEffect((results) => Effect.mapError(Effect.fromResult(Result.all(results)), changed)),
      Stream.map((entries) => entries.flatMap(add)),
      Stream.flattenIterable,
      Stream.concat(Stream.sync(() => batch))
    )
  })

const importFile = Effect.fnUntraced(function* (client: Client, options: Options) {
  const { file, keepsExisting, template, ttlMs } = options
  const pass = Entries.read(yield* Source.open(file), client.limit, template)
  let unsent = yield* check(pass, options)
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
  const [skipped, refused, puts] = [new Map<string, number>(), makeProblems(), yield* client.beginPuts]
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
  yield* Stream.runForEachWhile(batchesOf(pass, file), send)
  const isComplete = refused.count() + unanswered.length === 0
  if (isComplete) yield* puts.end

  for (const [why, count] of skipped) yield* Output.note(`skipped ${keys(count)}: ${why}`)
  yield* Console.log(`imported ${keys(written.size)}`)
  if (isComplete) return
  yield* refused.note
  const rest = keys(refused.count() + unanswered.length + unsent)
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
      "Takes FILE as a list of addresses, one a line, and gives each this value"
    ),
    prefix: Flag.withDescription(
      Flags.optionalText("prefix", "text"),
      "With --value, goes before each address to make its key"
    ),
    ttlMs: TtlFlag.make("The time to live of the keys that have none of their own"),
    keepsExisting: Cluster.toggle("keep-existing", "Sets only the keys that are not there when the import begins"),
    file: Argument.String("FILE").pipe(
      Argument.withDescription(
        "The output of list, a JSON array of such entries, or a list of addresses; - is standard input"
      )
    )
  },
  Effect.fnUntraced(function* ({ file, keepsExisting, prefix, ttlMs, value, ...options }) {
    if (prefix !== undefined && value === undefined) {
      return yield* Process.usage("--prefix: is for a list of addresses, which needs a value too, such as --value true")
    }
    const template =
      value === undefined
        ? undefined
        : { prefix: prefix ?? "", value: yield* Input.parseArgument(value, "", "--value") }
    yield* Cluster.withClient(options, (client) => importFile(client, { file, keepsExisting, template, ttlMs }))
  })
).pipe(
  Command.withDescription(
    "Sets many keys: the entries that list has printed, each with the time to live that it had left, or the addresses of a blocklist. " +
      "If any entry is invalid, nothing is written."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} import --nats nats://m1 --cluster shop --prefix block/ --value true --ttl 25h drop.txt`,
      description: "loads a blocklist, or renews it"
    },
    {
      command: `${Process.executablePath()} import --nats nats://m1 --cluster shop --keep-existing keys.jsonl`,
      description: "brings back removed keys"
    }
  ])
)

/**
 * `list`: prints the keys of the map.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Argument from "effect/cli/Argument"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as Words from "../../node/text/Words.ts"
import type { Client, Failure, Page } from "../../service/client/Client.ts"
import * as Cluster from "../client/Cluster.ts"
import * as Listing from "../client/Listing.ts"
import * as Output from "../client/Output.ts"
import * as Flags from "../flags/Flags.ts"
import * as Process from "../Process.ts"

const keysOf = ({ entries, tooLarge }: Page): ReadonlyArray<string> =>
  [...entries.map(({ key }) => key), ...tooLarge].toSorted()

/** How many announced keys are looked up at a time. */
const maxLookups = 16

/**
 * Adds after each announced entry the stored entry that it hides, if there is one. `import` skips announced entries, so
 * a backup would otherwise lack that key.
 */
const withHiddenEntries = Effect.fnUntraced(function* (client: Client, page: Page): Effect.fn.Return<Page, Failure> {
  const announced = page.entries.flatMap(({ key, node }) => (node === undefined ? [] : key))
  const lookups = yield* Effect.forEach(announced, (key) => client.get(key), { concurrency: maxLookups })
  const hidden = lookups.map(({ entries }) => entries.find(({ node }) => node === undefined))
  const hiddenByKey = new Map(hidden.flatMap((entry) => (entry === undefined ? [] : [[entry.key, entry]])))
  const unknown = announced.filter((_, index) => hidden[index] === undefined && lookups[index]?.omitted !== 0)
  return {
    ...page,
    entries: page.entries.flatMap((entry) => [entry, hiddenByKey.get(entry.key) ?? []].flat()),
    tooLarge: [...page.tooLarge, ...unknown],
    isCurrent: page.isCurrent && lookups.every(({ isCurrent }) => isCurrent)
  }
})

/** Prints the entries. It then fails if a value was too large to fetch, so that a partial backup is noticed. */
const printEntries = Effect.fnUntraced(function* (pages: Stream.Stream<Page, Failure>) {
  let omitted = 0
  const entries = Stream.mapEffect(pages, (page) => {
    omitted += page.tooLarge.length
    const notes = page.tooLarge.map((key) =>
      Output.note(`the value of ${Output.json(key)} is too large for a NATS message`)
    )
    return Effect.as(Effect.all(notes), page.entries)
  })
  yield* Output.print(entries, Output.json)
  if (omitted === 0) return
  return yield* new Process.Failed({
    message: `${Words.plural(omitted, "key", "keys")} not printed; --url lists all at a node's HTTP port`
  })
})

/** The subcommand. */
export const list = Command.make(
  "list",
  {
    ...Cluster.flags,
    flag: Flag.withDescription(Flags.singleText("prefix", "text"), "The same as PREFIX"),
    keysOnly: Cluster.toggle("keys", "Prints only the keys, one per line"),
    countOnly: Cluster.toggle("count", "Prints only how many keys there are"),
    argument: Argument.String("PREFIX").pipe(
      Argument.withDescription("Lists only the keys with this prefix"),
      Argument.withDefault(undefined)
    )
  },
  Effect.fnUntraced(function* ({ argument, countOnly, flag, keysOnly, ...options }) {
    if (argument !== undefined && flag !== undefined) {
      return yield* Process.usage("--prefix: is the same as PREFIX; leave out one of the two")
    }
    const print = (pages: Stream.Stream<Page, Failure>) => {
      if (keysOnly && !countOnly) return Output.print(Stream.map(pages, keysOf), Output.key)
      if (!countOnly) return printEntries(pages)
      return Effect.flatMap(Stream.runSum(Stream.map(pages, (page) => keysOf(page).length)), (count) =>
        Console.log(`${count}`)
      )
    }
    yield* Cluster.withClient(options, (client) => {
      const pages = client.list(argument ?? flag ?? "")
      const complete =
        keysOnly || countOnly ? pages : Stream.mapEffect(pages, (page) => withHiddenEntries(client, page))
      return Listing.requireCurrent(complete, print)
    })
  })
).pipe(
  Command.withDescription(
    "Prints the keys of the map in order, with their values and versions, one JSON object per line. The command import accepts this output. The exit code is 3 if the node is not current, so that keys may be missing."
  )
)

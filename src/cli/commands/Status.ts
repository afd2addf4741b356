/**
 * `status`: shows the nodes of a cluster on NATS.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Command from "effect/cli/Command"
import * as Settings from "../../node/gossip/Settings.ts"
import * as Words from "../../node/text/Words.ts"
import * as Cluster from "../client/Cluster.ts"
import { getStatus, isComplete, type Status, unanswered } from "../../service/client/Statuses.ts"
import * as Flags from "../flags/Flags.ts"

const describeMeeting = ({ meeting: { confirmed } }: Status, now: number): string =>
  confirmed === null ? "none" : `${Words.seconds(Math.max(0, now - confirmed))} s ago`

const changedSettings = ({ settings }: Status): string =>
  Settings.names
    .filter((name) => settings[name] !== Settings.defaults[name])
    .map((name) => `${name} ${settings[name]}`)
    .join(", ")

/** Formats rows as lines with aligned columns. */
const alignColumns = (rows: ReadonlyArray<ReadonlyArray<string>>): ReadonlyArray<string> =>
  rows.map((row) =>
    row
      .map((cell, column) => cell.padEnd(Math.max(...rows.map((other) => other[column]?.length ?? 0))))
      .join("  ")
      .trimEnd()
  )

/** The subcommand. */
export const status = Command.make(
  "status",
  { ...Cluster.flags, json: Flags.toggle("json", "Prints each node's full status, one JSON object per line").parser },
  Effect.fnUntraced(function* ({ json, node, ...options }) {
    const found = yield* Cluster.withClient(options, ({ ask, askAll }) =>
      node === undefined
        ? Effect.map(askAll(getStatus, isComplete), ({ replies }) => replies)
        : Effect.map(ask(node, getStatus), (one) => [one])
    )
    const all = found.toSorted((a, b) => (a.node < b.node ? -1 : 1))
    if (json) return yield* Console.log(all.map((one) => JSON.stringify(one)).join("\n"))
    const now = yield* Effect.clockWith((clock) => clock.currentTimeMillis)
    yield* Console.log(
      alignColumns([
        ["node", "values", "keys", "unconfirmed", "lag", "last meeting", "settings"],
        ...all.map((one) => [
          one.node,
          Words.number(one.values),
          one.map === undefined ? "no map" : Words.number(one.map.keys),
          Words.number(one.unconfirmed),
          `${Words.number(one.lag)} ms`,
          describeMeeting(one, now),
          changedSettings(one) || "default"
        ])
      ]).join("\n")
    )
    const missing = unanswered(all)
    if (node === undefined && missing.length > 0) yield* Console.error(`no answer from ${Words.list(missing)}`)
  })
).pipe(
  Command.withDescription(
    "Shows the nodes of a cluster on NATS: each one's values and keys, its unconfirmed writes (not yet known to have spread) and " +
      "the age of the oldest (lag), when a meeting last confirmed values, and its non-default settings."
  )
)

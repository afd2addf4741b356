/**
 * `status`: shows the nodes of a cluster.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Command from "effect/cli/Command"
import * as Columns from "../../node/text/Columns.ts"
import * as Terminal from "../../harness/report/Terminal.ts"
import * as Settings from "../../node/gossip/Settings.ts"
import * as Words from "../../node/text/Words.ts"
import { type Client, type Status } from "../../service/client/Client.ts"
import * as Cluster from "../client/Cluster.ts"
import * as Output from "../client/Output.ts"
import * as Flags from "../flags/Flags.ts"
import * as Process from "../Process.ts"

const describeMeeting = ({ meeting }: Status, nowMs: number): string =>
  meeting.confirmed === null ? "none" : `${Words.seconds(Math.max(0, nowMs - meeting.confirmed))} s ago`

const describeSettings = ({ settings }: Status): string =>
  Settings.names
    .filter((name) => settings[name] !== Settings.defaults[name])
    .map((name) => `${name} ${settings[name]}`)
    .join(", ") || "default"

/** The line about a node that is not current. */
const describeTrouble = (status: Status): string => {
  const reason = status.reason === undefined ? "" : `: ${status.reason}`
  return Terminal.line(`${status.node} ${status.ready ? "is not current" : "has not caught up"}${reason}`)
}

const formatTable = (all: ReadonlyArray<Status>, nowMs: number): ReadonlyArray<string> => [
  ...Columns.formatTable([
    ["node", "values", "keys", "unconfirmed", "lag", "last meeting", "settings"],
    ...all.map((one) => [
      Terminal.line(one.node),
      Words.number(one.values),
      one.map === undefined ? "no map" : Words.number(one.map.keys),
      Words.number(one.unconfirmed),
      `${Words.number(one.lag)} ms`,
      describeMeeting(one, nowMs),
      describeSettings(one)
    ])
  ]),
  ...all.filter(({ current }) => !current).map(describeTrouble)
]

const show = Effect.fnUntraced(function* ({ survey }: Client, isJson: boolean) {
  const { errors, unanswered, statuses } = yield* survey
  const all = statuses.toSorted((a, b) => (a.node < b.node ? -1 : 1))
  const nowMs = yield* Effect.clockWith((clock) => clock.currentTimeMillis)
  yield* Console.log((isJson ? all.map(Output.json) : formatTable(all, nowMs)).join("\n"))
  if (unanswered.length > 0 && !isJson) yield* Output.note(`no answer from ${Words.list(unanswered)}`)
  if (errors.length > 0) return yield* new Process.Failed({ message: errors.map(({ message }) => message).join("; ") })
})

/** The subcommand. */
export const status = Command.make(
  "status",
  { ...Cluster.flags, isJson: Flags.toggle("json", "Prints each node's full status, one JSON object per line").parser },
  ({ isJson, ...options }) => Cluster.withClient(options, (client) => show(client, isJson))
).pipe(
  Command.withDescription(
    "Shows a row for each node of a cluster: its numbers of values, keys and unconfirmed writes (not yet known to have spread), " +
      "the age of the oldest such write (lag), when a gossip round or a publish last spread values (last meeting), and its non-default settings. " +
      "Below the table, it prints each node that is not up to date (current), with the reason."
  )
)

/**
 * `broadcast`, `read`, `watch` and `status`: what people and scripts ask a cluster on NATS.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as Argument from "effect/cli/Argument"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as Store from "../gossip/known/Store.ts"
import * as Settings from "../gossip/Settings.ts"
import { GossipStatusOk } from "../gossip/Status.ts"
import { BroadcastOk } from "../protocol/Broadcast.ts"
import { readValue } from "../protocol/Literals.ts"
import * as Message from "../protocol/Message.ts"
import { type Value, Values } from "../protocol/Value.ts"
import * as Words from "../text/Words.ts"
import * as Requests from "../transport/nats/Requests.ts"
import * as Connection from "../transport/nats/Connection.ts"
import * as Flags from "./Flags.ts"
import * as Nats from "./Nats.ts"
import * as Process from "./Process.ts"

/** The flags of these commands. */
export const described = {
  ...Nats.described,
  node: Flags.free(
    "--node NAME",
    "Which node is asked; any unless given",
    Flags.last(Flag.String("node")).pipe(
      Flag.withMetavar("name"),
      Flag.map((name): string | undefined => name),
      Flag.withDefault(undefined)
    )
  )
}

const flags = Flags.parsers(described)

/** The name under which these commands ask. The permissions of a server may allow it to. */
const self = "cli"

/** Connects to a cluster for as long as something needs it. Errors become one line. */
const withCluster = <A, E extends { readonly message: string }, R>(
  options: Nats.Options,
  use: (asking: ReturnType<typeof Requests.make>) => Effect.Effect<A, E, R>
) =>
  Connection.open({ ...Nats.connection(options), name: `maelstrom-gossip ${options.cluster}` }).pipe(
    Effect.flatMap((connection) => use(Requests.make(connection, options.cluster, self))),
    Effect.scoped,
    Effect.mapError(({ message }) => new Process.Failed({ message }))
  )

const status = { request: { type: "gossip_status" }, reply: GossipStatusOk }

const ReadOk = Message.body("read_ok", { messages: Values, next: Schema.Int })

/** How a text is written so that the shell hands over JSON. */
const quoted = (text: string): string => `'${JSON.stringify(text).replaceAll("'", `'\\''`)}'`

/** The value that an argument stands for. */
export const valueOf = (text: string): Effect.Effect<Value, Process.UsageError> =>
  Effect.fromResult(
    readValue(text, "VALUE", `VALUE: must be JSON, quoted for the shell; a text is written as ${quoted(text)}`)
  ).pipe(Effect.mapError((message) => new Process.UsageError({ message })))

/** The subcommand `broadcast`. */
export const broadcast = Command.make(
  "broadcast",
  { ...flags, value: Argument.String("VALUE").pipe(Argument.withDescription("Any JSON")) },
  Effect.fnUntraced(function* ({ node, value: text, ...options }) {
    const value = yield* valueOf(text)
    const question = { request: { type: "broadcast", message: value }, reply: BroadcastOk }
    yield* withCluster(options, ({ ask }) => ask(node, question))
  })
).pipe(
  Command.withDescription(
    "Adds a value to a cluster on NATS. It is done when a node has acknowledged the value, which then spreads to all."
  ),
  Command.withExamples([
    {
      command: `${Process.called()} broadcast --nats nats://m1 --cluster shop '{"block": "203.0.113.9"}'`,
      description: "an object"
    }
  ])
)

/** Reads the values of a node after so many, and hands them over in parts, oldest first. Returns how many there are. */
const readFrom = Effect.fnUntraced(function* <E, R>(
  { ask }: ReturnType<typeof Requests.make>,
  node: string,
  from: number,
  take: (values: ReadonlyArray<Value>) => Effect.Effect<void, E, R>
) {
  for (let after = from; ;) {
    // A place means nothing to the next process of this node, which may have learned the values in another order.
    const question = { request: { type: "read", after }, reply: ReadOk, isFollowUp: after > 0 }
    const { messages, next } = yield* ask(node, question)
    if (messages.length === 0) return next
    yield* take(messages)
    after = next
  }
})

const printAll = (values: ReadonlyArray<Value>) => Console.log(values.map((value) => JSON.stringify(value)).join("\n"))

/** The subcommand `read`. */
export const read = Command.make(
  "read",
  flags,
  Effect.fnUntraced(function* ({ node, ...options }) {
    yield* withCluster(options, (asking) =>
      Effect.gen(function* () {
        // All parts come from one node, because each has its own order.
        const name = node ?? (yield* asking.ask(undefined, status)).node
        yield* Effect.raceFirst(readFrom(asking, name, 0, printAll), Process.outputClosed)
      })
    )
  })
).pipe(Command.withDescription("Prints the values that a node of a cluster on NATS knows, one a line, as JSON."))

/** How long `watch` waits until it asks again, also after a node has failed. */
const betweenQuestions = "200 millis"

/** The subcommand `watch`. */
export const watch = Command.make(
  "watch",
  flags,
  Effect.fnUntraced(function* ({ node, ...options }) {
    yield* withCluster(options, (asking) =>
      Effect.gen(function* () {
        const printed = new Store.ValueSet()
        const printNew = (values: ReadonlyArray<Value>) => {
          const fresh = values.filter((value) => printed.add(value))
          return fresh.length === 0 ? Effect.void : printAll(fresh)
        }
        const follow = Effect.gen(function* () {
          const name = node ?? (yield* asking.ask(undefined, status)).node
          for (let known = 0; ;) {
            const next = yield* readFrom(asking, name, known, printNew)
            // A node that has started again may have another order.
            known = next < known ? 0 : next
            yield* Effect.sleep(betweenQuestions)
          }
        })
        const again = Effect.catch(follow, ({ message }) => Effect.delay(Effect.logWarning(message), betweenQuestions))
        // Whoever names a cluster that is not there learns it at once.
        yield* asking.ask(node, status)
        yield* Effect.raceFirst(Effect.forever(again), Process.outputClosed)
      })
    )
  })
).pipe(
  Command.withDescription(
    "Prints the values of a cluster on NATS, one a line, as JSON, and then each new one when a node has learned it. " +
      "If that node ends, another one is asked."
  )
)

type Status = typeof GossipStatusOk.Type

/** The nodes that others know, and that have not answered. */
const silent = (found: ReadonlyArray<Status>): ReadonlyArray<string> => {
  const names = new Set(found.flatMap(({ nodes }) => nodes))
  for (const { node } of found) names.delete(node)
  return [...names]
}

const describeMeeting = ({ meeting: { confirmed } }: Status, now: number): string =>
  confirmed === null ? "none" : `${Words.seconds(Math.max(0, now - confirmed))} s ago`

const changed = ({ settings }: Status): string =>
  Settings.names
    .filter((name) => settings[name] !== Settings.defaults[name])
    .map((name) => `${name} ${settings[name]}`)
    .join(", ")

/** Lines whose columns stand below each other. */
const columns = (rows: ReadonlyArray<ReadonlyArray<string>>): ReadonlyArray<string> =>
  rows.map((row) =>
    row
      .map((cell, column) => cell.padEnd(Math.max(...rows.map((other) => other[column]?.length ?? 0))))
      .join("  ")
      .trimEnd()
  )

/** The subcommand `status`. */
export const showStatus = Command.make(
  "status",
  { ...flags, json: Flags.toggle("json", "Prints all that the nodes tell, one JSON object a line").parser },
  Effect.fnUntraced(function* ({ json, node, ...options }) {
    const found = yield* withCluster(options, ({ ask, askAll }) =>
      node === undefined
        ? askAll(status, (all) => silent(all).length === 0)
        : Effect.map(ask(node, status), (one) => [one])
    )
    const all = found.toSorted((a, b) => (a.node < b.node ? -1 : 1))
    if (json) return yield* Console.log(all.map((one) => JSON.stringify(one)).join("\n"))
    const now = yield* Effect.clockWith((clock) => clock.currentTimeMillis)
    yield* Console.log(
      columns([
        ["node", "values", "unconfirmed", "lag", "last meeting", "settings"],
        ...all.map((one) => [
          one.node,
          Words.number(one.values),
          Words.number(one.unconfirmed),
          `${Words.number(one.lag)} ms`,
          describeMeeting(one, now),
          changed(one) || "default"
        ])
      ]).join("\n")
    )
    const missing = silent(all)
    if (node === undefined && missing.length > 0) yield* Console.error(`no answer from ${Words.list(missing)}`)
  })
).pipe(
  Command.withDescription(
    "Shows the nodes of a cluster on NATS: how many values each knows, of how many it is not sure that everybody was told, and for " +
      "how long (lag), when a meeting last confirmed values, and the settings that are not the default."
  )
)

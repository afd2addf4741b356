/**
 * `remove`: removes a key of the map, or all keys with a prefix.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Argument from "effect/cli/Argument"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as Words from "../../node/text/Words.ts"
import type { Client } from "../../service/client/Client.ts"
import * as Absence from "../client/Absence.ts"
import * as Cluster from "../client/Cluster.ts"
import * as Input from "../client/Input.ts"
import * as Output from "../client/Output.ts"
import * as Flags from "../flags/Flags.ts"
import * as Process from "../Process.ts"

const removeKey = Effect.fnUntraced(function* (client: Client, key: string) {
  const { isCurrent, owners, wasThere } = yield* client.remove(key)
  if (owners.length > 0) {
    return yield* new Process.Failed({
      message: `${Output.json(key)} stays: it is announced by ${Words.shortList(owners)}, and goes when it is withdrawn there or that process ends`
    })
  }
  if (wasThere) return
  if (!isCurrent) return yield* Absence.unproven(key)
  yield* Output.note(`there is no key ${Output.json(key)}`)
})

const removePrefix = Effect.fnUntraced(function* (client: Client, prefix: string) {
  const { count, isCurrent } = yield* client.removePrefix(prefix)
  yield* Console.log(`removed ${count} ${count === 1 ? "key" : "keys"}`)
  const announced = yield* client.list(prefix).pipe(
    Stream.flatMap(({ entries }) => Stream.fromIterable(entries.filter(({ node }) => node !== undefined))),
    Stream.map(({ key }) => Output.json(key)),
    Stream.runCollect
  )
  if (announced.length > 0) {
    return yield* new Process.Failed({
      message: `announced keys stay until they are withdrawn or their process ends: ${Words.shortList(announced)}`
    })
  }
  if (isCurrent) return
  return yield* new Process.NoResult({
    message: "no node that was asked is current, so further keys with this prefix may exist: run it again later"
  })
})

const named = <const Name extends string>(name: Name) =>
  Command.make(
    name,
    {
      ...Cluster.flags,
      prefix: Flag.withDescription(Flags.singleText("prefix", "text"), "Removes all keys with this prefix"),
      all: Cluster.toggle("all", "Removes every key; without this flag, an empty --prefix is refused"),
      key: Argument.withDefault(Input.keyArgument, undefined)
    },
    Effect.fnUntraced(function* ({ all, key, prefix, ...options }) {
      if (key !== undefined) {
        if (all || prefix !== undefined)
          return yield* Process.usage(`KEY: leave out either it or ${all ? "--all" : "--prefix"}`)
        yield* Input.checkKey(key)
        return yield* Cluster.withClient(options, (client) => removeKey(client, key))
      }
      if (prefix === undefined && !all) return yield* Process.usage("KEY: is missing; give it, or --prefix")
      // An unset shell variable expands to "", and such a mistake must not remove every key.
      if (prefix === "" && !all) return yield* Process.usage("--prefix: is empty; to remove every key, add --all")
      yield* Cluster.withClient(options, (client) => removePrefix(client, prefix ?? ""))
    })
  ).pipe(
    Command.withDescription(
      "Removes a key of the map, or with --prefix all keys that begin with it. A missing key is not an error, but the exit code is 3 if no current node could say which keys exist. Aliases: del, delete, rm."
    )
  )

/** The subcommand. */
export const remove = named("remove")

/** Hidden copies of `remove`, under the names that other stores use. Effect allows a command only one alias. */
export const removeAliases = (["del", "delete", "rm"] as const).map((name) => Command.unlisted(named(name)))

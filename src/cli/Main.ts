/**
 * All subcommands, grouped by audience, in the order of the help.
 */
import * as Effect from "effect/Effect"
import * as Command from "effect/cli/Command"
import * as CommandLine from "./CommandLine.ts"
import { broadcast } from "./commands/Broadcast.ts"
import { get } from "./commands/Get.ts"
import { importKeys } from "./commands/Import.ts"
import { judge } from "./commands/Judge.ts"
import { list } from "./commands/List.ts"
import { plan } from "./commands/Plan.ts"
import { play } from "./commands/Play.ts"
import { put } from "./commands/Put.ts"
import { read } from "./commands/Read.ts"
import { remove, removeAliases } from "./commands/Remove.ts"
import { search } from "./commands/Search.ts"
import { simulate } from "./commands/Simulate.ts"
import { spread } from "./commands/Spread.ts"
import { status } from "./commands/Status.ts"
import { test } from "./commands/Test.ts"
import { watch } from "./commands/Watch.ts"
import * as Environment from "./Environment.ts"
import * as ServeFlags from "./flags/ServeFlags.ts"
import * as Process from "./Process.ts"
import * as Threads from "./runs/Threads.ts"

const summarize = Command.withShortDescription

const commands = Command.withSubcommands(CommandLine.root, [
  {
    group: "To study gossip",
    commands: [
      summarize(simulate, "Simulates a cluster under faults, in virtual time"),
      summarize(spread, "Follows values through millions of nodes, also in rounds"),
      summarize(play, "Opens a cluster in the browser, to break it by hand"),
      summarize(plan, "Finds the settings with the fewest messages")
    ]
  },
  {
    group: "To test nodes of your own, in any language",
    commands: [
      summarize(test, "Runs your nodes under a workload of Maelstrom's, and checks them"),
      summarize(search, "Searches for a run that fails, and shrinks it"),
      summarize(judge, "Checks a saved history, also one of Maelstrom's")
    ]
  },
  {
    group: "To run and use the replicated map and set",
    commands: [
      // Only for the help and for completion: bin.ts starts `serve` from a bundle of its own.
      summarize(ServeFlags.command, "Runs a node, on NATS or standalone"),
      summarize(status, "Shows the nodes of a cluster, and which have caught up"),
      summarize(put, "Sets a key of the map"),
      summarize(get, "Prints the value of a key"),
      summarize(remove, "Removes keys"),
      ...removeAliases,
      summarize(list, "Prints the keys with a prefix"),
      summarize(importKeys, "Sets many keys, from a listing or a blocklist"),
      summarize(watch, "Prints changes of the map, or new values of the set"),
      summarize(broadcast, "Adds values to the set"),
      summarize(read, "Prints the values of the set")
    ]
  }
])

/** Runs the command that the arguments name. */
export const command = (args: ReadonlyArray<string>) =>
  Effect.all([Environment.warnOfStrays(args), Process.warnOfUnknownVariables]).pipe(
    Effect.andThen(CommandLine.run(commands)(args))
  )

/** Runs the command line as this process. */
export const main = (): void => CommandLine.runAsProcess((args) => Effect.provide(command(args), Threads.layer))

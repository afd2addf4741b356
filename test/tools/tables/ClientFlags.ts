/**
 * The table of the client commands' flags, taken from their `--help`.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as CliOutput from "effect/cli/CliOutput"
import * as Command from "effect/cli/Command"
import type * as HelpDoc from "effect/cli/HelpDoc"
import * as TestConsole from "effect/testing/TestConsole"
import { broadcast } from "../../../src/cli/commands/Broadcast.ts"
import { get } from "../../../src/cli/commands/Get.ts"
import { importKeys } from "../../../src/cli/commands/Import.ts"
import { list } from "../../../src/cli/commands/List.ts"
import { put } from "../../../src/cli/commands/Put.ts"
import { read } from "../../../src/cli/commands/Read.ts"
import { remove } from "../../../src/cli/commands/Remove.ts"
import { status } from "../../../src/cli/commands/Status.ts"
import { watch } from "../../../src/cli/commands/Watch.ts"
import * as Flags from "../../../src/cli/flags/Flags.ts"
import * as Markdown from "./Markdown.ts"

const commands = [put, get, remove, list, importKeys, watch, broadcast, read, status]

const root = Command.withSubcommands(Command.make("root"), commands)

/** Effect hands the flags of a command only to the formatter of its help. */
const flagsOf = (command: string): ReadonlyArray<HelpDoc.FlagDoc> => {
  const flags: Array<HelpDoc.FlagDoc> = []
  const formatHelpDoc = (doc: HelpDoc.HelpDoc): string => String(flags.push(...doc.flags))
  const formatter = CliOutput.layer({ ...CliOutput.defaultFormatter(), formatHelpDoc })
  const help = Command.runWith(root, { version: "" })([command, "--help"])
  Effect.runSync(Effect.provide(help, [formatter, TestConsole.layer, NodeServices.layer]))
  return flags
}

const uses = commands.flatMap(({ name: command }) =>
  flagsOf(command).map(({ description, name, type }) => ({
    command,
    flag: Flags.code(type.includes("boolean") ? `--${name}` : `--${name} ${type.toUpperCase()}`),
    meaning: Option.getOrElse(description, () => "")
  }))
)

/** A row for each flag. Commands share a row if they describe the flag alike. */
export const table = Markdown.table(
  ["command", "flag", "meaning"],
  Object.values(Arr.groupBy(uses, ({ flag, meaning }) => flag + meaning)).map((same) => [
    same.length === commands.length ? "all" : same.map(({ command }) => Flags.code(command)).join(", "),
    same[0].flag,
    same[0].meaning
  ])
)

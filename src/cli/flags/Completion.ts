/**
 * Shell completion. Effect offers values only for the flags that it parses itself, such as choices. This adds paths and
 * comma-separated lists, which the commands parse from text.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as CliConfig from "effect/cli/CliConfig"
import * as Completions from "effect/cli/Completions"
import * as GlobalFlag from "effect/cli/GlobalFlag"
import * as Models from "../../harness/checker/txn/Models.ts"
import { kinds, lockstepKinds } from "../../harness/faults/Fault.ts"

const file = { _tag: "Path", pathType: "file" } as const
const directory = { _tag: "Path", pathType: "directory" } as const
const choice = (values: ReadonlyArray<string>) => ({ _tag: "Choice", values }) as const

/** The completions of a flag or argument, by its name, or by "command name" where commands differ. */
const offers: Readonly<Record<string, Completions.ArgumentType>> = {
  bin: file,
  script: file,
  "nodes-file": file,
  creds: file,
  tlsca: file,
  tlscert: file,
  tlskey: file,
  file,
  args: file,
  out: directory,
  data: directory,
  availability: choice(["total"]),
  "consistency-models": choice(Models.names),
  "simulate nemesis": choice(["none", ...kinds]),
  "test nemesis": choice(["none", ...lockstepKinds])
}

const withOffers = (command: Completions.CommandDescriptor): Completions.CommandDescriptor => {
  const offerFor = (name: string) => offers[`${command.name} ${name}`] ?? offers[name]
  return {
    ...command,
    flags: command.flags.map((flag) => ({ ...flag, type: offerFor(flag.name) ?? flag.type })),
    arguments: command.arguments.map((argument) => ({ ...argument, type: offerFor(argument.name) ?? argument.type })),
    subcommands: command.subcommands.map(withOffers)
  }
}

const completions = GlobalFlag.Action({
  flag: GlobalFlag.Completions.flag,
  run: (shell, { command }) =>
    Option.isNone(shell)
      ? Effect.void
      : Console.log(Completions.generate(command.name, shell.value, withOffers(Completions.fromCommand(command))))
})

/** Replaces Effect's `--completions`. */
export const layer = CliConfig.layer({
  builtIns: GlobalFlag.BuiltIns.map((flag) => (flag === GlobalFlag.Completions ? completions : flag))
})

/**
 * Wraps the help to 80 columns. Effect's formatter prints each description on one line, which terminals break inside
 * words, so the descriptions are wrapped before it gets them.
 */
import * as Option from "effect/Option"
import * as CliOutput from "effect/cli/CliOutput"
import type * as HelpDoc from "effect/cli/HelpDoc"
import * as Terminal from "../../harness/report/Terminal.ts"

/** The formatter's left indent. */
const margin = 2

/** Wraps a text to the space right of `column`, with a hanging indent. */
const wrapAt = (text: string, column: number): string =>
  Terminal.wrap(text, Terminal.terminalWidth - column).join(`\n${" ".repeat(column)}`)

/** Replaces a flag type that lists all choices with "choice", because the description lists them too. */
const shortenType = (flag: HelpDoc.FlagDoc): HelpDoc.FlagDoc =>
  flag.type.startsWith("<") ? { ...flag, type: "choice" } : flag

const labelOf = ({ aliases, name, type }: HelpDoc.FlagDoc): string =>
  [`--${name}`, ...aliases].join(", ") + (type === "boolean" ? "" : ` ${type}`)

const wrapFlags = (flags: ReadonlyArray<HelpDoc.FlagDoc>): ReadonlyArray<HelpDoc.FlagDoc> => {
  const shortened = flags.map(shortenType)
  // The formatter leaves four columns between the longest label and the descriptions.
  const column = margin + Math.max(...shortened.map((flag) => labelOf(flag).length)) + 4
  return shortened.map((flag) => ({
    ...flag,
    description: Option.map(flag.description, (text) => wrapAt(text, column))
  }))
}

/** Effect's formatter, with help lines of at most 80 columns. */
export const formatter = (): CliOutput.Formatter => {
  const base = CliOutput.defaultFormatter()
  return {
    ...base,
    formatHelpDoc: (given) => {
      const doc = {
        ...given,
        description: wrapAt(given.description, margin),
        // The formatter assumes that a subcommand is required, but here it is optional.
        usage: given.usage.replace("<subcommand>", "[subcommand]"),
        flags: wrapFlags(given.flags),
        globalFlags: wrapFlags(given.globalFlags ?? [])
      }
      if ((doc.subcommands ?? []).length === 0) return base.formatHelpDoc(doc)
      // The formatter would put the commands after the node's flags, which few readers need.
      const commands = base.formatHelpDoc({ ...doc, flags: [], globalFlags: [] })
      const flags = base.formatHelpDoc({ ...doc, description: "", subcommands: [] })
      return `${commands.trimEnd()}\n\nThe rest is for the node that runs without a command.${flags.slice(flags.indexOf("\n\n"))}`
    }
  }
}

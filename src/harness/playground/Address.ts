/**
 * Encodes the flags and the script of a run in the playground's URL fragment, the part after `#`. A fragment works with
 * any copy of the page.
 *
 * Both the browser and the command line use this module, so it imports nothing from Effect.
 */
import { quote } from "../../node/text/Shell.ts"

/** The inputs that determine a run, as text. */
export interface Play {
  /** Flags of the `simulate` command by name, without the leading dashes. */
  readonly flags: Readonly<Record<string, string>>
  /** The manual actions, one per line. */
  readonly script: ReadonlyArray<string>
}

/** The parameter that holds the lines of the script. No flag has this name. */
const scriptParameter = "do"

/** Encodes a run as a URL fragment. */
export const write = ({ flags, script }: Play): string =>
  new URLSearchParams([
    ...Object.entries(flags),
    ...script
      .filter((action) => action.trim() !== "")
      .map((action): [name: string, value: string] => [scriptParameter, action])
  ]).toString()

/** The command that simulates a run, if the file `script.txt` has its script. */
export const commandOf = ({ flags, script }: Play): string => {
  const words = Object.entries(flags).flatMap(([name, text]) => [`--${name}`, text])
  const all = ["maelstrom-gossip", "simulate", ...words, ...(script.length === 0 ? [] : ["--script", "script.txt"])]
  return all.map(quote).join(" ")
}

/** Decodes a run from a URL fragment. */
export const read = (text: string): Play => {
  const all = [...new URLSearchParams(text)]
  return {
    flags: Object.fromEntries(all.filter(([name]) => name !== scriptParameter)),
    script: all.flatMap(([name, action]) => (name === scriptParameter ? [action] : []))
  }
}

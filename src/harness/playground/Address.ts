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

/** The parameter that holds the index of the selected value. No flag has this name either. */
const selectionParameter = "select"

/** Encodes a run as a URL fragment. `selection` is the index of the selected value. Default: the viewer chooses one. */
export const write = ({ flags, script }: Play, selection?: number): string =>
  new URLSearchParams([
    ...Object.entries(flags),
    ...script
      .filter((action) => action.trim() !== "")
      .map((action): [name: string, value: string] => [scriptParameter, action]),
    ...(selection === undefined ? [] : [[selectionParameter, String(selection)] satisfies [string, string]])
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
    flags: Object.fromEntries(all.filter(([name]) => name !== scriptParameter && name !== selectionParameter)),
    script: all.flatMap(([name, action]) => (name === scriptParameter ? [action] : []))
  }
}

/** Decodes the index of the selected value from a URL fragment; undefined if it has none. */
export const readSelection = (text: string): number | undefined => {
  const index = new URLSearchParams(text).get(selectionParameter) ?? ""
  return /^\d+$/.test(index) ? Number(index) : undefined
}

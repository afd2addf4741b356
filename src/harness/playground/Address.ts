/**
 * Encodes the flags and the script of a run in the playground's URL fragment, the part after `#`. A fragment works with
 * any copy of the page.
 *
 * Both the browser and the command line use this module, so it has no imports.
 */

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

/** Decodes a run from a URL fragment. */
export const read = (text: string): Play => {
  const all = [...new URLSearchParams(text)]
  return {
    flags: Object.fromEntries(all.filter(([name]) => name !== scriptParameter)),
    script: all.flatMap(([name, action]) => (name === scriptParameter ? [action] : []))
  }
}

/**
 * The part of the playground's address after `#`: the flags and the script of a run. It is the same for every copy of the page.
 *
 * Browsers and the command line read and write it, so this module needs nothing else.
 */

/** What determines a run, all of it as text. */
export interface Play {
  /** Flags of the command `simulate` by their names, without the dashes before them. */
  readonly flags: Readonly<Record<string, string>>
  /** What is done by hand, a line for each deed. */
  readonly script: ReadonlyArray<string>
}

/** The name under which the address has the lines of the script. No flag has it. */
const line = "do"

/** Writes a run as a part of an address. */
export const write = ({ flags, script }: Play): string =>
  new URLSearchParams([
    ...Object.entries(flags),
    ...script.filter((deed) => deed.trim() !== "").map((deed): [name: string, value: string] => [line, deed])
  ]).toString()

/** Reads a run from a part of an address. */
export const read = (text: string): Play => {
  const all = [...new URLSearchParams(text)]
  return {
    flags: Object.fromEntries(all.filter(([name]) => name !== line)),
    script: all.flatMap(([name, deed]) => (name === line ? [deed] : []))
  }
}

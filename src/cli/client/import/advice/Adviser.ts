/** What the advice for all formats has in common. */
import type { Line } from "../Lines.ts"

/** The name of a format that `import` refuses, and what the user can do about it. */
export interface Advice {
  readonly format: string
  readonly remedy: string
  /** A shell command that converts `FILE`. There is none unless it is right for the whole file. */
  readonly command?: string
}

/** Makes the command that runs a program of awk on the file at hand. */
export type Awk = (program: string, separator?: string) => string

/** Recognises one format. Call `add` with every line of a refused list, and then `advise`. Mutable. */
export interface Adviser {
  readonly add: (line: Line) => void
  readonly advise: (awk: Awk) => Advice | undefined
}

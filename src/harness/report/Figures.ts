/**
 * The figures of a checker, in words: what each is called, what it means, and how it is written.
 */
import { number } from "../../text/Words.ts"

/** The name of a figure: `in_doubt` is "in doubt". */
export const label = (name: string): string => name.replaceAll("_", " ")

const meanings = new Map([
  ["stable", "shown by the newest reads"],
  ["lost", "known, but the newest reads no longer show them"],
  ["never_read", "shown by no read"],
  ["in_doubt", "never acknowledged, and perhaps done all the same"]
])

/** What a figure of a checker means, if its name does not say it all. */
export const meaning = (name: string): string | undefined => meanings.get(name)

/** A figure: without decimals if it is whole. */
export const format = (value: number): string => number(value, Number.isInteger(value) ? 0 : 2)

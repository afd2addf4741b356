/**
 * Formats numbers and lists in English, identically in the terminal, in the browser and in every locale.
 */
import * as ByteSize from "effect/ByteSize"

/** Formats a number with thousands separators and a fixed number of decimals. */
export const number = (value: number, decimals = 0): string =>
  value.toLocaleString("en-US", { minimumFractionDigits: decimals, maximumFractionDigits: decimals })

/** Upper-cases the first letter. */
export const capitalize = (text: string): string => text.slice(0, 1).toUpperCase() + text.slice(1)

/** Formats a count with the singular or plural noun: "1 node", "2 nodes". */
export const plural = (count: number, one: string, many: string): string =>
  `${number(count)} ${count === 1 ? one : many}`

/** Formats how often something happened: "once", "twice", "3 times". */
export const times = (count: number): string =>
  count === 1 ? "once" : count === 2 ? "twice" : `${number(count)} times`

/** Formats a fraction as a percentage with one decimal. A fraction below 1 is never rounded up to 100 %. */
export const percent = (fraction: number): string =>
  `${number(fraction < 1 ? Math.min(100 * fraction, 99.9) : 100 * fraction, 1)} %`

/** Formats ms as seconds with one decimal. */
export const seconds = (ms: number): string => number(ms / 1000, 1)

/** Whether {@link abbreviate} leaves out some of these texts. */
export const isAbbreviated = (texts: ReadonlyArray<string>): boolean => texts.length > 5

/** Joins up to five short texts, such as node names. A longer list becomes "a,b,c and 7 more". */
export const abbreviate = (texts: ReadonlyArray<string>, separator = ","): string =>
  isAbbreviated(texts)
    ? `${texts.slice(0, 3).join(separator)} and ${number(texts.length - 3)} more`
    : texts.join(separator)

/** Formats a byte count in the largest decimal unit that fits. */
export const size = (bytes: number | bigint): string =>
  ByteSize.format(ByteSize.bytes(bytes), { system: "decimal", precision: 1 })

/** Joins words as prose: `a`, `a and b`, `a, b and c`. The British locale puts no comma before the conjunction. */
export const list = (words: ReadonlyArray<string>, conjunction: "and" | "or" = "and"): string =>
  new Intl.ListFormat("en-GB", { type: conjunction === "and" ? "conjunction" : "disjunction" }).format(words)

/** Formats the first `max` items as lines, and counts the rest. One further item is shown: its count is a line too. */
export const firstLines = <A>(
  items: ReadonlyArray<A>,
  max: number,
  format: (item: A, index: number) => string | ReadonlyArray<string>,
  indent = ""
): ReadonlyArray<string> =>
  items.length <= max + 1
    ? items.flatMap(format)
    : [...items.slice(0, max).flatMap(format), `${indent}and ${number(items.length - max)} more`]

/** How many entries of a long list are shown. */
export const maxListed = 10

/** Like {@link list}, but shows at most {@link maxListed} words, followed by a count of the rest. */
export const shortList = (words: ReadonlyArray<string>, conjunction: "and" | "or" = "and"): string =>
  words.length > maxListed
    ? `${words.slice(0, maxListed).join(", ")} ${conjunction} ${number(words.length - maxListed)} more`
    : list(words, conjunction)

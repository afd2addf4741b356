/**
 * Numbers and lists in words, the same in the terminal, on the page and in every locale.
 */
import * as ByteSize from "effect/ByteSize"

/** A number with its thousands separated and this many decimals. */
export const number = (value: number, decimals = 0): string =>
  value.toLocaleString("en-US", { minimumFractionDigits: decimals, maximumFractionDigits: decimals })

/** A text that begins with a capital letter. */
export const capitalize = (text: string): string => text.slice(0, 1).toUpperCase() + text.slice(1)

/** How many there are of something. */
export const plural = (count: number, one: string, many: string): string =>
  `${number(count)} ${count === 1 ? one : many}`

/** A share from 0 to 1 in percent, with one decimal. */
export const percent = (share: number): string => `${number(100 * share, 1)} %`

/** A time given in ms, in seconds with one decimal. */
export const seconds = (ms: number): string => number(ms / 1000, 1)

/** The names of nodes, or other short texts; of a long list the first ones, and how many others there are. */
export const abbreviate = (texts: ReadonlyArray<string>, separator = ","): string =>
  texts.length > 5 ? `${texts.slice(0, 3).join(separator)} and ${number(texts.length - 3)} more` : texts.join(separator)

/** How much data this is, in bytes or the greatest unit that fits. */
export const size = (bytes: number | bigint): string =>
  ByteSize.format(ByteSize.bytes(bytes), { system: "decimal", precision: 1 })

/** A list as it is spoken: `a`, `a and b`, `a, b and c`. */
export const list = (words: ReadonlyArray<string>, conjunction = "and"): string =>
  words.length < 2 ? words.join() : `${words.slice(0, -1).join(", ")} ${conjunction} ${words.at(-1)}`

/** How many entries of a longer list are told. */
export const maxListed = 10

/** The first words of a list, and how many others there are. */
export const shortList = (words: ReadonlyArray<string>, conjunction = "and"): string =>
  words.length > maxListed
    ? `${words.slice(0, maxListed).join(", ")} ${conjunction} ${number(words.length - maxListed)} more`
    : list(words, conjunction)

/** The first of some sentences, and how many others there are. */
export const truncateLines = (sentences: ReadonlyArray<string>, what: string): ReadonlyArray<string> =>
  sentences.length > maxListed
    ? [...sentences.slice(0, maxListed), `and ${number(sentences.length - maxListed)} more ${what}`]
    : sentences

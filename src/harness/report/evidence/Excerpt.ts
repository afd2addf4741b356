/**
 * Excerpts of long JSON. An excerpt keeps the structure and the elements that a finding mentions, and omits the rest.
 */
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import { sealNumbers, unseal } from "../../../node/protocol/Literals.ts"
import * as Wire from "../../../node/protocol/Wire.ts"
import { number } from "../../../node/text/Words.ts"
import { shorten } from "../../../node/text/Untrusted.ts"

/** What an excerpt must keep: scalars as JSON, and list indices as `@57`. */
export type Focus = ReadonlySet<string>

/** The numbers, quoted strings and list indices (`messages.57`) in a sentence, without its times and references. */
export const focusOf = (sentence: string): Focus => {
  const text = sentence.replaceAll(/#\d+|\b[\d,.]{1,20} ms\b/g, "")
  const scalars = text.match(/"[^"]*"|(?<![\w.])-?\d+(?:\.\d+)?/g) ?? []
  const indices = text.match(/(?<=\w\.)\d+(?=[.:])/g) ?? []
  // `1,234` is one number in prose, and two in a list.
  const grouped = (text.match(/(?<![\w.,])-?\d{1,3}(?:,\d{3})+\b/g) ?? []).map((digits) => digits.replaceAll(",", ""))
  return new Set([...scalars, ...grouped, ...indices.map((index) => `@${index}`)])
}

const maxChars = 200
const maxDepth = 6

/** How much of each list, object and string is kept, from generous to terse. The first limits that fit apply. */
const attempts = [
  { members: 16, chars: maxChars },
  { members: 6, chars: 80 },
  { members: 4, chars: 40 },
  { members: 2, chars: 24 }
] as const

type Limits = (typeof attempts)[number]

/** How many members of a list are kept once some must be omitted. */
const maxKept = 6

/** How many fields of a body are kept, however long they are. */
const maxFields = 16

/** The terms of the focus that occur in a value. */
const matches = (value: unknown, focus: Focus, depth: number, found = new Set<string>()): ReadonlySet<string> => {
  if (!Predicate.isObjectOrArray(value)) {
    const text = typeof value === "string" ? JSON.stringify(value) : String(value)
    if (focus.has(text)) found.add(text)
  } else if (depth < maxDepth) for (const member of Object.values(value)) matches(member, focus, depth + 1, found)
  return found
}

/** The indices of the members to keep, ascending: the best matches first, then those nearest to either end. */
const select = (scores: ReadonlyArray<number>, count: number): ReadonlyArray<number> => {
  const last = scores.length - 1
  const best = [...scores.keys()].filter((index) => (scores[index] ?? 0) > 0)
  const ends = Array.from({ length: Math.min(count, scores.length) }, (_, rank) => [last - rank, rank]).flat()
  const ranked = new Set([...best.toSorted((a, b) => (scores[b] ?? 0) - (scores[a] ?? 0)), ...ends])
  return [...ranked].slice(0, count).toSorted((a, b) => a - b)
}

/** Joins the kept members, with an ellipsis for each gap. */
const join = (kept: ReadonlyArray<number>, length: number, print: (index: number) => string): string => {
  const parts = kept.flatMap((index, at) => [...(index > (kept[at - 1] ?? -1) + 1 ? ["…"] : []), print(index)])
  if (kept.length === length) return parts.join(", ")
  return `${[...parts, ...((kept.at(-1) ?? -1) < length - 1 ? ["…"] : [])].join(", ")} (${number(length)} in all)`
}

const printString = (text: string, { chars }: Limits): string => JSON.stringify(shorten(text, chars))

const print = (value: unknown, focus: Focus, limits: Limits, depth: number): string => {
  if (typeof value === "string") {
    const unsealed = unseal(JSON.stringify(value))
    return unsealed.startsWith('"') ? printString(value, limits) : shorten(unsealed, limits.chars)
  }
  if (!Predicate.isObjectOrArray(value)) return String(value)
  if (depth >= maxDepth) return "…"
  const score = (member: unknown, name: string) => matches(member, focus, depth).size + (focus.has(name) ? 2 : 0)
  if (Array.isArray(value)) {
    // The tuples of transactions and logs have up to three members, and mean nothing if one is omitted.
    const count = value.length <= Math.max(3, limits.members) ? value.length : Math.min(maxKept, limits.members)
    const kept = select(
      value.map((member, index) => score(member, `@${index}`)),
      count
    )
    return `[${join(kept, value.length, (index) => print(value[index], focus, limits, depth + 1))}]`
  }
  const members = Object.entries(value).filter(([, member]) => member !== undefined)
  const kept = select(
    members.map(([name, member]) => score(member, JSON.stringify(name))),
    depth === 0 ? maxFields : limits.members
  )
  return `{${join(kept, members.length, (index) => {
    const [name = "", member] = members[index] ?? []
    return `${printString(name, limits)}: ${print(member, focus, limits, depth + 1)}`
  })}}`
}

/** Prints a value as JSON, omitting as much as it takes to fit about two lines. */
export const ofValue = (value: unknown, focus: Focus): string => {
  let text = ""
  for (const limits of attempts) {
    text = print(value, focus, limits, 0)
    if (text.length <= maxChars) break
  }
  return shorten(text, 2 * maxChars)
}

/** Prints the fields of a message's body, except those that are `omitted`; empty if none remain. */
export const ofMessage = (line: string, focus: Focus, omitted: ReadonlyArray<string>): string => {
  const envelope = Wire.envelope(sealNumbers(line))
  if (Result.isFailure(envelope)) return shorten(line, maxChars)
  const fields = Object.entries(envelope.success.body).filter(([name]) => !omitted.includes(name))
  return fields.length === 0 ? "" : ofValue(Object.fromEntries(fields), focus)
}

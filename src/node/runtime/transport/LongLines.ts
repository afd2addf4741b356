/**
 * Skips a line that the heap could not hold once it is parsed. V8 would abort the process, and the length of a line
 * says little: 14 MB of nested arrays fill a heap of 320 MB, in which a string of 35 MB fits.
 */
import * as Lines from "../../protocol/Lines.ts"
import { codeOf, Scanner } from "../../protocol/Scanner.ts"
import { current as currentHeapLimit, mebibyte } from "../environment/HeapLimit.ts"

/**
 * What a node takes of the heap to handle each part of a line, in bytes, with all copies that it makes of that part.
 */
const costs = {
  /**
   * The line, the parsed string, the stored text and the printed text. Twice as much if any character is not Latin-1.
   */
  character: 4.5,
  container: 80,
  /** An element or a field that follows a comma. */
  member: 16,
  /** A string, or a number that is no small integer. V8 allocates each as an object. */
  box: 24,
  field: 24,
  /** A field whose name is new, so that V8 needs a new hidden class, or an entry in a dictionary. */
  newName: 320
}

/** No line costs more for each of its characters. */
const maxCostPerCharacter = 128

/** How many field names the estimate remembers. Every other name counts as new. */
const maxNames = 1024

/**
 * How much of the heap one line may take. An empty node needs 32 MiB. Its set may take a quarter of the rest, and with
 * the values of its peers 1.5 times as much.
 */
const budgetBytes = (): number => Math.max(8 * mebibyte, 0.6 * (currentHeapLimit().oldBytes - 32 * mebibyte))

const [quote, comma, colon, bracket, brace] = ['"', ",", ":", "[", "{"].map(codeOf)
const numberMarks = new Set([".", "e", "E", "-"].map(codeOf))

/** Estimates how many bytes of the heap a node needs to handle a line. */
const estimateBytes = (line: string): number => {
  const isLatin1 = !/[^\0-\xff]|\\u(?!00)/.test(line)
  const scanner = new Scanner()
  const names = new Set<string>()
  let bytes = line.length * costs.character * (isLatin1 ? 1 : 2)
  let stringStart = 0
  for (let at = 0; at < line.length; at++) {
    const code = line.charCodeAt(at)
    if (!scanner.scan(code)) continue
    if (code === quote) stringStart = at
    if (code === quote || numberMarks.has(code)) bytes += costs.box
    else if (code === comma) bytes += costs.member
    else if (code === bracket || code === brace) bytes += costs.container
    else if (code === colon) {
      const name = line.slice(stringStart, at)
      bytes += names.has(name) ? costs.field : costs.newName
      if (names.size < maxNames) names.add(name)
      stringStart = at
    }
  }
  return bytes
}

/** The length above which no line fits, so that it need not be decoded. A byte of UTF-8 costs at least 3 bytes. */
export const limitBytes = (): number => Math.min(Lines.maxBytes, Math.floor(budgetBytes() / 3))

/**
 * Makes the function that returns a line as it is, or as unreadable if it would take more than `maxBytes` of the heap.
 */
export const guard =
  (maxBytes: number = budgetBytes()) =>
  (line: Lines.Line): Lines.Line => {
    if (typeof line !== "string" || line.length * maxCostPerCharacter <= maxBytes) return line
    const bytes = estimateBytes(line)
    if (bytes <= maxBytes) return line
    const [needed, available] = [bytes, maxBytes].map((size) => Math.round(size / mebibyte))
    return new Lines.Unreadable(
      `parsing it would take about ${needed} MB of the heap, which has room for ${available} MB; ` +
        "send smaller messages, or raise --max-old-space-size"
    )
  }

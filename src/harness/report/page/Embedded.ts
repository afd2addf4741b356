/**
 * Data in a page: compressed JSON, written in base 64, in which nothing can end the element that holds it.
 */
import * as Zlib from "node:zlib"

/** A value as compressed JSON. */
export const zip = (value: unknown): string => Zlib.gzipSync(JSON.stringify(value)).toString("base64")

/** Some texts of a long list, compressed: the place of the first of them, and the list. */
export type Part = readonly [first: number, texts: string]

/** How long the texts of a part are together, in characters. To show one of them, a browser unpacks its part. */
const partLength = 500_000

/**
 * A long list of texts in parts, as far as they take no more than so many bytes. Texts beyond that are not compressed at all, so a
 * long run costs no more than one that is just too long.
 */
export const parts = (texts: ReadonlyArray<string>, maxBytes: number): ReadonlyArray<Part> => {
  const found: Array<Part> = []
  let [first, length, bytes] = [0, 0, 0]
  for (const [place, text] of texts.entries()) {
    length += text.length
    if (length < partLength && place < texts.length - 1) continue
    const part = zip(texts.slice(first, place + 1))
    bytes += (part.length * 3) / 4
    if (bytes > maxBytes) return found
    found.push([first, part])
    ;[first, length] = [place + 1, 0]
  }
  return found
}

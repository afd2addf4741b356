/**
 * Embeds data in a page as gzipped JSON in base64, which cannot contain a `</script>` that would end its element.
 */
import * as Zlib from "node:zlib"

/** Encodes a value as gzipped JSON in base64. */
export const zip = (value: unknown): string => Zlib.gzipSync(JSON.stringify(value)).toString("base64")

/** A chunk of a long list of texts: the index of its first text, and its texts compressed. */
export type Chunk = readonly [first: number, texts: string]

/** The total length of a chunk's texts, in characters. To show one text, the browser decompresses its chunk. */
const chunkChars = 500_000

/**
 * Splits texts into compressed chunks, up to `maxBytes` in total. The rest is dropped without being compressed, so a
 * very long run costs no more than one just over the limit.
 */
export const toChunks = (texts: ReadonlyArray<string>, maxBytes: number): ReadonlyArray<Chunk> => {
  const chunks: Array<Chunk> = []
  let first = 0
  let length = 0
  let bytes = 0
  for (const [index, text] of texts.entries()) {
    length += text.length
    if (length < chunkChars && index < texts.length - 1) continue
    const chunk = zip(texts.slice(first, index + 1))
    bytes += (chunk.length * 3) / 4
    if (bytes > maxBytes) return chunks
    chunks.push([first, chunk])
    first = index + 1
    length = 0
  }
  return chunks
}

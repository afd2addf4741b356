/** Bytes yield the same lines however they are chunked, and no character is silently altered. */
import { assert, describe, it } from "@effect/vitest"
import * as Schema from "effect/Schema"
import {
  all,
  end,
  type Line,
  maxBytes,
  push,
  type PartialLine,
  start,
  Unreadable
} from "../../../src/node/protocol/Lines.ts"

const encoder = new TextEncoder()

/** All lines of these chunks, and of the end after them. */
const linesOf = (chunks: ReadonlyArray<Uint8Array>): ReadonlyArray<Line> => {
  const lines: Array<Line> = []
  let partial: PartialLine = start
  for (const chunk of chunks) {
    const [next, completed] = push(partial, chunk)
    lines.push(...completed)
    partial = next
  }
  return [...lines, ...end(partial)]
}

const textLines = (...texts: ReadonlyArray<string>) => linesOf(texts.map((text) => encoder.encode(text)))

/** Cuts bytes into chunks of these sizes, cycling through the sizes. */
const cut = (bytes: Uint8Array, sizes: ReadonlyArray<number>): ReadonlyArray<Uint8Array> => {
  if (sizes.every((size) => size === 0)) return [bytes]
  const chunks: Array<Uint8Array> = []
  for (let [from, turn] = [0, 0]; from < bytes.length; turn++) {
    const to = from + (sizes[turn % sizes.length] ?? 0)
    chunks.push(bytes.subarray(from, to))
    from = to
  }
  return chunks
}

/** The reference implementation: splits at line feeds, and decodes each line alone without its byte order mark. */
const expected = (bytes: Uint8Array): ReadonlyArray<Line> => {
  const lines: Array<Line> = []
  for (let from = 0; from < bytes.length;) {
    const feed = bytes.indexOf(0x0a, from)
    const to = feed === -1 ? bytes.length : feed
    try {
      lines.push(new TextDecoder("utf-8", { fatal: true }).decode(bytes.subarray(from, to)))
    } catch {
      lines.push(new Unreadable("not UTF-8"))
    }
    from = to + 1
  }
  return lines
}

/** Bytes that often are line feeds, parts of characters or of a byte order mark, or nonsense. */
const Byte = Schema.Union([
  Schema.Literals([0x0a, 0x0d, 0x41, 0xc3, 0xa9, 0xf0, 0x9f, 0xa6, 0x84, 0xef, 0xbf, 0xbd, 0xbb, 0x80, 0xfd]),
  Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 0xfd }))
])
const Size = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 7 }))
const Text = Schema.Array(Schema.Union([Schema.String, Schema.Literals(["\n", "\r\n", "é", "🦄", "\uFFFD", "\uFEFF"])]))

describe("Lines", () => {
  it.prop(
    "any bytes in any chunks yield the lines of one chunk",
    { bytes: Schema.Array(Byte), sizes: Schema.Array(Size) },
    ({ bytes, sizes }) => {
      const whole = Uint8Array.from(bytes)
      assert.deepStrictEqual(linesOf(cut(whole, sizes)), expected(whole))
    },
    { arbitrary: { runs: 1000, seed: 1 } }
  )

  it.prop(
    "any text in any chunks, cut within characters too, yields its lines unaltered",
    { text: Text, sizes: Schema.Array(Size) },
    ({ sizes, text }) => {
      // The encoder replaces lone surrogates, so the expected text takes the same round trip.
      const whole = new TextDecoder().decode(encoder.encode(`a${text.join("").replaceAll(/\0|\n\uFEFF+/g, "")}`))
      const lines = whole.endsWith("\n") ? whole.slice(0, -1).split("\n") : whole === "" ? [] : whole.split("\n")
      assert.deepStrictEqual(linesOf(cut(encoder.encode(whole), sizes)), lines)
    },
    { arbitrary: { runs: 500, seed: 2 } }
  )

  it("a line is complete when its line feed arrives", () => {
    const [partial, none] = push(start, encoder.encode("ab"))
    assert.deepStrictEqual(none, [])
    const [next, lines] = push(partial, encoder.encode("c\nd\ne"))
    assert.deepStrictEqual(lines, ["abc", "d"])
    assert.deepStrictEqual(end(next), ["e"])
  })

  it("a character that arrives byte by byte is reassembled", () => {
    assert.deepStrictEqual(linesOf(cut(encoder.encode("é🦄\n日\n"), [1])), ["é🦄", "日"])
  })

  it("empty lines are kept, and none is added at the end", () => {
    assert.deepStrictEqual(textLines("\n\na\n"), ["", "", "a"])
    assert.deepStrictEqual(textLines(), [])
    assert.deepStrictEqual(textLines(""), [])
  })

  it("the last line needs no line feed", () => {
    assert.deepStrictEqual(textLines("a\nb"), ["a", "b"])
  })

  it("the carriage return of a CRLF line stays, because JSON takes it for white space", () => {
    assert.deepStrictEqual(textLines(`{"a": 1}\r\n`), [`{"a": 1}\r`])
  })

  it("a byte order mark at the start of a line is stripped, however it is cut, and any other is kept", () => {
    const bytes = encoder.encode("\uFEFFa\n\uFEFFb\uFEFF\nc\n")
    for (const size of [1, 2, 3, 4, 5, bytes.length]) {
      assert.deepStrictEqual(linesOf(cut(bytes, [size])), ["a", "b\uFEFF", "c"])
    }
    assert.deepStrictEqual(linesOf([encoder.encode("\uFEFFa\n"), Uint8Array.of(0xff, 0x0a)]), [
      "a",
      new Unreadable("not UTF-8")
    ])
  })

  it("bytes that are not UTF-8 make their line unreadable, and no other", () => {
    const bytes = Uint8Array.from([0x61, 0xff, 0x0a, ...encoder.encode("b\uFFFD\nc\n"), 0xc3])
    assert.deepStrictEqual(linesOf([bytes]), [new Unreadable("not UTF-8"), "b\uFFFD", "c", new Unreadable("not UTF-8")])
  })

  it("a replacement character that was sent is kept", () => {
    assert.deepStrictEqual(textLines("\uFFFD\n", "a\uFFFD"), ["\uFFFD", "a\uFFFD"])
  })

  it("a line that is too long is refused without being buffered, and the next line is read", () => {
    const chunk = new Uint8Array(1024 * 1024).fill(0x61)
    let partial: PartialLine = start
    for (let size = 0; size <= maxBytes; size += chunk.length) [partial] = push(partial, chunk)
    assert.isUndefined(partial.last)
    const [next, lines] = push(partial, encoder.encode("a\nb\nc"))
    assert.deepStrictEqual(lines, [new Unreadable("longer than 134217728 bytes"), "b"])
    assert.deepStrictEqual(end(next), ["c"])
    assert.deepStrictEqual(end(partial), [new Unreadable("longer than 134217728 bytes")])
  })

  it("a line of a file that is too long is refused, though it ends in a line feed", () => {
    const file = new Uint8Array(maxBytes + 4).fill(0x61)
    for (const offset of [1, maxBytes + 3]) file[offset] = 0x0a
    assert.deepStrictEqual(all(file), ["a", new Unreadable("longer than 134217728 bytes")])
  })

  it("a line as long as the limit is read", () => {
    const chunk = new Uint8Array(1024 * 1024).fill(0x61)
    let partial: PartialLine = start
    for (let size = 0; size < maxBytes; size += chunk.length) [partial] = push(partial, chunk)
    const [, [line]] = push(partial, encoder.encode("\n"))
    assert.strictEqual(typeof line === "string" ? line.length : line, maxBytes)
  })
})

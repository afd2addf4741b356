import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Encoding from "../../../src/node/text/Encoding.ts"

const text = "größe 🦄\r\n"
const utf16 = Buffer.from(`\uFEFF${text}`, "utf16le")

const toUtf8 = (bytes: Uint8Array) =>
  Encoding.toUtf8<string>(Stream.fromIterable([...bytes].map((byte) => Uint8Array.of(byte))), String).pipe(
    Stream.runCollect,
    Effect.map((chunks) => Buffer.concat(chunks))
  )

describe("the decoding of a file", () => {
  it.effect.each([
    ["UTF-8", Buffer.from(text)],
    ["UTF-8 with a byte order mark", Buffer.from(`\uFEFF${text}`)],
    ["UTF-16LE", utf16],
    ["UTF-16BE", Buffer.from(utf16).swap16()]
  ] as const)("a file in %s gives its text, as a whole and byte by byte", ([, bytes]) =>
    Effect.gen(function* () {
      assert.strictEqual(Encoding.decode(bytes), text)
      assert.strictEqual(new TextDecoder().decode(yield* toUtf8(bytes)), text)
    })
  )

  it.effect.each([Buffer.from("größe", "latin1"), Buffer.from("a"), Buffer.from("")])(
    "a stream that is not UTF-16 keeps its bytes %#",
    (bytes) => Effect.map(toUtf8(bytes), (converted) => assert.deepStrictEqual(converted, bytes))
  )

  it.effect.each([utf16.subarray(0, -1), Buffer.from("\uFEFF\ud800a", "utf16le")])(
    "a stream of damaged UTF-16 fails rather than being altered %#",
    (bytes) => Effect.map(Effect.flip(toUtf8(bytes)), (reason) => assert.include(reason, "UTF-16"))
  )
})

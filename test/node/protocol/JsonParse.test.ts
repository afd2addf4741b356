/** The parser for a Node.js whose `JSON.parse` alters field names. These tests pass with the bug and without. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import { parseAroundBug } from "../../../src/node/protocol/JsonParse.ts"

const pieces = ["\\", "\n", "n", '"', ":", "%", "%5C", "é", "\ud800", "1", "__proto__", "{", " "]

const randomText = Effect.gen(function* () {
  return (yield* Effect.replicateEffect(Random.choice(pieces), yield* Random.nextIntBetween(0, 2))).join("")
})

const randomValue = (depth: number): Effect.Effect<unknown> =>
  Effect.gen(function* () {
    const kind = depth === 0 ? "text" : yield* Random.choice(["text", "list", "object", "object"])
    if (kind === "text") return yield* randomText
    const members = yield* Effect.replicateEffect(Effect.all([randomText, randomValue(depth - 1)]), 3)
    return kind === "list" ? members.flat() : Object.fromEntries(members)
  }).pipe(Effect.orDie)

it.effect("every value comes back as it was printed, whatever was parsed before", () =>
  Effect.gen(function* () {
    for (let run = 0; run < 2000; run++) {
      const value = yield* randomValue(3)
      const text = JSON.stringify(value, undefined, run % 2)
      for (const spelling of [text, text.replaceAll("é", String.raw`\u00e9`)])
        assert.strictEqual(JSON.stringify(parseAroundBug(spelling)), JSON.stringify(value))
    }
  }).pipe(Random.withSeed(1))
)

it("the last duplicate of a field wins however it is spelt, so that no payload can spoof its sender", () => {
  assert.deepStrictEqual(parseAroundBug(String.raw`{"src":"a","\u0073rc":"forged","src":"real"}`), { src: "real" })
})

it.each([String.raw`{"\x":1}`, String.raw`{"\n":1`, '{"a\n\\n":1}'])("invalid JSON is refused: %j", (text) => {
  assert.throws(() => parseAroundBug(text), SyntaxError)
})

it("a value that is nested far too deep is parsed, so that it can be refused for its depth", () => {
  const depth = 50_000
  let value: unknown = parseAroundBug(`${String.raw`{"\n":[`.repeat(depth)}1${"]}".repeat(depth)}`)
  for (let level = 0; level < depth; level++) value = (value as Record<string, Array<unknown>>)["\n"]?.[0]
  assert.strictEqual(value, 1)
})

it("a string with millions of escapes is parsed", () => {
  const text = JSON.stringify({ "\n": "\n".repeat(4_000_000) })
  assert.isTrue(JSON.stringify(parseAroundBug(text)) === text)
})

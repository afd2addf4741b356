/**
 * The values that `broadcast` takes, and those that `read` and `watch` print.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import { Fingerprints } from "../../../src/service/client/Fingerprints.ts"
import { placeOf, split } from "../../../src/cli/client/ValueLines.ts"
import * as Output from "../../../src/cli/client/Output.ts"
import { key } from "../../../src/node/protocol/Value.ts"
import { parseArgument } from "../../../src/cli/client/Input.ts"

describe("the value of broadcast", () => {
  it.effect("the value of broadcast is any JSON", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* parseArgument('{"a": [1.50, "b"]}'), { a: [1.5, "b"] })
    })
  )

  it.effect.each<readonly [text: string, message: string]>([
    ["1e-400", "VALUE: a 64-bit float cannot hold the number to its last digit"],
    ['{"a": [9007199254740993]}', "VALUE.a.0: the integer is beyond ±(2^53 − 1)"],
    ["it's", `VALUE: must be JSON, quoted for the shell; a text is written as '"it'\\''s"'`]
  ])("broadcast refuses an argument that is not JSON, or whose number would be rounded: %s", ([text, message]) =>
    Effect.gen(function* () {
      assert.strictEqual((yield* Effect.flip(parseArgument(text))).message, message)
    })
  )
})

/** What `broadcast -` makes of these chunks: each value, or the place of what it refuses. */
const read = (...chunks: ReadonlyArray<Uint8Array | string>) =>
  split(Stream.fromIterable(chunks.map((chunk) => Buffer.from(chunk))), { bytes: 100_000, source: "the test's" }).pipe(
    Stream.flattenIterable,
    Stream.map((item) => Result.getOrElse(item.value, () => placeOf(item))),
    Stream.runCollect
  )

describe("values as lines", () => {
  it.effect.prop(
    "values that are printed one after the other, on a line or indented, are read as the same values",
    { values: Schema.Array(Schema.Json), indent: Schema.Literals(["", "  ", "\t"]) },
    ({ indent, values }) =>
      Effect.map(read(values.map((value) => JSON.stringify(value, null, indent)).join("\n")), (found) =>
        assert.deepStrictEqual(found.map(key), values.map(key))
      ),
    { arbitrary: { runs: 200, seed: 1 } }
  )

  it.effect("no part of a truncated or damaged multi-line JSON value is read as a value of its own", () =>
    Effect.gen(function* () {
      const pretty = JSON.stringify({ ports: [80, [443], {}], hosts: ["a", "]"], on: [true] }, null, 2)
      for (const lines of [pretty.split("\n"), pretty.split("\n").map((line) => line.trim())]) {
        for (let at = 1; at < lines.length; at++) {
          const damaged = (damage: string) => lines.with(at - 1, damage + lines[at - 1]).join("\n")
          const inputs = [lines.slice(0, at).join("\n"), damaged("x"), Buffer.from(damaged("é"), "latin1")]
          for (const input of inputs) {
            for (const found of yield* read(input)) assert.match(String(found), /^lines? \d/, String(input))
          }
        }
      }
    })
  )

  it.effect.each(["[\n1\n2\n3\n]", '{\n  "a": [ // ]]\n    1\n  ]\n}', '"a": [\n  0\n],\n  [\n]]]\n  1\n]'])(
    "no part of a JSON value with missing commas or stray brackets is read as a value of its own: %j",
    (damaged) =>
      Effect.map(read(`${damaged}\n7`), (found) =>
        assert.deepStrictEqual(
          found.filter((one) => !String(one).startsWith("line")),
          [7]
        )
      )
  )

  it.effect("a bad line among lines that are all indented spoils no other", () =>
    Effect.map(read("  1\n  x\n  3"), (found) => assert.deepStrictEqual(found, [1, "line 2", 3]))
  )

  it.effect("an object that is cut off after a comma spoils no value after it", () =>
    Effect.map(read('{"cut":1,\n{"good":1}'), (found) => assert.deepStrictEqual(found, ["line 1", { good: 1 }]))
  )

  it.effect("a line that is cut off, or not UTF-8, spoils no value after it", () =>
    Effect.gen(function* () {
      const input = Buffer.from('{"a": 1\n2\n{oops\n3\n"é"\n4\n[5,\n', "latin1")
      assert.deepStrictEqual(yield* read(input), ["line 1", 2, "line 3", 3, "line 5", 4, "line 7"])
    })
  )

  it.effect("a multi-line value above the size limit gets a single error, and indentation does not count as size", () =>
    Effect.gen(function* () {
      const fits = Array(40_000).fill(1)
      const large = Array(60_000).fill(1)
      const input = [fits, large, 2].map((value) => JSON.stringify(value, null, 4)).join("\n")
      assert.deepStrictEqual(yield* read(input), [fits, "lines 40003 to 100004", 2])
    })
  )

  it.effect("every power of two, as printed by the commands read and get, is parsed back to the same number", () =>
    Effect.gen(function* () {
      const powers = Array.from({ length: 1074 + 1024 }, (_, index) => 2 ** (index - 1074))
      const both = powers.flatMap((power) => [power, -power])
      assert.deepStrictEqual(yield* read(JSON.stringify(both)), [both])
      assert.deepStrictEqual(yield* parseArgument(Output.json(both)), both)
    })
  )

  it.effect(
    "a large integer in the input is refused only if parsing would lose digits, and never inside a string",
    () =>
      Effect.gen(function* () {
        const value = [1.798e18, -123456789012345680000, '\\" 1798000000000000000']
        assert.deepStrictEqual(yield* read(`${JSON.stringify(value)}\n1798000000000000001`), [value, "line 2"])
      })
  )

  it.effect("lines keep their numbers across chunks, blank lines, CRLF and a byte order mark", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* read("\uFEFF1\r\n\r\n[2", "]\n \nx"), [1, [2], "line 5"])
    })
  )

  it("watch recognises each value that it has printed, whatever the order of its keys", () => {
    const printed = new Fingerprints("salt")
    const numbers = Array.from({ length: 5000 }, (_, index) => index)
    assert.isTrue(numbers.every((n) => printed.add({ a: n, b: 0 }) && printed.add(n) && printed.add(`${n}`)))
    assert.isFalse(numbers.some((n) => printed.add({ b: 0, a: n }) || printed.add(n)))
  })
})

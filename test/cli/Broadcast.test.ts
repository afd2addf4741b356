/**
 * The values that `broadcast` takes, and those that `read` and `watch` print.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import { Fingerprints } from "../../src/service/client/Fingerprints.ts"
import { parse, split } from "../../src/cli/client/ValueLines.ts"
import { key } from "../../src/node/protocol/Value.ts"
import { parseArgument } from "../../src/cli/client/ValueInput.ts"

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
  ])("the value of broadcast is refused if a node would get another one: %s", ([text, message]) =>
    Effect.gen(function* () {
      assert.strictEqual((yield* Effect.flip(parseArgument(text))).message, message)
    })
  )
})

describe("values as lines", () => {
  const roundTrip = (value: Schema.Json) => Result.getOrThrow(parse(JSON.stringify(value)))

  it.effect.prop(
    "whatever is printed is read as the same value",
    { value: Schema.Json },
    ({ value }) => Effect.sync(() => assert.strictEqual(key(roundTrip(value)), key(value))),
    { arbitrary: { runs: 300, seed: 1 } }
  )

  it("every power of two, of either sign, is read as it is printed", () => {
    const powers = Array.from({ length: 1074 + 1024 }, (_, index) => 2 ** (index - 1074))
    const both = powers.flatMap((power) => [power, -power])
    assert.deepStrictEqual(roundTrip(both), both)
  })

  it("a large integer is taken as read prints it, refused if digits would be lost, and left alone in a string", () => {
    const value = [1.798e18, -123456789012345680000, '\\" 1798000000000000000']
    assert.deepStrictEqual(roundTrip(value), value)
    assert.isTrue(Result.isFailure(parse("1798000000000000001")))
  })

  it.effect("lines keep their numbers across chunks, blank lines, CRLF and a byte order mark", () =>
    Effect.gen(function* () {
      const chunks = yield* Stream.runCollect(split(Stream.encodeText(Stream.make("\uFEFF1\r\n\r\n[2", "]\n \n3"))))
      assert.deepStrictEqual(
        chunks.flat().map(({ line, number }) => [number, Result.getOrThrow(parse(line))]),
        [
          [1, 1],
          [3, [2]],
          [5, 3]
        ]
      )
    })
  )

  it("watch recognises each value that it has printed, whatever the order of its keys", () => {
    const printed = new Fingerprints("salt")
    const numbers = Array.from({ length: 5000 }, (_, index) => index)
    assert.isTrue(numbers.every((n) => printed.add({ a: n, b: 0 }) && printed.add(n) && printed.add(`${n}`)))
    assert.isFalse(numbers.some((n) => printed.add({ b: 0, a: n }) || printed.add(n)))
  })
})

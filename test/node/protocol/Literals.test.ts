/** Numbers and nesting that parsing would silently alter are found anywhere in a body, with no false positives. */
import { assert, describe, it } from "@effect/vitest"
import * as Schema from "effect/Schema"
import { print } from "../../../src/node/protocol/JsonText.ts"
import { findFlaw, keepDigits } from "../../../src/node/protocol/Literals.ts"
import { nested } from "./Json.ts"

const property = { arbitrary: { runs: 300, seed: 1 } }

/** A message with this text as its `message`. */
const inMessage = (text: string) => `{"src": "c1", "dest": "n1", "body": {"type": "broadcast", "message": ${text}}}`

const flawOf = (text: string) => findFlaw(text, JSON.parse(text).body)

const tooLarge = "the integer is beyond ±(2^53 − 1)"
const imprecise = "a 64-bit float cannot hold the number to its last digit"
const tooDeep = "nested deeper than 1000 levels"

/** The integers m and e for which m · 2^e is exactly this positive float. */
const fractionOf = (float: number): readonly [m: bigint, e: bigint] => {
  const bits = new DataView(new Float64Array([float]).buffer).getBigUint64(0, true)
  const exponent = (bits >> 52n) & 0x7ffn
  const fraction = bits & 0xfffffffffffffn
  return exponent === 0n ? [fraction, -1074n] : [fraction + 2n ** 52n, exponent - 1075n]
}

/**
 * The oracle, in exact integer arithmetic: whether the float nearest to `digits` · 10^`exponent` differs from it by at
 * most half a unit of the last nonzero digit.
 */
const isPreserved = (digits: bigint, exponent: bigint): boolean => {
  if (digits === 0n) return true
  if (digits % 10n === 0n) return isPreserved(digits / 10n, exponent + 1n)
  const float = Number(`${digits}e${exponent}`)
  if (!Number.isFinite(float)) return false
  const [m, e] = fractionOf(float)
  const scale = 10n ** 400n * 2n ** 1100n
  const power = (base: bigint, to: bigint) => (to < 0n ? scale / base ** -to : scale * base ** to)
  const unit = power(10n, exponent)
  const difference = digits * unit - m * power(2n, e)
  return 2n * (difference < 0n ? -difference : difference) <= unit
}

/** One step of a path into a value: a key, or an array index. */
const Step = Schema.Union([Schema.String, Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 20 }))])
const Digits = Schema.Array(Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 9 }))).check(Schema.isMinLength(1))

/** JSON text with the literal at this path, and harmless members before and after it at each level. */
const atPath = (steps: ReadonlyArray<string | number>, literal: string, harmless: string): string =>
  steps.reduceRight<string>(
    (inner, step) =>
      typeof step === "number"
        ? `[${`${harmless}, `.repeat(step)}${inner}, ${harmless}]`
        : `{${JSON.stringify(`${step}before`)}: ${harmless}, ${JSON.stringify(step)}: ${inner}}`,
    literal
  )

describe("Literals", () => {
  it.prop(
    "an integer beyond 2^53 − 1 is found wherever it stands, with its path",
    {
      steps: Schema.Array(Step),
      digits: Digits,
      harmless: Schema.Json,
      negative: Schema.Boolean
    },
    ({ digits, harmless, negative, steps }) => {
      // Beyond 2^53 − 1 by what is added to it.
      const distance = BigInt(digits.join("")) + 1n
      const literal = String((negative ? -1n : 1n) * (BigInt(Number.MAX_SAFE_INTEGER) + distance))
      const text = inMessage(atPath(steps, literal, print(harmless)))
      assert.strictEqual(flawOf(text), `${["message", ...steps].join(".")}: ${tooLarge}`)
    },
    property
  )

  it.prop(
    "a number with a fraction or an exponent is refused unless a float holds it to its last digit",
    {
      digits: Schema.Array(Schema.Literals([0, 1, 2, 5, 7, 9])).check(Schema.isMinLength(1), Schema.isMaxLength(25)),
      point: Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 25 })),
      exponent: Schema.Int.check(Schema.isBetween({ minimum: -350, maximum: 320 })),
      small: Schema.Boolean,
      negative: Schema.Boolean
    },
    ({ digits, exponent, negative, point, small }) => {
      const power = small ? exponent % 20 : exponent
      const all = digits.join("")
      const whole = all.slice(0, point).replace(/^0+(?=\d)/, "")
      const fraction = all.slice(point)
      const literal = `${negative ? "-" : ""}${whole}${fraction === "" ? "" : `.${fraction}`}e${power}`
      assert.strictEqual(
        flawOf(inMessage(literal)),
        isPreserved(BigInt(all), BigInt(power - fraction.length)) ? undefined : `message: ${imprecise}`,
        literal
      )
    },
    { arbitrary: { runs: 3000, seed: 1 } }
  )

  it.prop(
    "every float passes, in the shortest form, with 17 digits and in full",
    { float: Schema.Finite },
    ({ float }) => {
      // oxlint-disable-next-line oxc/number-arg-out-of-range -- ES2018 raised the limit from 20 digits to 100.
      for (const literal of [String(float), float.toExponential(16), float.toExponential(99)]) {
        // An integer that is written without an exponent has a limit of its own.
        if (/[.e]/.test(literal)) assert.isUndefined(flawOf(inMessage(literal)), literal)
      }
    },
    property
  )

  it.prop(
    "nothing is found in a message that was printed from JSON",
    { value: Schema.Json, steps: Schema.Array(Step) },
    ({ steps, value }) => assert.isUndefined(flawOf(inMessage(atPath(steps, "9007199254740991", print(value))))),
    property
  )

  it.each([
    "9007199254740991",
    "-9007199254740991",
    "1e20",
    "1E+300",
    "100000000000000000000.0",
    "0.00000000000000000000000000001",
    "0e999",
    "-0.0",
    "0.1",
    "0.10000000000000001",
    "0.1000000000000000055511151231257827021181583404541015625",
    "5e-324",
    "4.9E-324",
    "1e23",
    "9007199254740992.0",
    // Halfway between two numbers of 17 digits: JavaScript rounds it up, C to the even one.
    "5.0000076293945312",
    "5.0000076293945313",
    `"9007199254740993"`,
    `"1e999"`,
    `"a \\" 9007199254740993"`,
    `"\\\\"`,
    `["\\\\", "9007199254740993 \\\\\\" 9007199254740993"]`,
    `{"9007199254740993": 1}`
  ])("nothing is wrong with the value %s", (text) => {
    assert.isUndefined(flawOf(inMessage(text)))
  })

  it.each([
    ["9007199254740992", [], tooLarge],
    ["-9007199254740992", [], tooLarge],
    ["[1, 2, 12345678901234567890]", ["2"], tooLarge],
    [`{"a": [{"b": 99999999999999999}]}`, ["a", "0", "b"], tooLarge],
    [`["\\\\", "x \\" y", 9007199254740993]`, ["2"], tooLarge],
    [`{"q\\"uote": 9007199254740993}`, [`q"uote`], tooLarge],
    [`{"__proto__": 9007199254740993}`, ["__proto__"], tooLarge],
    ["9".repeat(400), [], tooLarge],
    ["9007199254740993.0", [], imprecise],
    ["9007199254740993e0", [], imprecise],
    ["3.14159265358979323846", [], imprecise],
    [`0.${"1".repeat(101)}`, [], imprecise],
    ["1e-400", [], imprecise],
    ["1.5e-324", [], imprecise],
    ["1e999", [], imprecise],
    ["[-1E+309]", ["0"], imprecise],
    [`{"a": 2.5e308}`, ["a"], imprecise]
  ])("the value %s is refused, and its path is named", (text, path, reason) => {
    assert.strictEqual(flawOf(inMessage(text)), `${["message", ...path].join(".")}: ${reason}`)
  })

  it("the first of several flaws of a line is named", () => {
    assert.strictEqual(flawOf(inMessage(`[1e999, 9007199254740993]`)), `message.0: ${imprecise}`)
  })

  it.each([`"id": 9007199254740993`, `"id": [[1e999]]`, `"id": ${print(nested(2000))}`])(
    "a flaw is found in the body, but not in the envelope: %.30s",
    (beside) => {
      const clean = `{${beside}, "src": "c1", "dest": "n1", "body": {"type": "read"}, "b": {"body": 9007199254740993}}`
      assert.isUndefined(flawOf(clean))
      const flawed = `{${beside}, "dest": "n1", "body": {"type": "broadcast", "message": 9007199254740993}}`
      assert.strictEqual(flawOf(flawed), `message: ${tooLarge}`)
    }
  )

  it("the body is found even if its name is written with escapes", () => {
    assert.strictEqual(flawOf(`{"b\\u006fdy": {"m\\u0065": 9007199254740993}}`), `me: ${tooLarge}`)
  })

  it("of members with the same name only the last counts", () => {
    assert.isUndefined(flawOf(`{"body": {"message": 9007199254740993, "message": 1}}`))
    assert.isUndefined(flawOf(`{"body": [9007199254740993], "body": {"type": "read"}}`))
    assert.strictEqual(flawOf(`{"body": {"message": 1, "message": 9007199254740993}}`), `message: ${tooLarge}`)
  })

  it("nothing is wrong with a value as deep as the limit, alone or in a list of values", () => {
    assert.isUndefined(flawOf(inMessage(print(nested(1000)))))
    assert.isUndefined(flawOf(`{"body": {"type": "gossip", "messages": [1, ${print(nested(1000))}]}}`))
  })

  it.each([1100, 100_000])("a field that nests %d deep is named", (depth) => {
    assert.strictEqual(flawOf(inMessage("[".repeat(depth) + "]".repeat(depth))), `message: ${tooDeep}`)
    assert.strictEqual(flawOf(inMessage(`${`{"x":`.repeat(depth)}1${"}".repeat(depth)}`)), `message: ${tooDeep}`)
  })

  it("a text with millions of escapes before a number is read", () => {
    assert.strictEqual(flawOf(inMessage(`["${"\\n".repeat(4_000_000)}", 9007199254740993]`)), `message.1: ${tooLarge}`)
  })

  it("a number that no float holds is kept as a string of its digits, and everything else as it is", () => {
    const kept = (text: string) => JSON.parse(keepDigits(inMessage(text))).body.message
    assert.strictEqual(kept("7407910854844219393"), "7407910854844219393")
    assert.deepStrictEqual(kept('[1, -9007199254740993, "9007199254740993 \\" 1"]'), [
      1,
      "-9007199254740993",
      '9007199254740993 " 1'
    ])
    assert.strictEqual(kept("9007199254740991"), 9007199254740991)
    assert.strictEqual(kept("0.8444218515250481"), 0.8444218515250481)
  })

  it("keepDigits distinguishes an integer from the same number written as a float", () => {
    const kept = (text: string) => JSON.parse(keepDigits(inMessage(text))).body.message
    assert.deepStrictEqual(kept('[1, 1.0, -2.00, 1e3, 1.5, 1.50, 1e+21, 0.01, "1.0"]'), [
      1,
      "1.0",
      "-2.00",
      "1e3",
      1.5,
      1.5,
      1e21,
      0.01,
      "1.0"
    ])
  })

  it("keepDigits leaves a msg_id a number, however large", () => {
    const text = '{"body": {"msg_id": 1766183580123456789, "id": 1766183580123456789}}'
    assert.strictEqual(keepDigits(text), '{"body": {"msg_id": 1766183580123456789, "id": "1766183580123456789"}}')
  })
})

describe("floats as JavaScript prints them", () => {
  it("every power of two that a node prints is accepted by its peers", () => {
    const powers = Array.from({ length: 2098 }, (_, index) => print(2 ** (index - 1074)))
    assert.deepStrictEqual(
      powers.filter((text) => flawOf(inMessage(text)) !== undefined),
      []
    )
  })
})

describe("long numbers", () => {
  // In quadratic time this would outlast the test's timeout.
  it("a number with four million zeros within is refused", () => {
    assert.include(flawOf(inMessage(`1.${"0".repeat(4_000_000)}1`)), "64-bit float")
  })
})

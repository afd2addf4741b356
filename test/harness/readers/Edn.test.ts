/**
 * The EDN reader: what Clojure prints, and what it must refuse.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Edn from "../../../src/harness/readers/Edn.ts"
import { unseal } from "../../../src/harness/history/Numbers.ts"

const toJson = (edn: string): string => unseal(JSON.stringify(Result.getOrThrow(Edn.parse(edn))))

const print = (value: unknown): string => {
  if (value === null) return "nil"
  if (Array.isArray(value)) return `[${value.map(print).join(" ")}]`
  if (typeof value !== "object") return JSON.stringify(value)
  return `{${Object.entries(value).map((entry) => entry.map(print).join(" "))}}`
}

describe("the EDN reader", () => {
  it.each([
    ['{:a nil, :b/c? [true false], "d" (1 -2)}', '{"a":null,"b/c?":[true,false],"d":[1,-2]}'],
    ['#{"n1" "n2"}', '["n1","n2"]'],
    ["#jepsen.history.Op{:index 0}", '{"index":0}'],
    ["#:net{:sent 1}", '{"net/sent":1}'],
    ['#inst "2024-01-01"', '"2024-01-01T00:00:00.000Z"'],
    ['#object[java.lang.Object 0x1f "x"]', '["java.lang.Object",31,"x"]'],
    ['[a.b$c_BANG_ "f.clj" #\'a/b ##Inf 1/2]', '["a.b$c_BANG_","f.clj","#\'a/b","##Inf","1/2"]'],
    ["{1 2, [3 :k] 4, 18446744073709551615 5}", '{"1":2,"[3,\\"k\\"]":4,"18446744073709551615":5}'],
    ["[1;comment ]\n2 #_ 3 #_#_[4] 5 6 #_7]", "[1,2,6]"],
    [String.raw`["\"\\\n\u00e9;]" \] \" \newline]`, String.raw`["\"\\\né;]","\\]","\\\"","\\newline"]`],
    ["[9007199254740993 -9223372036854775808 12N +7]", "[9007199254740993,-9223372036854775808,12,7]"],
    ["[1267650600228229401496703205393N 1.5 1.0 1.0E3 2.50M]", "[1267650600228229401496703205393,1.5,1.0,1000.0,2.5]"],
    ['{"__proto__" {:a 1}}', '{"__proto__":{"a":1}}']
  ])("the EDN reader reads %s", (edn, json) => {
    assert.strictEqual(toJson(edn), json)
  })

  it.each([
    ['#{2 10 "b" [1] #{4 3}}', '#{#{3 4} [1] "b" 10 2}'],
    ["{{:a 1 :b #{1 2}} 1}", "{{:b #{2 1} :a 1} 1}"],
    ["[2/4 4/2 -6/4 0x1f -0 1N]", "(1/2 2 -3/2 31 0 1)"],
    [String.raw`[\u0061 \u000A]`, String.raw`[\a \newline]`],
    ['#inst "2024-01-01T01:00:00.000+01:00"', '#inst "2024-01-01T00:00"'],
    ['#uuid "F81D4FAE-7DEC-11D0-A765-00A0C91E6BF6"', '#uuid "f81d4fae-7dec-11d0-a765-00a0c91e6bf6"'],
    ["[+5 +5N +0 +1.5 +5M +5.0 +1e3 +4/2 +9007199254740993]", "[5 5 0 1.5 5 5.0 1000.0 2 9007199254740993]"],
    ["#:a{:b 1 :c/d 2}", "{:a/b 1 :c/d 2}"]
  ])("the EDN reader reads %s as it reads the equal %s", (a, b) => {
    assert.deepStrictEqual(Result.getOrThrow(Edn.parse(a)), Result.getOrThrow(Edn.parse(b)))
  })

  it.each([
    "{:a 1 :a 2}",
    '{1 :x "1" :y}',
    "#{1 1N}",
    "[010]",
    String.raw`"\101"`,
    "1/0",
    "{:a 1 :b}",
    "[1 2}",
    "{:a [1 2",
    '["open]',
    "[1O]",
    "[#tag]",
    "[#_]",
    ""
  ])("the EDN reader refuses %j", (edn) => {
    assert.isTrue(Result.isFailure(Edn.parse(edn)))
  })

  it.prop(
    "the EDN reader reads nested strings and integers as they were printed",
    { value: Schema.Record(Schema.String, Schema.Array(Schema.NullOr(Schema.Union([Schema.String, Schema.Int])))) },
    ({ value }) => {
      assert.strictEqual(JSON.stringify(Result.getOrThrow(Edn.parse(print(value)))), JSON.stringify(value))
    },
    { arbitrary: { runs: 200, seed: 1 } }
  )
})

/**
 * The formats that `import` reads.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import type { Template } from "../../../src/cli/client/import/AddressList.ts"
import * as Entries from "../../../src/cli/client/import/Entries.ts"
import { assertMentions } from "../../Mentions.ts"

/** The keys and the problems of an input, which must be the same whether it comes at once or in pairs of bytes. */
const read = Effect.fnUntraced(function* (input: Buffer | string, template?: Template) {
  const bytes = Buffer.from(input)
  const readIn = (size: number) => {
    const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
      bytes.subarray(at * size, (at + 1) * size)
    )
    return Entries.read(Stream.fromIterable(chunks), { bytes: 1000, source: "the test's" }, template).pipe(
      Stream.flattenIterable,
      Stream.map(Result.match({ onSuccess: ({ key }) => key, onFailure: (problem) => problem })),
      Stream.runCollect
    )
  }
  const whole = yield* readIn(bytes.length + 1)
  for (const size of [2, 3]) assert.deepStrictEqual(yield* readIn(size), whole)
  return whole
})

describe("a list of addresses", () => {
  const template = { prefix: "b/", value: true }
  const addresses = ["203.0.113.9", "198.51.100.0/24", "2001:db8::1", "2001:db8::/32", "bücher.example"]
  const lines = (format: (address: string) => string, end = "\n") => addresses.map(format).join(end)
  const plain = lines(String)

  it.effect.each<readonly [string, Buffer | string]>([
    ["no last line end", plain],
    ["CRLF and a byte order mark", `\uFEFF${lines(String, "\r\n")}\r\n`],
    ["CR alone", lines(String, "\r")],
    ["UTF-16", Buffer.from(`\uFEFF${lines(String, "\r\n")}`, "utf16le")],
    ["big-endian UTF-16", Buffer.from(`\uFEFF${plain}`, "utf16le").swap16()],
    ["comments of all kinds", `# 192.0.2.1\n ; 192.0.2.2\n// 192.0.2.3\n! 192.0.2.4\n"# quoted"\n\n \t\n${plain}\n#\n`],
    ["a comment in Latin-1", Buffer.concat([Buffer.from("# \xa9 1999\n", "latin1"), Buffer.from(plain)])],
    ["comments after the addresses", lines((address) => `${address} ; 192.0.2.1`)],
    ["comments without a space", lines((address) => `${address}#why`)],
    ["indentation and counts", lines((address) => `  ${address}\t7 `)],
    ["CSV with a header", `"IP Address","Reason"\n${lines((address) => `"${address}","spam, mostly"`)}\n,\n`],
    ["Excel's first line", `sep=;\r\nip;reason\r\n${lines((address) => `${address};spam`)}`],
    ["semicolons", `ip;reason\n${lines((address) => `${address};spam`)}`]
  ])("a list with %s gives its addresses", ([, input]) =>
    Effect.map(read(input, template), (found) =>
      assert.deepStrictEqual(
        found,
        addresses.map((address) => `b/${address}`)
      )
    )
  )

  it.effect.each([
    ["<html>", "<html>"],
    ["oops", "oops"],
    [",spamhaus.org", "address"],
    ["203.0.113.999", "203.0.113.999"],
    ["203.0.113.0/33", "/33"],
    ["203.0.113.9:8080", "8080"],
    ["203.0.113.1 - 203.0.113.9", "CIDR"],
    ["203.0.113.1,203.0.113.9", "two addresses"],
    ["0.0.0.0 ads.example", "hosts"],
    ['{"key":"a","value":1}', "key"]
  ] as const)("the line %s is refused by its number", ([line, mention]) =>
    Effect.map(read(`# list\r\n192.0.2.1\r\n${line}\r\n`, template), (found) =>
      assertMentions(found[1], "line 3", mention)
    )
  )

  it.effect("a first line is no header if nothing follows it, or if an address is in its second column", () =>
    Effect.gen(function* () {
      assertMentions((yield* read("Too Many Requests\n", template))[0], "line 1")
      assertMentions((yield* read("deny 192.0.2.1;\n192.0.2.2\n", template))[0], "line 1")
    })
  )
})

describe("a JSON array of entries", () => {
  const entries = [
    { key: 'a"],\\', value: [{}, [1, 2]] },
    { key: "é", value: "}" }
  ]
  const keys = entries.map(({ key }) => key)

  it.effect.each([
    ["on one line", JSON.stringify(entries)],
    ["indented, from Windows", `\uFEFF\r\n${JSON.stringify(entries, null, 2).replaceAll("\n", "\r\n")}\r\n`],
    ["in several parts", `[]\n${entries.map((entry) => JSON.stringify([entry])).join("\n")}`]
  ] as const)("an array %s gives its entries", ([, input]) =>
    Effect.map(read(input), (found) => assert.deepStrictEqual(found, keys))
  )

  const good = '{"key":"a","value":1}'

  it.effect.each([
    [`[${good},\n${good}`, "line 2", "cut off"],
    [`[${good},\n`, "line 2", "cut off"],
    [`[${good},]`, "line 1", "comma"],
    [`[${good},,${good}]`, "line 1", "comma"],
    [`[${good},${good} ${good}]`, "entry 2", "not JSON"],
    [`[${good}] x`, "line 1", "after the end"],
    [`[${good},\n\n{"key":"b"}]`, "entry 2, line 3", "value"],
    [`[${good},{"key":"b","value":9007199254740993}]`, "entry 2", "2^53"],
    [`[${good},{"key":"b","value":"${"x".repeat(1000)}"}]`, "entry 2", "1,000 bytes"]
  ] as const)("a mistake in an array is named with its place: %#", ([input, ...mentions]) =>
    Effect.map(read(input), (found) => assertMentions(found[1], ...mentions))
  )
})

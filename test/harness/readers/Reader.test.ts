/**
 * Histories are read alike in every layout and encoding, and errors give the line.
 */
import { gzipSync } from "node:zlib"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Reader from "../../../src/harness/readers/Reader.ts"
import { assertMentions } from "../../Mentions.ts"
import { ok, read } from "./Fixtures.ts"

const payload = String.raw`é😀 \"}] ; \\`
const edn = ok(0, "echo", `"${payload}"`, `{:echo "${payload}"}`) + ok(1, "echo", "[1 2]", "{:echo [1 2]}")
const maps = edn.trim().split("\n")
const objects = [JSON.parse(`"${payload}"`), [1, 2]].flatMap((echo, process) => [
  { type: "invoke", process, f: "echo", value: echo },
  { type: "ok", process, f: "echo", value: { echo } }
])

const utf16 = (text: string) => Buffer.from(text, "utf16le")

describe("the history reader", () => {
  it.effect.each([
    { form: "one EDN map a line", contents: edn },
    { form: "an EDN vector on one line", contents: `[${maps.join(" ")}]` },
    { form: "an EDN list with comments", contents: `; a {\n(${maps.join(' ; "]\n ')})\n; end` },
    { form: "pretty-printed EDN", contents: edn.replaceAll(", ", ",\n ") },
    { form: "tagged records", contents: maps.map((map) => `#jepsen.history.Op${map}`).join("\n") },
    { form: "EDN with a discarded operation", contents: `#_${maps[0]}\n${edn}` },
    { form: "JSON lines", contents: objects.map((one) => JSON.stringify(one)).join("\n") },
    { form: "a JSON array", contents: JSON.stringify(objects) },
    { form: "indented JSON", contents: JSON.stringify(objects, null, "\t") },
    { form: "CRLF and a byte order mark", contents: `\uFEFF${edn.replaceAll("\n", "\r\n\r\n")}` },
    { form: "UTF-16LE", contents: utf16(`\uFEFF${edn}`) },
    { form: "UTF-16BE", contents: utf16(`\uFEFF${edn}`).swap16() },
    { form: "gzipped UTF-16", contents: gzipSync(utf16(`\uFEFF${edn}`)) },
    { form: "concatenated gzip files", contents: Buffer.concat(maps.map((map) => gzipSync(`\uFEFF${map}\n`))) }
  ])("a history is read from $form, however the input is split into chunks", ({ contents }) =>
    Effect.gen(function* () {
      for (const chunkBytes of [1, 7, 1e6]) {
        const { operations } = yield* read(contents, { chunkBytes })
        assert.deepStrictEqual<unknown>(
          operations.map(({ client, reply, request }) => [client, request, reply]),
          [JSON.parse(`"${payload}"`), [1, 2]].map((echo, process) => [
            `c${process}`,
            { type: "echo", echo },
            { type: "echo_ok", echo }
          ])
        )
      }
    })
  )

  it.effect.each([
    { what: "a cut-off last line", contents: `${edn}{:type :invoke, :val`, facts: ["line 5", "does not end"] },
    { what: "a missing brace", contents: edn.replace("2]}\n", "2]\n"), facts: ["line 3", "does not end"] },
    { what: "a cut-off vector", contents: `\n[${edn}`, facts: ["line 6", "line 2", "]"] },
    { what: "a line of a log", contents: `${edn}\r\n\rINFO done`, facts: ["line 7", "INFO done"] },
    { what: "a key without a value", contents: `${edn}{:type :ok,\n :f}`, facts: ["line 6", "not EDN"] },
    { what: "broken JSON", contents: `${edn}{"type": ok}`, facts: ["line 5", "not JSON"] },
    { what: "Latin-1", contents: Buffer.from(`${ok(0, "echo", "1")}\n${edn}`, "latin1"), facts: ["line 4", "UTF-8"] },
    { what: "a cut-off character", contents: Buffer.from(`${edn};é`).subarray(0, -1), facts: ["line 5", "UTF-8"] },
    { what: "cut-off UTF-16", contents: utf16(`\uFEFF${edn}`).subarray(0, -1), facts: ["UTF-16", "cut off"] },
    { what: "UTF-16 without a mark", contents: utf16(edn), facts: ["line 1", "UTF-16", "byte order mark"] },
    { what: "cut-off gzip", contents: gzipSync(edn).subarray(0, 30), facts: ["decompressed"] },
    { what: "deep nesting", contents: `${edn}{:value ${"[".repeat(100_000)}`, facts: ["line 5", "1,000"] },
    {
      what: "a wrong operation within a line",
      contents: JSON.stringify([...objects, { type: "done", process: 1 }]),
      facts: ["line 1", "operation 5", "type"]
    }
  ])("the error for a history with $what says where the mistake is", ({ contents, facts }) =>
    Effect.map(Effect.flip(read(contents, { chunkBytes: 64 })), (error) => assertMentions(error, ...facts))
  )

  it.effect.each([
    { what: "history.txt", contents: "0\t:invoke\t:read\tnil\n" },
    { what: "results.edn", contents: "{:perf {:valid? true},\n :valid? true}" },
    { what: "messages.jsonl", contents: '{"id":0,"src":"c0","dest":"n0","type":"init"}' },
    { what: "a list of numbers", contents: "[1, 2]" },
    { what: "an image", contents: Uint8Array.of(0x89, 0x50, 0x4e, 0x47) }
  ])("the error for $what, which is no history, lists the accepted formats", ({ contents }) =>
    Effect.map(Effect.flip(read(contents)), (error) => {
      assertMentions(error, "line 1", "folder", "operations.jsonl", "history.edn", "JSON", "gzipped")
      assert.notInclude(error, "\n")
    })
  )

  it.effect("the history reader stops at the first error of an endless input", () =>
    Effect.gen(function* () {
      const endless = Stream.forever(Stream.succeed(new TextEncoder().encode("y\n")))
      assert.strictEqual((yield* Effect.flip(Reader.read(endless))).at?.line, 1)
    })
  )
})

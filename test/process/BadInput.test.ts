/**
 * Whatever arrives on stdin, the built executable answers what it can, logs the rest, and keeps running.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import { decode, init, live, request, run, writes } from "./Executable.ts"
import { broadcast, exchange, read } from "./Exchange.ts"

/** The bodies of these lines. */
const bodies = (lines: ReadonlyArray<string>) =>
  Effect.forEach(lines, (line) => Effect.map(decode(line), ({ body }) => body))

describe.concurrent("invalid lines", () => {
  it.live("invalid lines are logged with their numbers and reasons, and the next line is answered", () =>
    live(
      Effect.gen(function* () {
        const reasons = [
          ["{ broken", /^not JSON: /],
          ["42", /^not an envelope/],
          ["null", /^not an envelope/],
          ['{"src":"c1","dest":"n1"}', /\bbody\b/],
          ['{"src":"c1","dest":"n1","body":[]}', /\bbody\b/],
          ['{"dest":"n1","body":{"type":"read","msg_id":1}}', /\bsrc\b/],
          [request("c1", "n2", { type: "read", msg_id: 1 }), /^it is for n2, and this is n1/]
        ] as const
        const { answers, stderr } = yield* exchange(...reasons.map(([line]) => line), read(2))
        const skipped = [...stderr.matchAll(/line (\d+) skipped: (.*)/g)]
        assert.deepStrictEqual(
          skipped.map(([, number]) => Number(number)),
          reasons.map((_, index) => index + 2)
        )
        for (const [index, [line, reason]] of reasons.entries()) assert.match(skipped[index]?.[2] ?? "", reason, line)
        assert.deepStrictEqual(yield* bodies(answers), [{ type: "read_ok", messages: [], in_reply_to: 2, msg_id: 1 }])
      })
    )
  )
})

describe.concurrent("unusual lines", () => {
  it.live("CRLF, empty lines and a last line without a line feed are accepted", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, lines, stderr } = yield* run(
          `\n\r\n${init("n1")}\r\n\n${broadcast(2, "a")}\r\n   \n${read(3)}`
        )
        assert.strictEqual(exitCode, 0)
        assert.deepStrictEqual(
          (yield* bodies(lines)).map(({ type }) => type),
          ["init_ok", "broadcast_ok", "read_ok"]
        )
        assert.notInclude(stderr, "skipped")
      })
    )
  )

  it.live("a byte order mark is ignored", () =>
    live(
      Effect.gen(function* () {
        const { lines, stderr } = yield* run(`\uFEFF${init("n1")}\n${read(2)}\n`)
        assert.deepStrictEqual(
          (yield* bodies(lines)).map(({ type }) => type),
          ["init_ok", "read_ok"]
        )
        assert.notInclude(stderr, "skipped")
      })
    )
  )

  it.live("UTF-16 input is skipped as not UTF-8", () =>
    live(
      Effect.gen(function* () {
        const input = new Uint8Array(Buffer.from(`\uFEFF${init("n1")}\r\n${read(2)}\r\n${read(3)}\r\n`, "utf16le"))
        const { exitCode, lines, stderr } = yield* run(Stream.succeed(input))
        assert.strictEqual(exitCode, 0)
        assert.deepStrictEqual(lines, [])
        assert.include(stderr, "line 1 skipped: not UTF-8")
      })
    )
  )

  it.live("UTF-8 that is split between writes arrives intact, and is not escaped in the output", () =>
    live(
      Effect.gen(function* () {
        const input = new TextEncoder().encode(`${init("n1")}\n${broadcast(2, "é😀\u2028")}\n${read(3)}\n`)
        const bytewise = Stream.fromIterable(input).pipe(
          Stream.map((byte) => Uint8Array.of(byte)),
          Stream.rechunk(1)
        )
        const { lines } = yield* run(bytewise)
        assert.include(lines[2], '"messages": ["é😀\u2028"]')
      })
    )
  )

  it.live("a line that is not UTF-8 is logged and skipped rather than altered", () =>
    live(
      Effect.gen(function* () {
        const [before, after] = broadcast(2, "|").split("|")
        const { lines, stderr } = yield* run(
          writes(`${init("n1")}\n${before}`).pipe(
            Stream.concat(Stream.succeed(Uint8Array.of(0xff, 0xfe))),
            Stream.concat(writes(`${after}\n${read(3)}\n`))
          )
        )
        assert.match(stderr, /line 2 skipped: not UTF-8/)
        assert.deepStrictEqual(yield* bodies(lines.slice(1)), [
          { type: "read_ok", messages: [], in_reply_to: 3, msg_id: 1 }
        ])
      })
    )
  )

  it.live("a value nested 100,000 deep is rejected with error 12, and the node keeps running", () =>
    live(
      Effect.gen(function* () {
        const deep = broadcast(2, 0).replace(/0(?=\}\}$)/, "[".repeat(100_000) + "]".repeat(100_000))
        const { answers } = yield* exchange(deep, read(3))
        const [refusal, known] = yield* bodies(answers)
        assert.deepInclude(refusal, { type: "error", code: 12, in_reply_to: 2 })
        assert.match(String(refusal?.["text"]), /message: .*1000/)
        assert.deepInclude(known, { type: "read_ok", messages: [] })
      })
    )
  )

  it.live("a value with the key __proto__ is carried unaltered", () =>
    live(
      Effect.gen(function* () {
        const value = '{"__proto__": {"a": 1}, "constructor": 2, "x": {"__proto__": null}}'
        const { answers } = yield* exchange(broadcast(2, 0).replace(/0(?=\}\}$)/, value), read(3))
        assert.include(answers[1], `"messages": [${value}]`)
      })
    )
  )

  it.live("an unknown type gets error 10, and a request before init gets error 11 from its dest", () =>
    live(
      Effect.gen(function* () {
        const { lines } = yield* run(`${read(1)}\n${init("n1")}\n${request("c1", "n1", { type: "what", msg_id: 2 })}\n`)
        const [early, , unknown] = yield* bodies(lines)
        assert.deepInclude(early, { type: "error", code: 11, in_reply_to: 1, msg_id: 0 })
        assert.deepInclude(unknown, { type: "error", code: 10, in_reply_to: 2, msg_id: 2 })
        assert.include(lines[0], '{"src": "n1", "dest": "c1"')
      })
    )
  )
})

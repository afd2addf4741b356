/**
 * The built executable with very many lines, and with a very long one.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import { init, live, run, writes } from "./Executable.ts"
import { broadcast, exchange, read } from "./Exchange.ts"

describe.concurrent("invalid lines", () => {
  it.live("a flood of 100,000 invalid lines is summarized on stderr, and the node still answers", () =>
    live(
      Effect.gen(function* () {
        const flood = Stream.range(1, 1000).pipe(
          Stream.map(() => "no JSON\n".repeat(100)),
          Stream.encodeText
        )
        const { exitCode, lines, stderr } = yield* run(
          writes(`${init("n1")}\n`).pipe(Stream.concat(flood), Stream.concat(writes(`${read(2)}\n`)))
        )
        assert.strictEqual(exitCode, 0)
        assert.lengthOf(lines, 2)
        const log = stderr.split("\n").slice(0, -1)
        const logged = log.filter((line) => line.includes("skipped: not JSON"))
        const summed = log.map((line) => Number(/(\d+) more lines were skipped/.exec(line)?.[1] ?? 0))
        assert.strictEqual(logged.length + summed.reduce((sum, count) => sum + count, 0), 100_000)
        assert.isBelow(log.length, 1000)
        assert.include(stderr, "node_lines_skipped=100000")
      })
    )
  )
})

describe.concurrent("unusual lines", () => {
  it.live("a line of 32 MiB is answered, and its value comes back intact", () =>
    live(
      Effect.gen(function* () {
        const value = "0123456789abcdef".repeat(2 * 1024 * 1024)
        const { answers } = yield* exchange(broadcast(2, value), read(3))
        assert.lengthOf(answers, 2)
        const expected = `{"src": "n1", "dest": "c1", "body": {"type": "read_ok", "messages": ["${value}"], "in_reply_to": 3, "msg_id": 2}}`
        assert.isTrue(answers[1] === expected, "the reply has the entire value")
      })
    )
  )
})

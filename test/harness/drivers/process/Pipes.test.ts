/**
 * The pipes of child processes.
 */
import { readdirSync } from "node:fs"
import { text } from "node:stream/consumers"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Schedule from "effect/Schedule"
import * as Pipes from "../../../../src/harness/drivers/process/Pipes.ts"

/** Runs a shell script to its end, and returns its stdout and stderr. */
const run = (spawn: Effect.Success<typeof Pipes.makeSpawner>, script: string, input = "") => {
  const { stderr, stdin, stdout } = spawn("/bin/sh", ["-c", script], {})
  stdin.on("error", () => {}).write(input)
  return Effect.promise(() => Promise.all([text(stdout), text(stderr)]))
}

describe("pipes", () => {
  it.live("each of many processes can open its own standard streams by name", () =>
    Effect.gen(function* () {
      const spawn = yield* Pipes.makeSpawner
      const script = "read -r line </dev/stdin; echo out $line >/dev/stdout; echo err $line >/dev/stderr"
      const numbers = Array.from({ length: 20 }, (_, index) => index)
      const outputs = yield* Effect.forEach(numbers, (number) => run(spawn, script, `${number}\n`), {
        concurrency: "unbounded"
      })
      assert.deepStrictEqual(
        outputs,
        numbers.map((number) => [`out ${number}\n`, `err ${number}\n`])
      )
    })
  )

  it.live("far more data than a pipe holds passes in both directions, although the process reads late", () =>
    Effect.gen(function* () {
      const input = "0123456789".repeat(500_000)
      const [stdout] = yield* run(yield* Pipes.makeSpawner, `sleep 0.1; head -c ${input.length}`, input)
      assert.isTrue(stdout === input)
    })
  )

  it.live.runIf(process.platform === "linux")("no descriptor outlives the scope, even if a process did not start", () =>
    Effect.gen(function* () {
      const count = Effect.sync(() => readdirSync("/proc/self/fd").length)
      const use = Effect.gen(function* () {
        const spawn = yield* Pipes.makeSpawner
        yield* run(spawn, "true")
        spawn("/no/such/file", [], {}).child.on("error", () => {})
        assert.throws(() => spawn("/dev/null/file", [], {}))
      }).pipe(Effect.scoped)
      // Node.js opens some descriptors of its own on first use.
      yield* use
      const before = yield* count
      yield* use
      const after = yield* Effect.repeat(count, {
        until: (now) => now <= before,
        schedule: Schedule.spaced(20),
        times: 250
      })
      assert.isAtMost(after, before)
    })
  )
})

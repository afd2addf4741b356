/**
 * The built executable and its pipes: end of input, backpressure, closed readers and signals.
 *
 * The node either shuts down cleanly or waits. It never loses a reply, prints a stack trace or leaves a process behind.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Schedule from "effect/Schedule"
import * as Stream from "effect/Stream"
import * as ChildProcess from "effect/process/ChildProcess"
import { decode, dist, init, live, request, run, start, text, writes } from "./Executable.ts"
import { broadcast, counter, read, soon, stackTrace } from "./Pipes.ts"

describe.concurrent("the end of standard input", () => {
  it.live("all input is answered, and then the node exits with code 0", () =>
    live(
      Effect.gen(function* () {
        const count = 5000
        const requests = Array.from({ length: count }, (_, id) => broadcast(id, id))
        const { exitCode, lines } = yield* run([init("n1"), ...requests, read(count)].join("\n"))
        assert.strictEqual(exitCode, 0)
        assert.lengthOf(lines, count + 2)
        const { body } = yield* decode(lines.at(-1) ?? "")
        assert.deepStrictEqual(
          body["messages"],
          Array.from({ length: count }, (_, id) => id)
        )
      })
    )
  )

  it.live("a node logs its counters in one line when its input ends", () =>
    live(
      Effect.gen(function* () {
        const input = `${init("n1")}\nno JSON\n${request("c1", "n1", { type: "what", msg_id: 2 })}\n`
        const { stderr, stdout } = yield* run(input)
        const line = stderr.split("\n").at(-2) ?? ""
        assert.include(line, "counters")
        assert.strictEqual(counter("node_bytes_in", line), input.length)
        assert.strictEqual(counter("node_bytes_out", line), stdout.length)
        assert.strictEqual(counter("node_lines_skipped", line), 1)
        assert.strictEqual(counter("node_errors_replied", line), 1)
      })
    )
  )
})

describe.concurrent("a closed standard output", () => {
  it.live("a closed standard output ends the node with exit code 0, although its standard input is open", () =>
    live(
      Effect.gen(function* () {
        const executable = `${yield* dist}/maelstrom-gossip.cjs`
        // Keep writing until the node exits, because `head` closes the pipe at an unknown time.
        const input = writes(`${init("n1")}\n`).pipe(
          Stream.concat(
            Stream.fromSchedule(Schedule.spaced("50 millis")).pipe(
              Stream.map((id) => `${broadcast(id, id)}\n`),
              Stream.encodeText
            )
          )
        )
        const shell = yield* ChildProcess.make(
          "sh",
          ["-c", '( "$0" "$1"; echo "exit code $?" >&2 ) | head -n 1', process.execPath, executable],
          { stdin: input, forceKillAfter: "1 second" }
        )
        const [log, output] = yield* Effect.all([text(shell.stderr), text(shell.stdout)], {
          concurrency: "unbounded"
        }).pipe(soon)
        assert.match(output, /^\{.*init_ok.*\}\n$/)
        assert.include(log, "standard output was closed by its reader")
        assert.include(log, "exit code 0")
        assert.notMatch(log, stackTrace)
      })
    )
  )
})

describe.concurrent("signals", () => {
  it.live.each([{ signal: "SIGTERM" as const }, { signal: "SIGINT" as const }])(
    "$signal ends an idle node without a stack trace",
    ({ signal }) =>
      live(
        Effect.gen(function* () {
          const node = yield* start()
          yield* node.send(init("n1", "n2"))
          assert.include(yield* node.next, "init_ok")
          yield* node.signal(signal)
          assert.strictEqual(yield* soon(node.exitCode), 130)
          const { log } = yield* node.rest
          assert.lengthOf(log, 2)
          assert.include(log[0], "message=settings")
          assert.include(log[1], "message=counters")
        })
      )
  )

  it.live("SIGUSR2 logs the counters in one line, and the node keeps running", () =>
    live(
      Effect.gen(function* () {
        const node = yield* start()
        const first = init("n1")
        yield* node.send(first)
        yield* node.next
        yield* node.signal("SIGUSR2")
        assert.include(yield* node.nextLog, "message=settings")
        const line = yield* node.nextLog
        assert.include(line, "message=counters")
        assert.strictEqual(counter("node_bytes_in", line), first.length + 1)
        yield* node.send(read(2))
        assert.include(yield* node.next, "read_ok")
        yield* node.end
        assert.strictEqual(yield* node.exitCode, 0)
      })
    )
  )
})

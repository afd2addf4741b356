/**
 * The built executable with readers that are late, slow, stuck or gone, and with a full disk under its output.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Queue from "effect/Queue"
import * as Ref from "effect/Ref"
import * as Schedule from "effect/Schedule"
import * as Stream from "effect/Stream"
import * as ChildProcess from "effect/process/ChildProcess"
import { decode, dist, emptyFolder, init, linesOf, live, request, run, spawn, text, writes } from "./Executable.ts"
import { broadcast, counter, read, soon, stackTrace } from "./Pipes.ts"

/** Larger than any pipe buffer. */
const large = "0123456789abcdef".repeat(80 * 1024)

const badLine = "no JSON\n"

/**
 * Starts a node whose stdout nobody reads, and waits until it handles signals. Returns the process, its log, and an
 * effect that gets the number of input bytes it has read, which it logs on SIGUSR2.
 */
const spawnUnread = Effect.fnUntraced(function* (input: Parameters<typeof spawn>[0]) {
  // The log entry for this invalid line shows that the signal handlers are installed.
  const child = yield* spawn(Stream.concat(writes(badLine), input))
  const log = yield* linesOf(child.stderr)
  assert.include(yield* Queue.take(log), "message=settings")
  assert.include(yield* Queue.take(log), "line 1 skipped")
  const bytesRead = Effect.sync(() => process.kill(child.pid, "SIGUSR2")).pipe(
    Effect.andThen(Queue.take(log)),
    Effect.map((line) => counter("node_bytes_in", line) - badLine.length)
  )
  return { child, log, bytesRead }
})

/** Waits until the node has read `count` bytes, and a little longer. */
const untilRead = <E>(bytesRead: Effect.Effect<number, E>, count: number) =>
  Effect.repeat(bytesRead, { until: (bytes) => bytes === count, schedule: Schedule.spaced("50 millis") }).pipe(
    Effect.andThen(Effect.sleep("200 millis"))
  )

describe.concurrent("the end of standard input", () => {
  it.live(
    "no timer keeps a node alive after its input ends, whether it has values to spread or never got an init",
    () =>
      live(
        Effect.gen(function* () {
          const interval = ["--meeting-ms", "3600000"]
          for (const input of [[init("n1", "n2", "n3"), broadcast(2, 42)].join("\n"), ""])
            assert.strictEqual((yield* soon(run(input, { args: interval }))).exitCode, 0)
        })
      )
  )

  it.live("a reader that starts late gets all output", () =>
    live(
      Effect.gen(function* () {
        const input = [init("n1"), broadcast(2, large), read(3), read(4), read(5)].join("\n")
        const { bytesRead, child } = yield* spawnUnread(writes(input))
        yield* untilRead(bytesRead, input.length)
        const output = yield* text(child.stdout)
        assert.strictEqual(Number(yield* child.exitCode), 0)
        const lines = output.split("\n").slice(0, -1)
        assert.lengthOf(lines, 5)
        assert.isTrue(
          lines.at(-1)?.endsWith(`${large}"], "in_reply_to": 5, "msg_id": 4}}`),
          "the last reply is complete"
        )
      })
    )
  )
})

describe.concurrent("backpressure", () => {
  it.live("a slow reader stops the node from reading more input, and still gets all output", () =>
    live(
      Effect.gen(function* () {
        const writesTotal = 100
        const perWrite = 500
        const accepted = yield* Ref.make(0)
        const requests = Stream.range(0, writesTotal - 1).pipe(
          Stream.rechunk(1),
          Stream.map((write) =>
            Array.from(
              { length: perWrite },
              (_, id) => `${broadcast(write * perWrite + id, write * perWrite + id)}\n`
            ).join("")
          ),
          Stream.encodeText,
          Stream.tap(() => Ref.update(accepted, (n) => n + 1))
        )
        const { bytesRead, child } = yield* spawnUnread(Stream.concat(writes(`${init("n1")}\n`), requests))
        // The node still answers signals, so it had the time to read more.
        const isStill = Effect.gen(function* () {
          const before = yield* bytesRead
          yield* Effect.sleep("300 millis")
          return before > 0 && before === (yield* bytesRead)
        })
        yield* Effect.repeat(isStill, { until: (still) => still })
        assert.isBelow(yield* Ref.get(accepted), writesTotal / 2)
        const lines = (yield* text(child.stdout)).split("\n").slice(0, -1)
        assert.lengthOf(lines, 1 + writesTotal * perWrite)
        const { body } = yield* decode(lines.at(-1) ?? "")
        assert.strictEqual(body["in_reply_to"], writesTotal * perWrite - 1)
        assert.strictEqual(Number(yield* child.exitCode), 0)
      })
    )
  )
})

describe.concurrent("standard output on a full disk", () => {
  /** Runs the executable in a shell after the command `before`, with stdout redirected to a file. */
  const failing = Effect.fnUntraced(function* (before: string, args: string, file: string) {
    const shell = yield* ChildProcess.make(
      "sh",
      ["-c", `${before}; "$0" "$1" ${args} > "$2"`, process.execPath, `${yield* dist}/maelstrom-gossip.cjs`, file],
      { stdin: writes(`${init("n1")}\n`), forceKillAfter: "1 second" }
    )
    const log = yield* soon(text(shell.stderr))
    assert.notInclude(log, "closed by its reader")
    assert.notMatch(log, stackTrace)
    assert.strictEqual(Number(yield* shell.exitCode), 3)
    return log
  })

  it.live.each([
    "",
    "simulate --time-limit 1",
    "simulate --time-limit 1 --runs 3 --json",
    "plan --median-ms 400 --max-ms 600",
    "judge operations.jsonl",
    "--version"
  ])("a full disk under stdout is reported on stderr, exit code 3: maelstrom-gossip %s", (args) =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        const reply = { type: "read_ok", messages: [] }
        const operation = { f: "read", node: "n0", final: true, invoked: 1, completed: 2, ending: "ok", reply }
        yield* FileSystem.FileSystem.use((fs) =>
          fs.writeFileString(`${folder}/operations.jsonl`, JSON.stringify(operation))
        )
        const log = yield* failing(`cd "${folder}"`, args, "/dev/full")
        assert.match(log, /^maelstrom-gossip: standard output cannot be written \(ENOSPC: .*\)$/m)
      })
    )
  )

  it.live("a disk that fills up partway through the output is reported too", () =>
    live(
      Effect.gen(function* () {
        const file = `${yield* emptyFolder}/results`
        // Limit files to one block of 512 bytes.
        const log = yield* failing("trap '' XFSZ; ulimit -f 1", "simulate --time-limit 1 --json", file)
        assert.match(log, /^maelstrom-gossip: standard output cannot be written \(EFBIG: .*\)$/m)
      })
    )
  )
})

describe("stdout and stderr in one file", () => {
  it.live("stdout and stderr stay in order in a shared file, however busy the process is", () =>
    live(
      Effect.gen(function* () {
        // Saturates libuv's thread pool, so that asynchronous writes are delayed.
        const busy = "import{pbkdf2}from'node:crypto';const/**/go=()=>pbkdf2('','',3e5,64,'sha512',go);go()"
        const folder = yield* emptyFolder
        const both = `"$0" "$1" plan --median-ms 1 --max-ms 1 --latency 100 > "$2/log" 2>&1`
        const shell = yield* ChildProcess.make(
          "sh",
          ["-c", both, process.execPath, `${yield* dist}/maelstrom-gossip.cjs`, folder],
          {
            env: { NODE_OPTIONS: `--import=data:text/javascript,${busy}`, UV_THREADPOOL_SIZE: "1" },
            extendEnv: true,
            forceKillAfter: "1 second"
          }
        )
        assert.strictEqual(Number(yield* shell.exitCode), 1)
        assert.match(
          yield* FileSystem.FileSystem.use((fs) => fs.readFileString(`${folder}/log`)),
          /^no settings [^]*\nmeetings cannot [^]*limits\n$/
        )
      })
    )
  )
})

describe.concurrent("a late reader of a failed run", () => {
  it.live("a reader that starts after a failed run has ended gets all output", () =>
    live(
      Effect.gen(function* () {
        // Enough output to overflow the pipe buffer.
        const runs = 40
        const flags =
          "--json --node-count 2 --time-limit 1 --nemesis loss --loss-rate 1 --nemesis-interval 3600 --meeting-ms 0 --repair-interval-ms 0"
        const late = `mkfifo "$2"; "$0" "$1" simulate --runs ${runs} ${flags} 2> "$2" | { read -r line < "$2"; echo "$line"; cat; }`
        const shell = yield* ChildProcess.make("sh", [
          "-c",
          late,
          process.execPath,
          `${yield* dist}/maelstrom-gossip.cjs`,
          `${yield* emptyFolder}/log`
        ])
        const [log, ...lines] = (yield* text(shell.stdout)).split("\n")
        assert.include(log, ` of ${runs} runs`)
        assert.lengthOf(lines, runs + 2)
        assert.include(lines.at(-2), "summary")
      })
    )
  )
})

describe.concurrent("a standard error that nobody reads", () => {
  it.live("a blocked stderr does not keep a node alive once its input has ended and its replies are read", () =>
    live(
      Effect.gen(function* () {
        const count = 5000
        const requests = Array.from({ length: count }, (_, id) =>
          request("c1", "n1", { type: "configure", msg_id: id, fanout: 1 + (id % 5) })
        )
        const child = yield* spawn(writes([init("n1"), ...requests].join("\n")), { args: ["--log-level", "debug"] })
        assert.lengthOf((yield* text(child.stdout)).split("\n"), count + 2)
        assert.strictEqual(Number(yield* soon(child.exitCode)), 0)
      })
    )
  )
})

describe.concurrent("a closed standard error", () => {
  it.live("a closed stderr loses only the logs: the node answers everything and exits with code 0", () =>
    live(
      Effect.gen(function* () {
        const lines = ["no JSON", init("n1"), "no JSON either", read(2)]
        const shell = yield* ChildProcess.make(
          "sh",
          [
            "-c",
            '{ { "$0" "$1" 2>&1 >&3; echo "exit code $?" >&3; } | true; } 3>&1',
            process.execPath,
            `${yield* dist}/maelstrom-gossip.cjs`
          ],
          // Pace the input, so that `true` has exited long before the last line.
          {
            stdin: Stream.encodeText(
              Stream.fromIterable(lines).pipe(
                Stream.schedule(Schedule.spaced("100 millis")),
                Stream.map((line) => `${line}\n`)
              )
            ),
            forceKillAfter: "1 second"
          }
        )
        const output = (yield* soon(text(shell.stdout))).split("\n")
        assert.lengthOf(output, 4)
        assert.include(output[0], "init_ok")
        assert.include(output[1], "read_ok")
        assert.strictEqual(output[2], "exit code 0")
      })
    )
  )
})

describe.concurrent("a closed standard output of simulate", () => {
  it.live("a closed stdout ends simulate at once with exit code 0, and nothing on stderr", () =>
    live(
      Effect.gen(function* () {
        const shell = yield* ChildProcess.make(
          "sh",
          [
            "-c",
            '( "$0" "$1" simulate --time-limit 1 --runs 1000000; echo "exit code $?" >&2 ) | head -n 1',
            process.execPath,
            `${yield* dist}/maelstrom-gossip.cjs`
          ],
          { stdin: "ignore", forceKillAfter: "1 second" }
        )
        const [log, output] = yield* Effect.all([text(shell.stderr), text(shell.stdout)], {
          concurrency: "unbounded"
        }).pipe(soon)
        assert.match(output, /^broadcast: 5 nodes [^\n]*\n$/)
        assert.strictEqual(log, "exit code 0\n")
      })
    )
  )
})

describe.concurrent("signals", () => {
  it.live.each([
    { when: "while its input is open", open: true },
    { when: "after the end of its input", open: false }
  ])("SIGTERM ends a node whose reader is stuck, $when", ({ open }) =>
    live(
      Effect.gen(function* () {
        const input = `${[init("n1"), broadcast(2, large), read(3), read(4)].join("\n")}\n`
        const { bytesRead, child, log } = yield* spawnUnread(
          open ? Stream.concat(writes(input), Stream.never) : writes(input)
        )
        yield* untilRead(bytesRead, input.length)
        assert.isTrue(yield* child.isRunning)
        process.kill(child.pid, "SIGTERM")
        assert.strictEqual(Number(yield* soon(child.exitCode)), 130)
        assert.notMatch((yield* Stream.runCollect(Stream.fromQueue(log))).join("\n"), stackTrace)
      })
    )
  )
})

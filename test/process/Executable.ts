/**
 * Helpers that run the built executable as a child process.
 *
 * A process that outlives its test is killed when the test's scope closes.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert } from "@effect/vitest"
import type * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Path from "effect/Path"
import type * as PlatformError from "effect/PlatformError"
import * as Queue from "effect/Queue"
import * as Schedule from "effect/Schedule"
import * as Schema from "effect/Schema"
import type * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import * as ChildProcess from "effect/process/ChildProcess"
import * as Build from "./Build.ts"

/** The root folder of the project. */
export const root = new URL("../..", import.meta.url).pathname

const fileName = "maelstrom-gossip.cjs"

/** `dist`, once this file in it is known to be current. The check reads all of `src`, so each worker makes it only once. */
const distWith = (output: string) =>
  Effect.sync(() => Build.assertCurrent(root, output)).pipe(Effect.as(`${root}dist`), Effect.cached, Effect.runSync)

/** The folder of the built executable. It dies if that is older than `src`. */
export const dist = distWith(Build.executable)

/** The folder of the built library. It dies if that is older than `src`. */
export const lib = Effect.map(distWith(Build.library), (folder) => `${folder}/lib`)

/** An empty folder, which is removed after the test. */
export const emptyFolder = Effect.flatMap(FileSystem.FileSystem, (fs) => fs.makeTempDirectoryScoped())

/** Waits until this file or folder exists. */
export const awaitPath = (name: string) =>
  Effect.flatMap(FileSystem.FileSystem, (fs) =>
    Effect.repeat(fs.exists(name), { until: (isThere) => isThere, schedule: Schedule.spaced(5) })
  )

/** The text of a file in a folder. */
export const file = (folder: string, name: string) =>
  Effect.flatMap(FileSystem.FileSystem, (fs) => fs.readFileString(`${folder}/${name}`))

/** A file of `test/samples`. */
export const sample = Effect.fnUntraced(function* (name: string) {
  const fs = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  return yield* fs.readFileString(path.join(root, "test/samples", name))
})

type Bytes = Stream.Stream<Uint8Array, PlatformError.PlatformError>

/** Options for starting an executable. */
export interface Options {
  readonly args?: ReadonlyArray<string>
  /** Flags for Node.js itself, such as the V8 flags that `NODE_OPTIONS` does not allow. */
  readonly execArgv?: ReadonlyArray<string>
  readonly env?: Record<string, string>
  readonly cwd?: string
  /** The folder of the executable. Default: the project's `dist`. */
  readonly folder?: string
  /** The file name of the executable. Default: `maelstrom-gossip.cjs`. */
  readonly file?: string
}

/** The arguments and the environment variables in a line such as `MAELSTROM_GOSSIP_FANOUT=3 --peers all`. */
export const parseStart = (line: string): Required<Pick<Options, "args" | "env">> => {
  const words = line.split(" ")
  const isVariable = (word: string) => word.startsWith("MAELSTROM")
  return {
    args: words.filter((word) => !isVariable(word)),
    env: Object.fromEntries(words.filter(isVariable).map((word) => word.split("=")))
  }
}

/** Asserts that the process exited with code 2 and a one-line error that contains all these parts. */
export const assertRefused = (
  { exitCode, stderr, stdout }: Record<"stderr" | "stdout", string> & { readonly exitCode: number },
  ...parts: ReadonlyArray<string>
) => {
  assert.match(stderr, /^maelstrom-gossip: [^\n]+\n$/)
  for (const part of parts) assert.include(stderr, part)
  assert.strictEqual(stdout, "")
  assert.strictEqual(exitCode, 2)
}

/** `serve` runs in memory, unless the test gives it a folder. */
const withStorage = ({ args = [], env = {} }: Options): ReadonlyArray<string> =>
  args.includes("serve") && !args.includes("--data") && !("MAELSTROM_GOSSIP_DATA" in env)
    ? [...args, "--in-memory"]
    : args

/** Starts the executable with this input. */
export const spawn = Effect.fnUntraced(function* (input: Bytes, options: Options = {}) {
  const path = yield* Path.Path
  const folder = options.folder ?? (yield* dist)
  return yield* ChildProcess.make(
    process.execPath,
    [...(options.execArgv ?? []), path.join(folder, options.file ?? fileName), ...withStorage(options)],
    {
      env: options.env ?? {},
      extendEnv: true,
      forceKillAfter: "1 second",
      stdin: input,
      ...(options.cwd === undefined ? {} : { cwd: options.cwd })
    }
  )
})

/** Collects a stream of bytes as text. */
export const text = (bytes: Bytes) => Stream.mkString(Stream.decodeText(bytes))

/** Texts as a stream of bytes, one write each. */
export const writes = (...texts: ReadonlyArray<string>): Bytes => Stream.encodeText(Stream.fromIterable(texts))

/** Runs the executable on this input until it exits. */
export const run = Effect.fnUntraced(function* (input: Bytes | string, options: Options = {}) {
  const { exitCode, stderr, stdout } = yield* spawn(typeof input === "string" ? writes(input) : input, options)
  const [out, err, code] = yield* Effect.all([text(stdout), text(stderr), exitCode], { concurrency: "unbounded" })
  return { stdout: out, stderr: err, exitCode: Number(code), lines: out.split("\n").slice(0, -1) }
}, Effect.scoped)

/** Starts the executable interactively: its stdin stays open until `end`. */
export const start = Effect.fnUntraced(function* (options: Options = {}) {
  const input = yield* Queue.unbounded<string, Cause.Done>()
  const child = yield* spawn(Stream.encodeText(Stream.fromQueue(input)), options)
  let endsMidLine = false
  const trackLineEnd = (bytes: Uint8Array) => Effect.sync(() => (endsMidLine = bytes.at(-1) !== "\n".charCodeAt(0)))
  const lines = yield* linesOf(Stream.tap(child.stdout, trackLineEnd))
  const log = yield* linesOf(child.stderr)
  return {
    /** Writes lines. */
    send: (...texts: ReadonlyArray<string>) => Queue.offer(input, texts.map((line) => `${line}\n`).join("")),
    /** Ends standard input. */
    end: Queue.end(input),
    signal: (signal: NodeJS.Signals) => Effect.sync(() => process.kill(child.pid, signal)),
    /** Waits for the next line on standard output. */
    next: Queue.take(lines),
    /** Waits for the next line on standard error. */
    nextLog: Queue.take(log),
    /** Waits for stdout and stderr to end, and returns their unread lines. */
    rest: Effect.all({ lines: takeRest(lines), log: takeRest(log) }),
    /** Whether the last line on standard output so far lacks its line feed. */
    endsMidLine: Effect.sync(() => endsMidLine),
    exitCode: Effect.map(child.exitCode, Number)
  }
})

/** The lines of a stream, as a queue that fills as they arrive. */
export const linesOf = (stream: Bytes) =>
  Stream.toQueue(Stream.splitLines(Stream.decodeText(stream)), { capacity: "unbounded" })

const takeRest = <E>(lines: Queue.Dequeue<string, E | Cause.Done>) => Stream.runCollect(Stream.fromQueue(lines))

/** The states of those processes that are still alive. Zombies (state Z) count as dead. */
const alive = Effect.fnUntraced(function* (pids: string) {
  const { stdout } = yield* ChildProcess.make("ps", ["-o", "stat=", "-p", pids])
  return (yield* text(stdout)).split("\n").filter((state) => state !== "" && !state.startsWith("Z"))
}, Effect.scoped)

/** Waits until all of these processes have exited. */
export const awaitExit = (pids: string) =>
  Effect.repeat(alive(pids), { until: ({ length }) => length === 0, schedule: Schedule.spaced("50 millis") })

/** Runs an effect with the real file system and child processes, and cleans up afterwards. */
export const live = <A, E>(effect: Effect.Effect<A, E, NodeServices.NodeServices | Scope.Scope>) =>
  Effect.provide(Effect.scoped(effect), NodeServices.layer)

/** The `init` that the first of these nodes receives. */
export const init = (...nodes: readonly [string, ...ReadonlyArray<string>]) =>
  request("c0", nodes[0], { type: "init", msg_id: 1, node_id: nodes[0], node_ids: nodes })

/** One message as a line. */
export const request = (src: string, dest: string, body: Schema.JsonObject) => JSON.stringify({ src, dest, body })

const Line = Schema.fromJsonString(Schema.Struct({ src: Schema.String, dest: Schema.String, body: Schema.JsonObject }))

/** Decodes a line as a message. */
export const decode = Schema.decodeEffect(Line)

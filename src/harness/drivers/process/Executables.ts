/**
 * Nodes that are executables. Each process is what a shell would start: it reads messages on standard input, one a line, prints its
 * own on standard output, and writes its log to standard error.
 *
 * Each process leads a group of its own, which is killed with it. What has left that group ends with the run: see {@link Reaper}.
 */
import { type ChildProcessByStdio, spawn } from "node:child_process"
import type { Readable, Writable } from "node:stream"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import type { NodeId } from "../../../protocol/Message.ts"
import * as Wire from "../../../protocol/Wire.ts"
import type { Process, Start } from "../../world/Process.ts"
import type { Time } from "../../world/Time.ts"
import * as Input from "./Input.ts"
import * as Reaper from "./Reaper.ts"
import { Allowance, Output } from "./Output.ts"
import * as Program from "./Program.ts"

/** What is run, and who is told of it. */
export interface Options {
  readonly file: string
  readonly args: ReadonlyArray<string>
  /** The folder in which the nodes run. */
  readonly folder: string
  readonly time: Time
  /** Takes what a node writes to its log. */
  readonly log: (node: NodeId, bytes: Uint8Array) => void
  /** Is told why a node cannot go on, in words that follow its name, and whether it has no process. Nothing more is read of it. */
  readonly fail: (node: NodeId, why: string, isOver: boolean) => void
  /** How much nodes may print in all, in bytes. */
  readonly memory?: number | undefined
}

type Child = ChildProcessByStdio<Writable, Readable, Readable>

/** Sends a signal to a process and to whatever it has started. */
const signal = ({ pid }: Child, name: NodeJS.Signals): void => {
  if (pid === undefined) return
  try {
    // oxlint-disable-next-line no-restricted-globals -- Effect has no signals to groups
    process.kill(-pid, name)
  } catch {
    // All of them have ended.
  }
}

const didNotStart = (error: unknown, program: Effect.Success<ReturnType<typeof Program.read>>): string => {
  const code = Predicate.hasProperty(error, "code") ? String(error.code) : ""
  return `did not start: ${program.refusal(code) ?? (Predicate.isError(error) ? error.message : String(error))}`
}

const isInit = (line: string): boolean => Result.getOrUndefined(Wire.envelope(line))?.body["type"] === "init"

/** How long after the end of a process its last words are waited for, in ms. What it has started may keep its output open. */
const lastWords = 200

/** How long killed processes are waited for, in ms. */
const patience = 2000

/** Makes the nodes. Their processes end with the scope. */
export const make = Effect.fnUntraced(function* ({ args, fail, file, folder, log, memory, time }: Options) {
  const env = yield* Reaper.make
  const program = yield* Program.read(file)
  const allowance = new Allowance(memory)
  /** The processes that have not ended, and what ends each. */
  const running = new Map<Child, () => void>()
  /** What the latest process of each node has printed. */
  const outputs = new Map<NodeId, Output>()
  /** How many messages were written to them. */
  let written = 0

  const watch = (node: NodeId, child: Child, send: Parameters<Start>[1]["send"]): Process => {
    /** Whether anybody wants to know how the process ends. */
    let isWatched = true
    const refuse = (why: string, hasEnded: boolean) => {
      if (isWatched) fail(node, why, hasEnded)
      isWatched = false
    }
    const output = new Output(allowance, send, (why) => refuse(why, false))
    outputs.set(node, output)
    const kill = () => {
      isWatched = false
      output.close()
      signal(child, "SIGKILL")
    }
    running.set(child, kill)
    child.stdout.on("data", (bytes: Uint8Array) => output.push(bytes))
    child.stderr.on("data", (bytes: Uint8Array) => log(node, bytes))
    // Its end tells more than the first message that it does not take.
    child.stdin.on("error", constVoid)
    child.on("error", (error) => {
      running.delete(child)
      refuse(didNotStart(error, program), true)
    })
    child.on("exit", (code, by) => {
      running.delete(child)
      signal(child, "SIGKILL")
      const tell = () => {
        output.end()
        refuse(by === null ? `ended by itself with exit code ${code}${program.excuse}` : `was ended by ${by}`, true)
      }
      child.on("close", tell)
      time.after(lastWords, tell)
    })
    /** What others have sent to the process before it could know who it is; undefined when it does. */
    let early: Array<readonly [text: string, from: NodeId]> | undefined = []
    const write = (text: string, from: NodeId) => {
      if (early === undefined) return void child.stdin.write(`${Input.line(written++, from, node, text)}\n`)
      if (!isInit(text)) return void early.push([text, from])
      const waiting = early
      early = undefined
      write(text, from)
      for (const one of waiting) write(...one)
    }
    return {
      write: ({ src, text }) => write(text, src),
      kill,
      pause: () => signal(child, "SIGSTOP"),
      resume: () => signal(child, "SIGCONT")
    }
  }

  const start: Start = (node, { send }) => {
    try {
      return watch(node, spawn(file, args, { cwd: folder, detached: true, env, stdio: ["pipe", "pipe", "pipe"] }), send)
    } catch (error) {
      fail(node, didNotStart(error, program), true)
      return { write: constVoid, kill: constVoid }
    }
  }

  yield* Effect.addFinalizer(() =>
    Effect.callback<void>((resume) => {
      const done = () => (running.size === 0 ? resume(Effect.void) : undefined)
      for (const [child, kill] of running) {
        child.on("exit", done)
        kill()
      }
      done()
    }).pipe(Effect.timeoutOption(patience), Effect.asVoid)
  )
  /** What nodes have printed since their last line feed. */
  const unended = (): Readonly<Record<NodeId, string>> =>
    Object.fromEntries(
      [...outputs].flatMap(([node, output]) => (output.unended === undefined ? [] : [[node, output.unended]]))
    )
  return { start, unended }
})

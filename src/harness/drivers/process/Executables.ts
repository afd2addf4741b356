/**
 * Nodes that are executables. Each process reads messages from stdin and prints them to stdout, one per line, and logs
 * to stderr.
 *
 * Each process leads its own process group, which is killed with it. Processes that leave the group are killed at the
 * end of the run: see {@link Reaper}.
 */
import type { ChildProcess } from "node:child_process"
import { finished } from "node:stream/promises"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Predicate from "effect/Predicate"
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { Process, Start } from "../../world/Process.ts"
import type { Time } from "../../world/Time.ts"
import * as Input from "./Input.ts"
import * as Reaper from "./Reaper.ts"
import { OutputBudget, Output, unendedLines } from "./Output.ts"
import * as Pipes from "./Pipes.ts"
import * as Program from "./Program.ts"

/** The executable to run, and the callbacks for its output. */
export interface Options {
  readonly file: string
  readonly args: ReadonlyArray<string>
  /** The working directory of the nodes. */
  readonly folder: string
  readonly time: Time
  /** Called with each chunk of a node's stderr. */
  readonly log: (node: NodeId, bytes: Uint8Array) => void
  /** Called on a fatal failure, with a reason phrased to follow the node's name. Its further output is ignored. */
  readonly fail: (node: NodeId, reason: string, hasExited: boolean) => void
  /** The limit on the total output of all nodes, in bytes. */
  readonly maxOutputBytes?: number | undefined
}

/** Sends a signal to the process group of a child. */
export const signal = ({ pid }: ChildProcess, name: NodeJS.Signals): void => {
  if (pid === undefined) return
  try {
    // oxlint-disable-next-line no-restricted-globals -- Effect cannot signal a process group
    process.kill(-pid, name)
  } catch {
    // The group no longer exists.
  }
}

/** What is known about an executable before it runs. */
export type Inspected = Effect.Success<ReturnType<typeof Program.inspect>>

/** Why a process did not start, phrased to follow the node's name. */
export const spawnFailure = (error: unknown, program: Inspected): string => {
  const code = Predicate.hasProperty(error, "code") ? String(error.code) : ""
  return `did not start: ${program.explainSpawnError(code) ?? (Predicate.isError(error) ? error.message : String(error))}`
}

/** Why a process ended, phrased to follow the node's name. */
export const exitReason = (code: number | null, exitSignal: NodeJS.Signals | null, program: Inspected): string =>
  exitSignal === null ? `exited with code ${code}${program.exitHint}` : `was killed by ${exitSignal}`

/** How long to wait for the remaining output after a process exits. Its children may keep the pipe open. */
export const drainTimeoutMs = 200

/** How long to wait for killed processes to exit. */
const killTimeoutMs = 2000

/** Makes the backend for executables. Their processes are killed when the scope closes. */
export const make = Effect.fnUntraced(function* ({ args, fail, file, folder, log, maxOutputBytes, time }: Options) {
  const env = yield* Reaper.make
  const spawn = yield* Pipes.makeSpawner
  const program = yield* Program.inspect(file)
  const budget = new OutputBudget(maxOutputBytes)
  /** The live processes, each with the function that kills it. */
  const running = new Map<ChildProcess, () => void>()
  /** The stdout reader of each node's latest process. */
  const outputs = new Map<NodeId, Output>()
  /** The number of messages written to all nodes, which gives the next message its `id`. */
  let written = 0

  const watch = (
    node: NodeId,
    { child, stderr, stdin, stdout }: Pipes.Spawned,
    send: Parameters<Start>[1]["send"]
  ): Process => {
    /** Whether an exit is still to be reported: false once the process has been killed or has failed. */
    let isWatched = true
    const reportFailure = (reason: string, hasEnded: boolean) => {
      if (isWatched) fail(node, reason, hasEnded)
      isWatched = false
    }
    const output = new Output(budget, send, (reason) => reportFailure(reason, false))
    outputs.set(node, output)
    const kill = () => {
      isWatched = false
      output.close()
      signal(child, "SIGKILL")
    }
    running.set(child, kill)
    stdout.on("data", (bytes: Uint8Array) => output.push(bytes))
    stderr.on("data", (bytes: Uint8Array) => log(node, bytes))
    // Ignore EPIPE: the exit event that follows is more informative.
    stdin.on("error", constVoid)
    child.on("error", (error) => {
      running.delete(child)
      reportFailure(spawnFailure(error, program), true)
    })
    child.on("exit", (code, exitSignal) => {
      running.delete(child)
      signal(child, "SIGKILL")
      const reportExit = () => {
        output.end()
        reportFailure(exitReason(code, exitSignal, program), true)
      }
      void Promise.allSettled([finished(stdout), finished(stderr)]).then(reportExit)
      time.after(drainTimeoutMs, reportExit)
    })
    return {
      write: ({ src, text }) => void stdin.write(`${Input.formatLine(written++, src, node, text)}\n`),
      kill,
      pause: () => signal(child, "SIGSTOP"),
      resume: () => signal(child, "SIGCONT")
    }
  }

  const start: Start = (node, { send }) => {
    try {
      return watch(node, spawn(file, args, { cwd: folder, detached: true, env }), send)
    } catch (error) {
      fail(node, spawnFailure(error, program), true)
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
    }).pipe(Effect.timeoutOption(killTimeoutMs), Effect.asVoid)
  )
  return { start, unended: () => unendedLines(outputs) }
})

/**
 * Starts the processes of one program, watches for their exits, and kills the remaining processes when the scope
 * closes.
 *
 * Each process leads its own process group, which is killed with it. Processes that leave the group are killed at the
 * end: see {@link Reaper}.
 */
import type { ChildProcess } from "node:child_process"
import { finished } from "node:stream/promises"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import * as Pipes from "./Pipes.ts"
import * as Program from "./Program.ts"
import * as Reaper from "./Reaper.ts"

/** A process, with the parent's ends of its standard streams. */
export interface Child extends Omit<Pipes.Spawned, "child"> {
  /** Sends a signal to its process group. */
  readonly signal: (name: NodeJS.Signals) => void
  /** Kills the process. Its remaining stdout is dropped, but its stderr is read to the end. */
  readonly kill: () => void
  /** Resolves when it has ended and its streams have been read. */
  readonly ended: Promise<End>
}

/** How a process ended. */
export interface End {
  /** Why it ended, phrased to follow the node's name, as in "exited with code 1". */
  readonly reason: string
  readonly cause: "spawn" | "exit" | "signal"
  readonly wasKilled: boolean
}

/** How long to wait for the remaining output after a process exits. Its children may keep the pipe open. */
const drainTimeoutMs = 200

/** How long to wait for killed processes to exit. */
const killTimeoutMs = 2000

type Inspected = Effect.Success<ReturnType<typeof Program.inspect>>

const signalGroup = ({ pid }: ChildProcess, name: NodeJS.Signals): void => {
  if (pid === undefined) return
  try {
    // oxlint-disable-next-line no-restricted-globals -- Effect cannot signal a process group
    process.kill(-pid, name)
  } catch {
    // The group no longer exists.
  }
}

const explainSpawnError = (error: unknown, program: Inspected): string => {
  const code = Predicate.hasProperty(error, "code") ? String(error.code) : ""
  return `did not start: ${program.explainSpawnError(code) ?? (Predicate.isError(error) ? error.message : String(error))}`
}

/** Resolves when the process has ended and its output has been read, with the reason for its end. */
const awaitExit = ({ child, stderr, stdout }: Pipes.Spawned, program: Inspected) =>
  new Promise<string>((resolve) => {
    child.on("error", (error) => resolve(explainSpawnError(error, program)))
    child.on("exit", (code, signal) => {
      signalGroup(child, "SIGKILL")
      const done = () => {
        clearTimeout(timer)
        resolve(signal === null ? `exited with code ${code}${program.exitHint}` : `was killed by ${signal}`)
      }
      // oxlint-disable-next-line no-restricted-globals -- this is real time, also beside a run in virtual time
      const timer = setTimeout(done, drainTimeoutMs)
      void Promise.allSettled([finished(stdout), finished(stderr)]).then(done)
    })
  })

const watch = (spawned: Pipes.Spawned, program: Inspected): Child => {
  const { child, ...streams } = spawned
  let wasKilled = false
  // Ignore EPIPE: the exit that follows is more informative.
  streams.stdin.on("error", constVoid)
  const signal = (name: NodeJS.Signals) => {
    // Once the process has been reaped, its pid may have been reused by another process.
    if (child.exitCode === null && child.signalCode === null) signalGroup(child, name)
  }
  return {
    ...streams,
    signal,
    kill: () => {
      wasKilled = true
      signal("SIGKILL")
      streams.stdout.destroy()
    },
    ended: awaitExit(spawned, program).then((reason) => {
      for (const stream of Object.values(streams)) stream.destroy()
      const cause = child.pid === undefined ? "spawn" : child.signalCode === null ? "exit" : "signal"
      return { reason, cause, wasKilled }
    })
  }
}

/**
 * Makes a function that starts a process in the folder `cwd`. On failure, that function returns a reason such as "did
 * not start: …". `changeEnv` gets the inherited environment, and returns the variables to change. A value of undefined
 * unsets the variable.
 */
export const make = Effect.fnUntraced(function* (file: string, args: ReadonlyArray<string>) {
  const inherited = yield* Reaper.make
  const spawn = yield* Pipes.makeSpawner
  const program = yield* Program.inspect(file)
  const running = new Set<Child>()
  yield* Effect.addFinalizer(() =>
    Effect.promise(() => {
      for (const child of running) child.kill()
      return Promise.all([...running].map(({ ended }) => ended))
    }).pipe(Effect.timeoutOption(killTimeoutMs), Effect.asVoid)
  )
  return (cwd: string, changeEnv?: (inherited: NodeJS.ProcessEnv) => NodeJS.ProcessEnv): Result.Result<Child, string> =>
    Result.try({
      try: () => {
        const env = { ...inherited, ...changeEnv?.(inherited) }
        const child = watch(spawn(file, args, { cwd, detached: true, env }), program)
        running.add(child)
        void child.ended.then(() => running.delete(child))
        return child
      },
      catch: (error) => explainSpawnError(error, program)
    })
})

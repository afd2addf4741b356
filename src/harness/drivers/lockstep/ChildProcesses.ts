/**
 * Child processes that speak the lock-step protocol, by themselves or through a shim.
 *
 * They are spawned and cleaned up as in real time: each leads a process group, and the {@link Reaper} kills what is left.
 */
import { finished } from "node:stream/promises"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Result from "effect/Result"
import { drainTimeoutMs, exitReason, type Inspected, signal, spawnFailure } from "../process/Executables.ts"
import * as Pipes from "../process/Pipes.ts"
import * as Program from "../process/Program.ts"
import * as Reaper from "../process/Reaper.ts"
import * as Markers from "./Markers.ts"
import { formatStep, seedVariable } from "./Protocol.ts"
import type { Launch, Options, Outcome, SteppedProcess } from "./SteppedProcess.ts"

/** How to start a process. */
export interface Command {
  readonly file: string
  readonly args: ReadonlyArray<string>
  /** The variables to change, given the inherited ones and the seed of the process. Undefined removes one. */
  readonly env: (inherited: NodeJS.ProcessEnv, seed: number) => NodeJS.ProcessEnv
}

/**
 * A step's timeout is counted in this many ticks of a timer, not read from a clock. So the time in which the harness
 * itself was suspended or busy does not count.
 */
const ticksPerTimeout = 20

const neverStarted = (reason: string): SteppedProcess => ({
  step: () => Effect.succeed({ _tag: "Exited", reason }),
  kill: constVoid,
  ended: Effect.void
})

/** Resolves when the process has ended and its output has been read, with the reason for its end. */
const awaitExit = ({ child, stderr, stdout }: Pipes.Spawned, program: Inspected) =>
  new Promise<string>((resolve) => {
    child.on("error", (error) => resolve(spawnFailure(error, program)))
    child.on("exit", (code, exitSignal) => {
      signal(child, "SIGKILL")
      const done = () => {
        clearTimeout(timer)
        resolve(exitReason(code, exitSignal, program))
      }
      // oxlint-disable-next-line no-restricted-globals -- this is real time, beside a run in virtual time
      const timer = setTimeout(done, drainTimeoutMs)
      void Promise.allSettled([finished(stdout), finished(stderr)]).then(done)
    })
  })

const attach = (spawned: Pipes.Spawned, program: Inspected, options: Options): SteppedProcess => {
  const { child, stderr, stdin, stdout } = spawned
  /** Ends the step in progress. */
  let current: ((outcome: Effect.Effect<Outcome>) => void) | undefined
  let ticks = 0
  let unread: Buffer = Buffer.alloc(0)
  let exit: Outcome | undefined

  const endStep = (outcome: Outcome) => {
    const resume = current
    current = undefined
    resume?.(Effect.succeed(outcome))
  }
  const readOutput = () => {
    const { output, rest, untilNs } = Markers.split(unread)
    unread = rest
    if (output.length > 0) options.onOutput(output)
    if (untilNs !== undefined) endStep({ _tag: "Idle", untilNs })
  }
  // oxlint-disable-next-line no-restricted-globals -- this is real time, beside a run in virtual time
  const watchdog = setInterval(() => {
    if (current !== undefined && ++ticks > ticksPerTimeout) endStep({ _tag: "Stalled" })
  }, options.stepTimeoutMs / ticksPerTimeout)

  stdout.on("data", (bytes: Buffer) => {
    unread = unread.length === 0 ? bytes : Buffer.concat([unread, bytes])
    if (current !== undefined) readOutput()
    // Output between steps belongs to the next one. Pausing keeps a flood of it out of memory.
    else stdout.pause()
  })
  stderr.on("data", options.onLog)
  // Ignore EPIPE: the exit that follows is more informative.
  stdin.on("error", constVoid)
  const exited = awaitExit(spawned, program).then((reason) => {
    clearInterval(watchdog)
    for (const stream of [stdin, stdout, stderr]) stream.destroy()
    exit = { _tag: "Exited", reason }
    return endStep(exit)
  })

  return {
    step: (step, isBusy) =>
      Effect.callback<Outcome>((resume) => {
        current = resume
        if (!isBusy) ticks = 0
        if (exit === undefined) stdin.write(formatStep(step))
        stdout.resume()
        if (unread.length > 0) readOutput()
        if (exit !== undefined) endStep(exit)
      }),
    kill: () => {
      current = undefined
      stdout.destroy()
      // Once the process has been waited for, its id may belong to another.
      if (child.exitCode === null && child.signalCode === null) signal(child, "SIGKILL")
    },
    ended: Effect.promise(() => exited)
  }
}

/** Makes a function that starts processes of this command. Those that are left are killed when the scope closes. */
export const make = Effect.fnUntraced(function* ({ args, env, file }: Command) {
  const inherited = yield* Reaper.make
  const spawn = yield* Pipes.makeSpawner
  const program = yield* Program.inspect(file)
  const launch: Launch = (options) => {
    const { folder: cwd, seed } = options
    const variables = { ...inherited, ...env(inherited, seed), [seedVariable]: String(seed) }
    return Result.match(
      Result.try(() => spawn(file, args, { cwd, detached: true, env: variables })),
      {
        onSuccess: (spawned) => attach(spawned, program, options),
        onFailure: (error) => neverStarted(spawnFailure(error, program))
      }
    )
  }
  return launch
})

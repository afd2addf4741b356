/**
 * Child processes that speak the lock-step protocol, by themselves or through a shim.
 */
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Result from "effect/Result"
import * as Children from "../process/Children.ts"
import { formatStep, maxWaitVariable, seedVariable, splitAtMarker } from "./Protocol.ts"
import type { Launch, Options, Outcome, SteppedProcess } from "./SteppedProcess.ts"

/** How to start a process. */
export interface Command {
  readonly file: string
  readonly args: ReadonlyArray<string>
  /** Returns the environment variables to change, given the inherited environment and the seed of the process. */
  readonly env: (inherited: NodeJS.ProcessEnv, seed: number) => NodeJS.ProcessEnv
  /**
   * Whether the program runs under a shim. A shim prints an extra end-of-step marker at startup, to show that it has
   * been loaded.
   */
  readonly hasShim: boolean
}

/**
 * A step's timeout is counted in this many ticks of a timer, not read from a clock. So the time in which the harness
 * itself was suspended or busy does not count.
 */
const ticksPerTimeout = 20

/**
 * The shim's timeout, as a fraction of the step timeout. The shim should time out first, because its error can say what
 * the program is waiting for.
 */
const shimShareOfTimeout = 0.8

const neverStarted = (reason: string): SteppedProcess => ({
  step: () => Effect.succeed({ _tag: "Exited", reason, cause: "spawn" }),
  kill: constVoid,
  ended: Effect.void
})

const attach = (child: Children.Child, hasShim: boolean, options: Options): SteppedProcess => {
  const { stderr, stdin, stdout } = child
  /** Ends the step in progress. */
  let current: ((outcome: Effect.Effect<Outcome>) => void) | undefined
  let ticks = 0
  let unread: Buffer = Buffer.alloc(0)
  let exit: Outcome | undefined
  let awaitsShim = hasShim

  const endStep = (outcome: Outcome) => {
    const resume = current
    current = undefined
    // What the step has logged is in another pipe. Let Node.js read that pipe too, before virtual time goes on.
    // oxlint-disable-next-line no-restricted-globals -- this is real time, beside a run in virtual time
    setImmediate(() => resume?.(Effect.succeed(outcome)))
  }
  const readOutput = (): void => {
    const { marker, output, rest } = splitAtMarker(unread)
    unread = rest
    if (output.length > 0) options.onOutput(output)
    if (marker === undefined) return
    const isGreeting = awaitsShim && marker._tag === "Idle"
    awaitsShim = false
    return isGreeting ? readOutput() : endStep(marker)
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
  const exited = child.ended.then(({ cause, reason }) => {
    clearInterval(watchdog)
    exit =
      awaitsShim && cause !== "spawn"
        ? { _tag: "Refused", reason: `${reason} before it loaded the shim` }
        : { _tag: "Exited", reason, cause }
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
      child.kill()
    },
    ended: Effect.promise(() => exited)
  }
}

/**
 * Makes a function that starts processes of this command. Processes that still run are killed when the scope closes.
 */
export const make = Effect.fnUntraced(function* ({ args, env, file, hasShim }: Command) {
  const spawn = yield* Children.make(file, args)
  const launch: Launch = (options) => {
    const { folder, seed, stepTimeoutMs } = options
    const own = { [seedVariable]: String(seed), [maxWaitVariable]: String(shimShareOfTimeout * stepTimeoutMs) }
    return Result.match(
      spawn(folder, (inherited) => ({ ...env(inherited, seed), ...own })),
      { onSuccess: (child) => attach(child, hasShim, options), onFailure: neverStarted }
    )
  }
  return launch
})

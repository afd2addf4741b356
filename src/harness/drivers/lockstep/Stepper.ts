/**
 * Decides when one process takes its steps: one for each message, and one when its next timer is due. Virtual time
 * stands still during a step.
 */
import * as Effect from "effect/Effect"
import { number } from "../../../node/text/Words.ts"
import type { Transmission } from "../../history/History.ts"
import type { NodeClock } from "../../world/time/NodeClock.ts"
import type { Gate } from "../../world/time/Time.ts"
import type { VirtualTime } from "../../world/time/VirtualTime.ts"
import type { StepInput } from "./Protocol.ts"
import type { Outcome, SteppedProcess } from "./SteppedProcess.ts"
import type { Unsupported } from "./Unsupported.ts"

/**
 * The monotonic clock at the start of a run. As on a real machine, it is far from 0, which programs use for "never".
 */
const uptimeMs = 1_000_000

/**
 * The wall clock at the start of a run: 2030-01-01 UTC. Id generators such as Snowflake subtract a custom epoch from
 * the clock, so this must be later than any such epoch.
 */
const epochNs = 1_893_456_000_000_000_000n

/**
 * A process is busy if it ends a step with work left. After this much virtual time of being busy, it counts as
 * spinning. The time starts anew if it sends a message in a step without input.
 */
const maxBusyMs = 5000

/** A busy process gets its next step after this fraction of the time for which it has been busy, and at least 1 ms. */
const busyBackoff = 0.05

/**
 * How often a process may empty its input queue while virtual time stands still. Above this limit, messages are assumed
 * to circulate for ever on a network without latency.
 */
const maxStepsPerInstant = 20_000

const waitAdvice = "let it wait for input or a timer, because time passes only while all nodes do"

/** Options for a stepper. */
export interface Options {
  readonly process: SteppedProcess
  readonly time: VirtualTime
  readonly clock: NodeClock
  readonly gate: Gate
  /** How long the process takes to start, in virtual time. Messages wait until then. */
  readonly startupMs: number
  readonly stepTimeoutMs: number
  readonly formatLine: (message: Transmission) => string
  /** The number of messages that the process has sent so far. */
  readonly sentCount: () => number
  /** Called when the process has ended by itself. */
  readonly onExit: (exit: Extract<Outcome, { readonly _tag: "Exited" }>) => void
  /** Called when the process cannot go on in virtual time. It has been killed by then. */
  readonly onUnsupported: (why: Pick<Unsupported, "reason" | "advice">) => void
}

/** Steps one process until it is killed or ends. */
export class Stepper {
  readonly #options: Options
  readonly #unread: Array<Transmission> = []
  /** While it is "due", a step is scheduled or in progress. */
  #state: "due" | "idle" | "ended" = "due"
  /** The timer that the process waits for. */
  #timer: { readonly untilNs: number } | undefined
  #busySince: number | undefined
  #instant = { at: 0, steps: 0 }

  constructor(options: Options) {
    this.#options = options
    this.#scheduleStep(options.startupMs)
  }

  write(message: Transmission): void {
    if (this.#state === "ended") return
    this.#unread.push(message)
    this.#wake()
  }

  kill(): void {
    const { process, time } = this.#options
    this.#state = "ended"
    for (const message of this.#unread.splice(0)) message.fate = { _tag: "Dropped", at: time.now, why: "crash" }
    process.kill()
  }

  #wake(): void {
    if (this.#state === "idle") this.#scheduleStep(0)
  }

  #scheduleStep(delayMs: number): void {
    const { gate, time } = this.#options
    this.#state = "due"
    time.after(delayMs, () => gate(() => time.block(this.#step)))
  }

  readonly #step: Effect.Effect<void> = Effect.suspend(() => {
    if (this.#state === "ended") return Effect.void
    const { clock, formatLine, process, sentCount, time } = this.#options
    const message = this.#unread.shift()
    const step: StepInput = {
      nowNs: Math.ceil((uptimeMs + time.now) * 1e6),
      wallNs: epochNs + BigInt(Math.ceil((time.now + clock.offsetMs()) * 1e6)),
      line: message === undefined ? undefined : formatLine(message)
    }
    const sentBefore = sentCount()
    return Effect.map(process.step(step, this.#busySince !== undefined), (outcome) => {
      // A process that sends messages without new input is working off a backlog, so it does not count as spinning.
      if (message === undefined && sentCount() > sentBefore) this.#busySince = undefined
      this.#onOutcome(outcome, step)
    })
  })

  #onOutcome(outcome: Outcome, { nowNs }: StepInput): void {
    const { onExit, process, stepTimeoutMs, time } = this.#options
    const { launcherAdvice } = process
    if (outcome._tag === "Exited") {
      this.#state = "ended"
      return onExit(outcome)
    }
    if (outcome._tag === "Refused")
      return this.#giveUp(outcome.reason, outcome.reason.includes("child process") ? launcherAdvice : undefined)
    if (outcome._tag === "Stalled") {
      const symptom = `it computed or blocked for more than ${number(stepTimeoutMs / 1000)} s of real time`
      const advice = launcherAdvice === undefined ? waitAdvice : `${waitAdvice}; or ${launcherAdvice}`
      return this.#giveUp(`never waits: ${symptom}`, advice)
    }
    if (this.#unread.length > 0) return this.#scheduleStep(0)

    if (this.#instant.at !== time.now) this.#instant = { at: time.now, steps: 0 }
    if (++this.#instant.steps > maxStepsPerInstant) {
      return this.#giveUp(
        `never waits: it got ${number(maxStepsPerInstant)} messages in one instant`,
        "let it wait between messages, or give the network a latency"
      )
    }
    this.#state = "idle"
    if (outcome.untilNs > nowNs) {
      this.#busySince = undefined
      return this.#setTimer(outcome.untilNs)
    }
    const busyMs = time.now - (this.#busySince ??= time.now)
    if (busyMs > maxBusyMs)
      return this.#giveUp(`never waits: it was busy for ${number(maxBusyMs / 1000)} s of virtual time`, waitAdvice)
    this.#setTimer(nowNs + Math.max(1, busyBackoff * busyMs) * 1e6)
  }

  #setTimer(untilNs: number): void {
    if (untilNs === this.#timer?.untilNs) return
    const { clock, time } = this.#options
    const timer = { untilNs }
    this.#timer = timer
    if (untilNs === Infinity) return
    // One more ns, so that rounding cannot make the step early.
    time.at((untilNs + 1) / 1e6 - uptimeMs + clock.sampleLatenessMs(), () => {
      if (this.#timer !== timer) return
      this.#timer = undefined
      this.#wake()
    })
  }

  #giveUp(reason: string, advice: string | undefined): void {
    this.kill()
    this.#options.onUnsupported({ reason, advice })
  }
}

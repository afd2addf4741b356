/**
 * Decides when each message between servers arrives, and whether it is lost, late or duplicated: at random under a
 * fault, or because a script names it.
 */
import * as Arr from "effect/Array"
import type * as Random from "effect/Random"
import type { Conditions } from "../../faults/Injector.ts"
import { keyOf, type MessageFate, type MessageName } from "../../history/Inputs.ts"
import * as Latency from "./Latency.ts"
import type { Frame, Transit } from "./Network.ts"

/**
 * The fates that faults give to a message. It always draws the same numbers, so that one fault does not affect another.
 */
const drawFates = (
  name: MessageName,
  { duplication, jitter, loss }: Conditions,
  random: Random.Random
): ReadonlyArray<MessageFate> => {
  const [isLost, isCopyLost] = [random.nextDoubleUnsafe() < loss, random.nextDoubleUnsafe() < loss]
  const [delay, copyDelay] = [random.nextDoubleUnsafe() * jitter, random.nextDoubleUnsafe() * jitter]
  const fates: Array<MessageFate> = []
  if (isLost) fates.push({ fate: "lost", ...name })
  else if (delay > 0) fates.push({ fate: "late", ...name, delay })
  if (random.nextDoubleUnsafe() < duplication) {
    fates.push({ fate: "twice", ...name, delay: isCopyLost ? Infinity : copyDelay })
  }
  return fates
}

/** The transit of each copy of a message with these fates. */
const applyFates = (fates: ReadonlyArray<MessageFate>, originalMs: number, copyMs: number): ReadonlyArray<Transit> => {
  let delayMs = 0
  const copies: Array<Transit> = []
  for (const { delay = 0, fate } of fates) {
    if (fate === "twice") copies.push({ latencyMs: copyMs, delayMs: delay })
    else delayMs += fate === "lost" ? Infinity : delay
  }
  return [{ latencyMs: originalMs, delayMs }, ...copies]
}

/** The fates of the messages of one run. */
export class Fates {
  /** The fates that messages have had, in send order. A copy that was lost is not among them: it changes nothing. */
  readonly applied: Array<MessageFate> = []
  readonly #latency: Latency.Latency
  readonly #rngOf: (message: Frame) => Random.Random
  #scripted = new Map<string, ReadonlyArray<MessageFate>>()

  constructor(latency: Latency.Latency, rngOf: (message: Frame) => Random.Random) {
    this.#latency = latency
    this.#rngOf = rngOf
  }

  /** Gives these fates to the messages that they name, from now until the next call. */
  script(fates: ReadonlyArray<MessageFate>): void {
    this.#scripted = new Map(Object.entries(Arr.groupBy(fates, keyOf)))
  }

  /** The transit of each copy of a message. Faults apply only if `isExposed`. */
  readonly transits = (message: Frame, conditions: Conditions, isExposed: boolean): ReadonlyArray<Transit> => {
    const random = this.#rngOf(message)
    const originalMs = Latency.draw(this.#latency, random)
    const isFaulty = isExposed && conditions.loss + conditions.duplication + conditions.jitter > 0
    if (!isFaulty && this.#scripted.size === 0) return [{ latencyMs: originalMs }]

    const copyMs = Latency.draw(this.#latency, random)
    const { cause = "timer", dest, nth = 1, src, type } = message
    const name = { cause, src, dest, type, nth }
    const scripted = this.#scripted.size === 0 ? undefined : this.#scripted.get(keyOf(name))
    const fates = [...(scripted ?? []), ...(isFaulty ? drawFates(name, conditions, random) : [])]
    this.applied.push(...fates.filter(({ delay }) => delay !== Infinity))
    return applyFates(fates, originalMs, copyMs)
  }
}

/**
 * Decides when each message between servers arrives, and whether it is lost, late or duplicated. Such a per-message
 * fault is called a fate. Fates are chosen at random while a network fault is active, or are listed in a script.
 */
import type * as Random from "effect/Random"
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { Conditions } from "../../faults/Injector.ts"
import { keyOf, type MessageFate, type MessageName } from "../../history/Inputs.ts"
import * as Latency from "./Latency.ts"
import type { Frame, Transit } from "./Network.ts"
import * as Zones from "../../history/Zones.ts"

/**
 * Decides at random whether the active faults lose, delay or duplicate a message. It always consumes five random
 * numbers, so that turning one fault on or off does not change the decisions of the others.
 */
const drawFates = (
  name: MessageName,
  { duplication, jitter, loss }: Conditions,
  random: Random.Random
): ReadonlyArray<MessageFate> => {
  const isLost = random.nextDoubleUnsafe() < loss
  const isCopyLost = random.nextDoubleUnsafe() < loss
  const delay = random.nextDoubleUnsafe() * jitter
  const copyDelay = random.nextDoubleUnsafe() * jitter
  const fates: Array<MessageFate> = []
  if (isLost) fates.push({ fate: "lost", ...name })
  else if (delay > 0) fates.push({ fate: "late", ...name, delay })
  if (random.nextDoubleUnsafe() < duplication) {
    fates.push({ fate: "twice", ...name, delay: isCopyLost ? Infinity : copyDelay })
  }
  return fates
}

/** Computes the latency and the extra delay of a message and of its duplicates. An infinite delay means a loss. */
const applyFates = (fates: ReadonlyArray<MessageFate>, originalMs: number, copyMs: number): ReadonlyArray<Transit> => {
  let delayMs = 0
  const copies: Array<Transit> = []
  for (const { delay = 0, fate } of fates) {
    if (fate === "twice") copies.push({ latencyMs: copyMs, delayMs: delay })
    else delayMs += fate === "lost" ? Infinity : delay
  }
  return [{ latencyMs: originalMs, delayMs }, ...copies]
}

/** Chooses and records the per-message faults of one run. */
export class Fates {
  /** The per-message faults applied so far, in send order. A lost duplicate has no effect, so it is left out. */
  readonly applied: Array<MessageFate> = []
  readonly #meanLatency: Zones.MeanLatency
  readonly #distribution: Latency.Latency["latency_dist"]
  readonly #rngOf: (message: Frame) => Random.Random
  #scripted = new Map<string, ReadonlyArray<MessageFate>>()

  constructor(latency: Latency.Latency, nodes: ReadonlyArray<NodeId>, rngOf: (message: Frame) => Random.Random) {
    this.#meanLatency = Zones.meanLatency(latency, nodes)
    this.#distribution = latency.latency_dist
    this.#rngOf = rngOf
  }

  /** Sets the scripted per-message faults. They apply until the next call. */
  script(fates: ReadonlyArray<MessageFate>): void {
    this.#scripted = Map.groupBy(fates, keyOf)
  }

  /**
   * The travel times of a message and of its duplicates. Random faults apply only if `isExposed`, which is false for a
   * message from or to a service that is exempt from faults.
   */
  readonly transits = (message: Frame, conditions: Conditions, isExposed: boolean): ReadonlyArray<Transit> => {
    const random = this.#rngOf(message)
    const meanMs = this.#meanLatency(message.src, message.dest)
    const originalMs = Latency.draw(meanMs, this.#distribution, random)
    const isFaulty = isExposed && conditions.loss + conditions.duplication + conditions.jitter > 0
    if (!isFaulty && this.#scripted.size === 0) return [{ latencyMs: originalMs }]

    const copyMs = Latency.draw(meanMs, this.#distribution, random)
    const { cause = "timer", dest, nth = 1, src, type } = message
    const name = { cause, src, dest, type, nth }
    const scripted = this.#scripted.size === 0 ? undefined : this.#scripted.get(keyOf(name))
    const fates = [...(scripted ?? []), ...(isFaulty ? drawFates(name, conditions, random) : [])]
    this.applied.push(...fates.filter(({ delay }) => delay !== Infinity))
    return applyFates(fates, originalMs, copyMs)
  }
}

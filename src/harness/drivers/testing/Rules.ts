/**
 * The rules of a test about messages between nodes: which are delayed, and which are lost.
 */
import type { Predicate } from "effect/Predicate"
import type { NodeId } from "../../../protocol/Message.ts"
import type { Envelope } from "../../../protocol/Wire.ts"

/** A rule about messages. */
export interface Rule {
  readonly fits: Predicate<Envelope>
  /** How much longer a message that fits takes, in ms; infinite if it is lost. */
  readonly delay: number
  /** For how many messages the rule is; infinite for no limit. */
  readonly times: number
}

/** A rule in force, and the messages that it has met. */
export class Active {
  readonly #rule: Rule
  readonly #met: Array<Envelope> = []
  #times: number

  constructor(rule: Rule) {
    this.#rule = rule
    this.#times = rule.times
  }

  get delay(): number {
    return this.#rule.delay
  }

  /** The messages that the rule has met, in order, also when it has ended. */
  readonly met = (): ReadonlyArray<Envelope> => [...this.#met]

  readonly end = (): void => {
    this.#times = 0
  }

  /** Applies the rule to a message; says whether the message fits. */
  meets(message: Envelope): boolean {
    if (this.#times === 0 || !this.#rule.fits(message)) return false
    this.#times--
    this.#met.push(message)
    return true
  }
}

/** The rules of a test, in the order in which they were added. */
export class Rules {
  readonly #all: Array<Active> = []

  add(rule: Rule): Active {
    const active = new Active(rule)
    this.#all.push(active)
    return active
  }

  /** How much longer a message takes, in ms; infinite if it is lost. A message that one rule loses is none for the next. */
  delayOf(message: Envelope): number {
    let delay = 0
    for (const rule of this.#all) if (delay < Infinity && rule.meets(message)) delay += rule.delay
    return delay
  }
}

/** Whether a message goes from one of these groups to another. A name in no group is not cut off from anybody. */
export const between =
  (groups: ReadonlyArray<ReadonlyArray<NodeId>>): Predicate<Envelope> =>
  ({ dest, src }) => {
    const groupOf = (name: NodeId) => groups.findIndex((group) => group.includes(name))
    const [from, to] = [groupOf(src), groupOf(dest)]
    return from !== -1 && to !== -1 && from !== to
  }

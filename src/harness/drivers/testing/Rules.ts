/**
 * A test's rules for delaying and dropping messages between nodes.
 */
import type { Predicate } from "effect/Predicate"
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { Envelope } from "../../../node/protocol/Wire.ts"

/** A rule that delays or drops matching messages. */
export interface Rule {
  readonly matches: Predicate<Envelope>
  /** The extra delay of a matching message, in ms; infinite to drop it. */
  readonly delayMs: number
  /** The maximum number of messages to match; infinite for no limit. */
  readonly times: number
}

/** An installed rule, and the messages that it has matched. */
export class ActiveRule {
  readonly #rule: Rule
  readonly #matched: Array<Envelope> = []
  #times: number

  constructor(rule: Rule) {
    this.#rule = rule
    this.#times = rule.times
  }

  get delayMs(): number {
    return this.#rule.delayMs
  }

  /** The messages that the rule has matched, in order. They stay available after the rule has ended. */
  readonly matched = (): ReadonlyArray<Envelope> => [...this.#matched]

  readonly end = (): void => {
    this.#times = 0
  }

  /** Applies the rule to a message. Returns whether it matched. */
  apply(message: Envelope): boolean {
    if (this.#times === 0 || !this.#rule.matches(message)) return false
    this.#times--
    this.#matched.push(message)
    return true
  }
}

/** The rules of a test, in the order in which they were added. */
export class Rules {
  readonly #all: Array<ActiveRule> = []

  add(rule: Rule): ActiveRule {
    const active = new ActiveRule(rule)
    this.#all.push(active)
    return active
  }

  /** The total extra delay of a message, in ms; infinite if it is dropped. Later rules do not see a dropped message. */
  delayOf(message: Envelope): number {
    let delay = 0
    for (const rule of this.#all) if (delay < Infinity && rule.apply(message)) delay += rule.delayMs
    return delay
  }
}

/** Matches messages between different groups. A name in no group can reach, and be reached by, all others. */
export const between =
  (groups: ReadonlyArray<ReadonlyArray<NodeId>>): Predicate<Envelope> =>
  ({ dest, src }) => {
    const groupOf = (name: NodeId) => groups.findIndex((group) => group.includes(name))
    const from = groupOf(src)
    const to = groupOf(dest)
    return from !== -1 && to !== -1 && from !== to
  }

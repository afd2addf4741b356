/**
 * Warns, as a node leaves, of the peers' messages that its inbox has dropped. A running node gets their writes again by
 * anti-entropy. A leaving node does not, although its disk may have been meant to keep the last copy.
 */
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import type * as Scope from "effect/Scope"
import { type Health, readinessOf } from "../../node/runtime/cluster/Link.ts"
import * as Readiness from "../../node/runtime/cluster/Readiness.ts"
import * as Words from "../../node/text/Words.ts"
import { capacity } from "./Inbox.ts"

/** A node that is up to date is at most this far behind its peers. So it has made up for any earlier drop. */
const maxLagMs = 10_000

/** What the warning depends on. */
export interface Overflow {
  /** To be called for each message of a peer that the inbox drops. */
  readonly onDrop: () => void
  readonly onHealth: (health: Health) => void
}

const describe = (count: number): string =>
  `this node leaves, and may lack writes of its peers: its inbox has dropped ${Words.plural(count, "message", "messages")} ` +
  `from them, because it holds only ${capacity.bytes / 2 ** 20} MiB or ${Words.number(capacity.messages)} messages; ` +
  "if no other node has kept these writes, send them again"

/** Counts the drops, and logs the warning when the scope closes. */
export const make: Effect.Effect<Overflow, never, Scope.Scope> = Effect.gen(function* () {
  const clock = yield* Clock.Clock
  const nowMs = (): number => Number(clock.monotonicTimeNanosUnsafe()) / 1e6
  let count = 0
  let lastDropMs = -Infinity
  let isCurrent = false
  const forgetRepaired = (): void => {
    if (isCurrent && nowMs() - lastDropMs > maxLagMs) count = 0
  }
  yield* Effect.addFinalizer(() => {
    forgetRepaired()
    return count === 0 ? Effect.void : Effect.logWarning(describe(count))
  })
  return {
    onDrop: () => {
      forgetRepaired()
      count++
      lastDropMs = nowMs()
    },
    onHealth: (health) => {
      forgetRepaired()
      isCurrent = Readiness.isCurrent(readinessOf(health))
    }
  }
})

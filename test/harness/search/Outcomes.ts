/**
 * A made-up script, its failure and its outcome.
 */
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as TestClock from "effect/testing/TestClock"
import type { Script } from "../../../src/harness/search/Script.ts"
import type { Failure, Outcome } from "../../../src/harness/search/Trial.ts"

export const script: Script = {
  workload: "g-set",
  nodes: ["n0"],
  time_limit: 5000,
  requests: Array.from({ length: 40 }, (_, id) => ({
    id,
    at: 100 * id,
    node: "n0",
    client: 0,
    request: { type: "add", element: id }
  })),
  faults: [],
  fates: []
}

export const failure: Failure = {
  kind: "lost",
  category: "convergence",
  exception: undefined,
  count: 1,
  evidence: [],
  script,
  begunAt: 0,
  hasRun: true,
  suspects: [],
  queries: ["read"],
  usesSeqKv: false,
  hasServerMessages: true,
  provenAt: undefined,
  fates: [],
  timing: { arrivals: new Map(), fates: [], departures: new Map() },
  messageCount: 0,
  digest: 0
}

export const outcomeOf = (found?: Failure): Outcome => ({
  failure: found,
  isInconclusive: false,
  nodeCount: 1,
  requestCount: 2,
  succeededCount: 1,
  lateness: undefined,
  faults: []
})

/** Runs an effect to its end, and also returns how many ms that took. */
export const timed = Effect.fnUntraced(function* <A>(effect: Effect.Effect<A>) {
  const fiber = yield* Effect.forkChild(Effect.zip(effect, Clock.currentTimeMillis))
  while (fiber.pollUnsafe() === undefined) yield* TestClock.adjust("1 second")
  return yield* Fiber.join(fiber)
})

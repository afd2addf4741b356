/** The warning of a leaving node whose inbox has dropped its peers' messages. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as TestClock from "effect/testing/TestClock"
import * as Readiness from "../../../src/node/runtime/cluster/Readiness.ts"
import * as Overflow from "../../../src/service/nats/Overflow.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { layerLog } from "../../node/runtime/Cluster.ts"

const healthOf = (readiness: Readiness.Readiness) => ({
  readiness,
  notCurrent: readiness.reason,
  undelivered: 0,
  isDraining: false
})

it.effect.each([
  { dropCount: 3, readiness: Readiness.current, runsMs: 2000, warns: true },
  { dropCount: 3, readiness: Readiness.diskStalled, runsMs: 60_000, warns: true },
  { dropCount: 3, readiness: Readiness.current, runsMs: 60_000, warns: false },
  { dropCount: 0, readiness: Readiness.diskStalled, runsMs: 0, warns: false }
])(
  "a node that is $readiness.state, and leaves $runsMs ms after $dropCount drops, warns: $warns",
  ({ dropCount, readiness, runsMs, warns }) =>
    Effect.gen(function* () {
      const log: Array<string> = []
      const run = Effect.gen(function* () {
        const { onDrop, onHealth } = yield* Overflow.make
        onHealth(healthOf(readiness))
        for (let count = 0; count < dropCount; count++) onDrop()
        yield* TestClock.adjust(runsMs)
        onHealth(healthOf(Readiness.shuttingDown))
        yield* TestClock.adjust("1 minute")
      })
      yield* Effect.provide(Effect.scoped(run), layerLog(log))
      if (warns) assertEachMentions(log, ["3 messages", "64 MiB"])
      else assert.isEmpty(log)
    })
)

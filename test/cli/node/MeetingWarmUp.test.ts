import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Logger from "effect/Logger"
import * as Metric from "effect/Metric"
import * as References from "effect/References"
import * as TestClock from "effect/testing/TestClock"
import * as MeetingWarmUp from "../../../src/cli/node/MeetingWarmUp.ts"
import * as Journal from "../../../src/node/runtime/persistence/Journal.ts"
import * as Metrics from "../../../src/node/runtime/diagnostics/Metrics.ts"

it.effect(
  "the warm-up sends a forward, an arrival, a list and replies to clients without an error, whichever node is the host",
  () =>
    Effect.gen(function* () {
      for (let turn = 0; turn < 60; turn++) {
        yield* TestClock.adjust(470)
        const printed = (yield* MeetingWarmUp.run).join("\n")
        assert.match(printed, /"gossip", "messages": \[1\], "until": \d+, "msg_id"/)
        assert.match(printed, /"meeting": \d+, "msg_id"/)
        assert.match(printed, /"meeting": \d+, "wait"/)
        assert.match(printed, /broadcast_ok.*read_ok/s)
        assert.notInclude(printed, "error")
      }
    })
)

it.effect("the warm-up leaves nothing in the journal, the counters or the log of its node", () =>
  Effect.gen(function* () {
    const traces: Array<unknown> = []
    const counters = yield* Effect.andThen(MeetingWarmUp.run, Metrics.report).pipe(
      Effect.provideService(Journal.Journal, { ...Journal.none, note: (records) => void traces.push(records) }),
      Effect.provideService(Metric.MetricRegistry, new Map()),
      Effect.provideService(References.MinimumLogLevel, "All"),
      Effect.provide(Logger.layer([Logger.make(({ message }) => traces.push(message))]))
    )
    assert.deepStrictEqual([traces, counters], [[], {}])
  })
)

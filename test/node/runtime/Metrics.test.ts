/** The report of a node's counters. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Metric from "effect/Metric"
import * as Metrics from "../../../src/node/runtime/diagnostics/Metrics.ts"

describe("Metrics", () => {
  it.effect("a counter with a series per message type is reported as the sum", () =>
    Effect.gen(function* () {
      yield* Metric.update(Metric.withAttributes(Metrics.messagesIn, { type: "read" }), 2)
      yield* Metric.update(Metric.withAttributes(Metrics.messagesIn, { type: "gossip" }), 3)
      yield* Metric.update(Metrics.linesSkipped, 1)
      assert.deepStrictEqual(yield* Metrics.report, { node_messages_in: 5, node_lines_skipped: 1 })
    }).pipe(Effect.provideService(Metric.MetricRegistry, new Map()))
  )
})

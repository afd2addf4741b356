/**
 * The final polls of the Kafka workload. Its other tests need long runs, and are in Kafka.slow.test.ts.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import { parts as example } from "../../../docs/examples/kafka.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import { Poll, PollOk } from "../../../src/harness/workload/Kafka.ts"
import { run } from "./KafkaRuns.ts"

describe("the clients of kafka", () => {
  it.effect("clients of kafka give up after 10 s at the end if polls show nothing", () =>
    Effect.gen(function* () {
      const silent = Handler.layer({
        request: Poll,
        sends: [PollOk],
        override: true,
        handle: (_, { reply }) => Effect.succeed([reply({ type: "poll_ok", msgs: {} })])
      })
      const { history, verdict } = yield* run({ node_count: 1 }, Layer.merge(example, silent))
      assert.deepStrictEqual([verdict.valid, verdict.complete], [false, false])
      assert.deepStrictEqual(new Set(verdict.anomalies?.map(({ name }) => name)), new Set(["unseen"]))
      const asked = history.operations.filter(({ final }) => final).map(({ invoked }) => invoked)
      assert.approximately((asked.at(-1) ?? 0) - (asked[0] ?? 0), 10_000, 250)
    })
  )
})

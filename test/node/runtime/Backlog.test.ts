/** The limits of the requests that wait for a handler during the initial sync. */
import { assert, it } from "@effect/vitest"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as HeapLimit from "../../../src/node/runtime/environment/HeapLimit.ts"
import * as Backlog from "../../../src/node/runtime/backpressure/Backlog.ts"
import * as Permits from "../../../src/node/runtime/backpressure/Permits.ts"
import type { Task } from "../../../src/node/runtime/step/Turn.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { layerLog } from "./Cluster.ts"
import { yieldToOthers } from "./SlowDisk.ts"

const hundredthOfLimit = Math.ceil(HeapLimit.current().oldBytes / 8 / 100)
const longText = "x".repeat(hundredthOfLimit)
const cycle = { text: longText, children: new Array<unknown>() }
cycle.children.push({ parent: cycle })

const taskWith = (payload: unknown): Task => {
  const message = { type: "work", payload }
  const received = { _tag: "Received", from: "c1", to: "n1", id: 1, isReply: false, message } as const
  return { _tag: "Task", received, effect: Effect.succeed([]) }
}

it.effect.each([
  { limit: "50,000 requests", payload: "x", capacity: 50_000 },
  { limit: "an eighth of the heap", payload: longText, capacity: 100 },
  { limit: "an eighth of the heap in byte arrays", payload: new Uint8Array(hundredthOfLimit), capacity: 100 },
  { limit: "an eighth of the heap in maps", payload: new Map([["key", longText]]), capacity: 100 },
  { limit: "an eighth of the heap in cyclic values", payload: cycle, capacity: 100 }
])(
  "beyond $limit, a joiner refuses requests with error 11, warns once, and runs the others",
  ({ capacity, payload }) => {
    const log: Array<string> = []
    return Effect.gen(function* () {
      const permits = Permits.make(() => true)
      yield* Effect.replicateEffect(permits.take, 1024)
      const codes: Array<number> = []
      let handled = 0
      const start = Backlog.make(
        permits,
        () => true,
        Deferred.makeUnsafe(),
        (effect) => Effect.forkDetach(effect, { startImmediately: true }),
        {
          handle: () =>
            Effect.andThen(
              Effect.sync(() => handled++),
              Effect.asVoid(permits.release)
            ),
          refuse: (_, { code }) => Effect.sync(() => void codes.push(code))
        }
      )
      const request = start(taskWith(payload))
      // The first request waits for its permit outside the backlog.
      yield* Effect.replicateEffect(request, 1 + capacity + 2, { discard: true })
      assert.deepStrictEqual(codes, [11, 11])
      yield* permits.release
      yield* Effect.repeat(yieldToOthers, { until: () => log.length === 2 })
      assert.strictEqual(handled, 1 + capacity)
      assertEachMentions(log, ["initial sync", "refuses"], ["no request waits"])
    }).pipe(Effect.provide(layerLog(log)))
  }
)

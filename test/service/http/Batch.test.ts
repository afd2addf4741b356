/** The warning of a batch that has `ttl_ms: 0`. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as References from "effect/References"
import * as TestClock from "effect/testing/TestClock"
import * as Batch from "../../../src/service/http/handlers/Batch.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { layerLog } from "../../node/runtime/Cluster.ts"
import { startMap } from "../map/StandaloneMap.ts"

const start = Effect.gen(function* () {
  const [map, log] = [yield* startMap, [] as Array<string>]
  const putAll = yield* Batch.make(map)
  /** Posts a batch whose entries have these fields, and the keys k0, k1 and so on. */
  const post = (...all: ReadonlyArray<Record<string, number | string>>) =>
    putAll({ entries: all.map((fields, index) => ({ key: `k${index}`, value: 1, ...fields })) }).pipe(
      Effect.provide(layerLog(log)),
      Effect.provideService(References.MinimumLogLevel, "Warn")
    )
  return { log, map, post }
})

it.effect("an entry with ttl_ms 0 removes its key's old value, and the log says to leave the field out", () =>
  Effect.gen(function* () {
    const { log, map, post } = yield* start
    yield* map.put("k1", "old")
    yield* post({}, { ttl_ms: 0 })
    yield* TestClock.adjust(10)
    assert.deepStrictEqual([yield* map.get("k0"), yield* map.get("k1")], [Option.some(1), Option.none()])
    assertEachMentions(log, ["ttl_ms", "0", "leave"])
  })
)

it.effect("batches with ttl_ms 0 get one warning in 10 s", () =>
  Effect.gen(function* () {
    const { log, post } = yield* start
    const counts: Array<number> = []
    for (const pauseMs of [0, 0, 9999, 1, 9999]) {
      yield* TestClock.adjust(pauseMs)
      yield* post({ ttl_ms: 0 }, { ttl_ms: 0 })
      counts.push(log.length)
    }
    assert.deepStrictEqual(counts, [1, 1, 1, 2, 2])
  })
)

it.effect("a batch gets no warning for another ttl_ms, or for an entry that is not written", () =>
  Effect.gen(function* () {
    const { log, post } = yield* start
    yield* post({}, { ttl_ms: 1 }, { ttl_ms: 0, node: "n1" })
    yield* Effect.flip(post({ ttl_ms: 0 }, { ttl: 5 }))
    assert.isEmpty(log)
  })
)

/** What a node logs about its memory limit. */
import { assert, it } from "@effect/vitest"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as TestClock from "effect/testing/TestClock"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as Settings from "../../../src/node/api/Settings.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"
import * as StandaloneTransport from "../../../src/service/StandaloneTransport.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { layerLogFrom } from "../../node/runtime/Levels.ts"
import { startMap } from "./StandaloneMap.ts"

it.effect("a log of warnings says when a map that has refused a write has room again, and only then", () =>
  Effect.gen(function* () {
    const log: Array<string> = []
    const map = yield* startMap.pipe(
      Effect.provideService(Settings.MaxMemoryMb, 1),
      Effect.provide(layerLogFrom("Warn", log))
    )
    const fill = (count: number) =>
      Effect.forEach("abcdefghijklmnopqrstuvwxyz".slice(0, count), (key) =>
        Effect.ignore(map.put(key, "x".repeat(50_000), { ttl: "1 second" }))
      )
    yield* Effect.andThen(fill(20), TestClock.adjust("3 seconds"))
    assert.isEmpty(log)
    for (let round = 0; round < 2; round++) {
      yield* Effect.andThen(fill(26), TestClock.adjust("3 seconds"))
      assertEachMentions(log.splice(0), ["refused", "no room"], ["accepts writes again"])
    }
  })
)

it.effect("a full set and a full map each have their own warning", () =>
  Effect.gen(function* () {
    const log: Array<string> = []
    const services = yield* Deferred.make<[Gossip["Service"], ReplicatedMap["Service"]]>()
    const reader = Layer.effectDiscard(Deferred.into(Effect.all([Gossip, ReplicatedMap]), services))
    yield* Node.run(Layer.provide(reader, [Gossip.layer, ReplicatedMap.layer])).pipe(
      Effect.provide([StandaloneTransport.layer("n0"), layerLogFrom("Warn", log)]),
      Effect.provideService(Settings.MaxMemoryMb, 1),
      Effect.forkScoped
    )
    const [set, map] = yield* Deferred.await(services)
    for (const key of "abcdefghijklmnopqrstuvwxyz") {
      yield* Effect.exit(set.add(key.repeat(50_000)))
      yield* Effect.ignore(map.put(key, "x".repeat(50_000)))
    }
    assertEachMentions(log, ["refused"], ["refused"])
  })
)

/** Watches that open and end beside other watches. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import * as Prefixes from "../../../src/service/map/data/Prefixes.ts"
import { tableOf } from "../../../src/service/map/State.ts"
import * as Watchers from "../../../src/service/map/Watchers.ts"
import { LoneMap } from "./LoneMap.ts"

it.effect("a watch that opens or ends updates the index of prefixes in place, and other watches go on", () =>
  Effect.gen(function* () {
    const map = new LoneMap("a")
    const getView = () => ({ snapshot: tableOf(map.state), current: true })
    const index = Prefixes.make([])
    const follow = yield* Watchers.make(getView, Stream.tick(10), Effect.void, Effect.succeed("synced"), index)
    const woken: Array<string> = []
    const watch = (prefix: string) =>
      Effect.forkChild(Stream.runForEach(Stream.drop(follow(prefix), 1), () => Effect.sync(() => woken.push(prefix))))
    const kept = ["", "a/", "c/"]
    yield* Effect.forEach(kept, watch)
    // These share a prefix, a length, and nothing with the kept watches.
    const ended = yield* Effect.forEach(["a/", "b/", "b/", "long/"], watch)
    yield* TestClock.adjust(10)
    yield* Fiber.interruptAll(ended)
    assert.deepStrictEqual(index, Prefixes.make(kept))
    for (const key of ["a/1", "b/1"]) map.ask({ type: "map_put", key, value: 1 })
    yield* TestClock.adjust(10)
    assert.sameMembers(woken, ["", "a/"])
  })
)

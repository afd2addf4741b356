import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as TestClock from "effect/testing/TestClock"
import * as MemberLog from "../../../src/service/nats/MemberLog.ts"
import type { Change } from "../../../src/service/nats/membership/State.ts"
import { layerLogFrom } from "../../node/runtime/Levels.ts"

it.effect.each([
  ["a lost peer that returns", "lost a, returned a", "lost a, returned a"],
  ["a lost peer that returns after the membership has forgotten it", "lost a, joined a", "lost a, returned a"],
  ["a peer that is lost again within a second", "lost a, returned a, lost a", "lost a, returned a, lost a"],
  ["peers that are lost together", "lost a, lost b, returned a, returned b", "lost a and b, returned a and b"],
  ["peers that were never lost", "joined a, restarted a, left a, joined a", ""]
])("a log of warnings ends with the true state of %s", ([, changes = "", expected]) =>
  Effect.gen(function* () {
    const log: Array<string> = []
    const record = yield* Effect.provide(MemberLog.make, layerLogFrom("Warn", log))
    for (const [change, peer = ""] of changes.split(", ").map((one) => one.split(" "))) record(peer, change as Change)
    yield* TestClock.adjust("2 seconds")
    assert.strictEqual(log.map((line) => line.replace(/^Warn: peers? (\w+).*:/, "$1")).join(", "), expected)
  })
)

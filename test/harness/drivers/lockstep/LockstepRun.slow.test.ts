/**
 * Node.js programs in virtual time. Those in other languages have a suite of their own.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { conformance, nodeFolder, observations, runEcho } from "./Conformance.ts"

describe("a run in lock-step", () => {
  conformance("CommonJS", () => `${nodeFolder}/probe.cjs`)
  conformance("an ES module", () => `${nodeFolder}/probe.mjs`)

  it.live("a program that speaks the protocol needs no shim", () =>
    Effect.gen(function* () {
      const all = observations(yield* runEcho(`${nodeFolder}/speaks.sh`, { speaksLockstep: true, rate: 1 }))
      assert.isAbove(all.length, 1)
      for (const { now_ns, sent } of all) assert.closeTo((now_ns - all[0].now_ns) / 1e6, sent - all[0].sent, 0.001)
    })
  )
})

/**
 * A small sample of the soak test: a few seeds of every profile under every kind of fault, in a small cluster.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Finding from "../tools/soak/Finding.ts"
import * as Row from "../tools/soak/Row.ts"
import * as Configs from "../tools/soak/Configs.ts"

const small = { ...Configs.cluster, node_count: 9, rate: 60, time_limit: 6000, nemesis_interval: 1500 }

describe("under every kind of fault", () => {
  it.live.each(Configs.make(small))("no run of the profile $profile with faults $faults has a problem", (config) =>
    Effect.gen(function* () {
      const findings = yield* Effect.forEach([1, 2, 3], (seed) => Finding.find(config, seed))
      assert.deepStrictEqual(Row.failures(findings), [])
    })
  )
})

/** In every workload, an abort at any moment adds no false finding to a run of correct nodes. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Programs from "../../../src/harness/programs/Programs.ts"
import * as Workloads from "../../../src/harness/workload/Workloads.ts"
import { failAtEachReply, kindsOf, limitMessages, simulate } from "./Aborts.ts"

it.effect.each(Workloads.names)("in %s, a failure at any reply is the run's only finding and problem", (name) =>
  Effect.forEach([1, 2, 3], (seed) => failAtEachReply(name, seed))
)

describe("a run that exceeds max_messages", () => {
  it.effect.each(Programs.workloads)("correct nodes of %s have no finding but the limit", limitMessages)

  it.effect("a correct map has no finding but the limit while its final reads still wait for convergence", () =>
    Effect.gen(function* () {
      const scenario = { quiet: 0, latency: 400, seed: 3 }
      const { lastRequestsAt, transmissions } = (yield* simulate("map", scenario)).history
      const first = transmissions.findIndex(({ sent }) => sent >= lastRequestsAt)
      for (const share of [0.85, 0.875, 0.9, 0.925]) {
        const max_messages = Math.floor(first + share * (transmissions.length - first))
        assert.lengthOf(kindsOf(yield* simulate("map", { ...scenario, max_messages })), 1)
      }
    })
  )
})

/**
 * A run under manual control equals its scripted scenario, even if an action coincides with an event.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { Gossip } from "../../../../src/node/api/Gossip.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { seeded } from "../../../node/gossip/Seeded.ts"
import { alone, asText, scenario, start } from "./ManualRuns.ts"

describe("a manual run", () => {
  it.effect("a manual run equals its script byte for byte, even if an action coincides with an event", () =>
    Effect.gen(function* () {
      for (let seed = 1; seed <= 6; seed++) {
        const random = yield* seeded(`by hand ${seed}`)
        const full = yield* Simulation.run({ scenario: { ...scenario, seed }, parts: Gossip.layer })
        const events = full.transmissions.map(({ sent }) => sent).filter((at) => at > 0 && at < 4000)
        const some = () => events[Math.floor(random.nextDoubleUnsafe() * events.length)] ?? 1
        const [from = 1, at = 2, to = 3] = [some(), some(), some() + 1].toSorted((a, b) => a - b)
        const request = { type: "broadcast", message: "by hand" } as const

        const run = yield* start({ seed })
        yield* run.advance(from)
        const cut = yield* run.inflict(alone)
        yield* run.advance(at)
        yield* run.ask("n1", request)
        yield* run.advance(to)
        yield* cut.end
        const manual = yield* run.finish

        const script = {
          ...scenario,
          seed,
          faults: [{ fault: alone, from, to }],
          requests: [{ at, node: "n1", request }]
        }
        const scripted = yield* Simulation.run({ scenario: script, parts: Gossip.layer })
        assert.strictEqual(asText(manual), asText(scripted), `seed ${seed}: ${from}, ${at}, ${to}`)
        assert.notStrictEqual(asText(manual), asText(full))
      }
    })
  )
})

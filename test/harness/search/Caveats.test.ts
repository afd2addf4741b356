/**
 * What a search without a failure warns of.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Exploration from "../../../src/harness/search/Exploration.ts"
import { formatTally, formatWarnings } from "../../../src/harness/search/SearchText.ts"
import type { Outcome } from "../../../src/harness/search/Trial.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"
import { failure, outcomeOf } from "./Outcomes.ts"

const explore = (outcomes: ReadonlyArray<Partial<Outcome>>, from?: Exploration.State) =>
  Exploration.explore({
    run: (index) => Effect.succeed({ ...outcomeOf(), ...outcomes[index] }),
    budget: { runs: outcomes.length, timeMs: Infinity },
    concurrency: 1,
    from
  })

const idle = (nodeCount: number): Partial<Outcome> => ({
  nodeCount,
  faults: ["loss"],
  ineffectiveFaults: [{ fault: "loss", text: `idle among ${nodeCount}` }]
})

it.effect("if a fault had no effect in any run, a search prints the warning from the largest run", () =>
  Effect.map(explore([{}, idle(1), idle(3), idle(2)]), (state) =>
    assertEachMentions(formatWarnings(state, ["loss"]), ["idle among 3"])
  )
)

it.effect("a fault that had an effect in one run gets no warning, and is said to be tested in that run alone", () =>
  Effect.map(explore([idle(3), { faults: ["loss", "loss"] }, idle(5)]), (state) => {
    assert.isEmpty(formatWarnings(state, ["loss"]))
    assert.notProperty(Exploration.summarize(state, ["loss"]), "ineffective_faults")
    assertMentions(formatTally(state, ["loss"]).join("\n"), "4 loss", "loss", "1 run")
  })
)

it.effect("a search warns of a fault that occurred in no passing run", () =>
  Effect.map(explore([{}, { faults: ["loss"], failure: { ...failure, isDoubtful: true } }]), (state) =>
    assertEachMentions(formatWarnings(state, ["loss", "clock"]), ["loss"], ["clock"])
  )
)

it.effect("an overloaded machine gets one warning, which names the first such run", () =>
  Effect.map(explore([{}, { overload: "held up" }, { overload: "crowded" }, {}]), (state) =>
    assertEachMentions(formatWarnings(state, []), ["2", "held up"])
  )
)

it.effect("a search that goes on in real time keeps its warnings", () =>
  Effect.gen(function* () {
    const state = yield* explore([{}, {}], yield* explore([{ warnings: new Map([["unexpected", ["never added"]]]) }]))
    assertEachMentions(formatWarnings(state, []), ["never added"])
  })
)

/** Tests of election.ts: a search finds no term with two leaders, unless a node can vote twice. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Component from "maelstrom-gossip/node/Component"
import * as Search from "maelstrom-gossip/simulation/Search"
import { echo } from "maelstrom-gossip/workload/Echo"
import * as Echo from "./echo.ts"
import { election, parts } from "./election.ts"

const options = {
  workload: echo,
  nemesis: ["partition", "loss", "duplicate", "crash"],
  fixed: { node_count: 3, latency: 100, rate: 2 },
  runs: 10
} as const

it.effect("no term has two leaders", () => Search.search({ ...options, parts }))

it.effect("a search finds two leaders if a node forgets that it has voted", () =>
  Effect.gen(function* () {
    const votesTwice = Component.layer({
      ...election,
      step: (state, input, env) => election.step({ ...state, votedFor: undefined }, input, env)
    })
    const error = yield* Effect.flip(Search.search({ ...options, parts: Layer.merge(votesTwice, Echo.parts) }))
    assert.match(error.message, /n\d and n\d both lead term \d/)
    // The message has each node's line at the moment of the violation.
    assert.lengthOf(error.message.match(/n\d: leader of term/g) ?? [], 2)
  })
)

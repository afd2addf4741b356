import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import { withParticipants } from "../../../src/node/runtime/parts/Participants.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import * as Membership from "../../../src/service/nats/membership/Membership.ts"
import { summarize } from "../../../src/service/nats/membership/Summary.ts"
import { described } from "../../service/nats/ScriptedMember.ts"

const { send } = Output.of<{ readonly type: "news" }>()

const heartbeats = {
  both: { ...described, components: ["gossip", "map"] },
  setOnly: { ...described, components: ["gossip"] }
}
const { nodes: members, ...summary } = summarize(
  Object.entries(heartbeats).reduce(
    (before, [name, heartbeat]) =>
      Membership.onMessage(before, name, { type: "here", ...heartbeat, age: 0, echo: 0 }, 0)[0],
    Membership.initial("self", { ...described, components: ["gossip", "map"] }, 0)
  ),
  0
)

/** The members that a component sees, and the receivers of its publish. */
const publish = Effect.fnUntraced(function* (component: string) {
  const link = {
    isConnected: true,
    connects: 1,
    ...summary,
    all: "all",
    maxBytes: Infinity
  }
  const env = {
    self: "self",
    nodes: members,
    now: 0,
    wall: 0,
    random: yield* Random.Random,
    link
  }
  const [nodes, outputs] = withParticipants(component, env, (own) => [own.nodes, [send("all", { type: "news" })]])
  return { nodes, receivers: outputs.map((output) => output._tag === "Send" && output.to) }
})

describe("a cluster whose nodes run different components", () => {
  it.effect("a component sees and sends to only the peers that also run it", () =>
    Effect.map(publish("map"), (seen) => assert.deepStrictEqual(seen, { nodes: ["both", "self"], receivers: ["both"] }))
  )

  it.effect("a component that all peers run reaches them with a single publish", () =>
    Effect.map(publish("gossip"), (seen) =>
      assert.deepStrictEqual(seen, { nodes: ["both", "self", "setOnly"], receivers: ["all"] })
    )
  )
})

/** The first repair of a large set computes its IBLT a slice at a time. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Digest from "../../../../src/node/gossip/data/Digest.ts"
import * as Iblt from "../../../../src/node/gossip/data/Iblt.ts"
import type { Request } from "../../../../src/node/replication/Messages.ts"
import { type State, updateGossip } from "../../../../src/node/replication/State.ts"
import { setOf } from "../Sets.ts"
import { initialState, takeStep } from "../Steps.ts"

const values = Array.from({ length: 300_000 }, (_, value) => value)

const receive = (state: State, message: Request) =>
  takeStep(
    state,
    { _tag: "Received", from: "n2", to: "n1", id: undefined, isReply: false, message },
    { self: "n1", nodes: ["n1", "n2"], now: 0 },
    "seed"
  )

const sentBy = ({ outputs }: ReturnType<typeof receive>) =>
  outputs.flatMap((output) => (output._tag === "Send" ? [output.body] : []))

describe("a node that has learned 300,000 values since its last repair", () => {
  const cells = Iblt.make(values.slice(1).map(Digest.hash), Iblt.smallCellCount)
  const store = setOf(values)

  it.effect.each<{ readonly message: Request; readonly answer: object }>([
    {
      message: { type: "gossip_sketch", kind: "sketch", part: 0, parts: 1, cells },
      answer: { type: "gossip_repair", messages: [0] }
    },
    {
      message: { type: "gossip", kind: "compare", confirmed: { up_to: 0, count: values.length - 1, sum: 1 } },
      answer: { type: "gossip_sketch", kind: "sketch" }
    }
  ])(
    "after learning 300,000 values, a node skips one $message.type and answers the next, repeatably",
    ({ answer, message }) =>
      Effect.gen(function* () {
        const state = updateGossip(yield* initialState(), { store })
        for (let round = 0; round < 2; round++) {
          const first = receive(state, message)
          assert.deepStrictEqual(sentBy(first), [])
          assert.deepInclude(sentBy(receive(first.after, message))[0], answer)
        }
      })
  )
})

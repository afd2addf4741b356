/** A node survives many random inputs. */
import { describe, it } from "@effect/vitest"
import { assertAnswersRequests, Session } from "./RandomLines.ts"

describe("Node", () => {
  describe("arbitrary lines", () => {
    it.effect.prop(
      "in 300 random inputs, no line ends the node, and every well-formed request is answered once, in order",
      Session.fields,
      (session) => assertAnswersRequests(session),
      { arbitrary: { runs: 300, seed: 1 } }
    )
  })
})

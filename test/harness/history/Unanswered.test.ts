/**
 * What nodes write instead of an answer.
 */
import { assert, describe, it } from "@effect/vitest"
import type { Tagged } from "../../../src/protocol/Message.ts"
import type { Transmission } from "../../../src/harness/history/History.ts"
import * as Unanswered from "../../../src/harness/history/Unanswered.ts"

const message = (
  id: number,
  src: string,
  dest: string,
  body: Tagged & Readonly<Record<string, unknown>>,
  by?: string
): Transmission => ({
  id,
  src,
  dest,
  type: body.type,
  text: JSON.stringify({ src, dest, body }),
  bytes: 0,
  sent: id,
  fate: { _tag: "Delivered", at: id },
  ...(by === undefined ? {} : { by })
})

const request = message(1, "c0", "n0", { type: "echo", msg_id: 7 })

/** What n0 did instead of answering, if it wrote this. */
const instead = (...later: ReadonlyArray<Transmission>) =>
  Unanswered.explainRequest({ transmissions: [request, ...later] }, request)

describe("instead of an answer", () => {
  it.each([
    { reply: {}, says: "wrote echo_ok without in_reply_to, which must be 7, the msg_id of the request" },
    {
      reply: { in_reply_to: "7" },
      says: 'wrote echo_ok with in_reply_to "7", which must be 7, the msg_id of the request'
    },
    { reply: { in_reply_to: 7 }, says: undefined }
  ])("a node wrote a reply with $reply", ({ reply, says }) => {
    assert.strictEqual(instead(message(2, "n0", "c0", { type: "echo_ok", ...reply })), says)
  })

  it("a node that writes with the name of its client is told which name it has to give itself", () => {
    const swapped = message(2, "c0", "n0", { type: "echo_ok" }, "n0")
    assert.strictEqual(instead(swapped), "wrote echo_ok with c0 as its src, which must be the name of the node")
  })

  it("what others wrote, and what the node wrote before or to others, is no answer", () => {
    const before = message(0, "n0", "c0", { type: "echo_ok" })
    const others = [message(2, "n0", "n1", { type: "tell" }), message(3, "n1", "c0", { type: "echo_ok" })]
    assert.isUndefined(Unanswered.explainRequest({ transmissions: [before, request, ...others] }, request))
  })
})

/**
 * Diagnoses of malformed replies.
 */
import { assert, describe, it } from "@effect/vitest"
import type { Tagged } from "../../../src/node/protocol/Message.ts"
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

/** The network knows no node called "me". */
const silences = [{ node: "n0", at: 2, dest: "c0", type: "echo_ok", src: "me" }]

/** The diagnosis if n0 wrote these messages after the request. */
const diagnose = (...later: ReadonlyArray<Transmission>) =>
  Unanswered.explainRequest({ transmissions: [request, ...later], silences }, request)

describe("the diagnosis of an unanswered request", () => {
  it.each([
    { reply: {}, expected: "wrote echo_ok without in_reply_to, which must be 7, the msg_id of the request" },
    {
      reply: { in_reply_to: "7" },
      expected: 'wrote echo_ok with in_reply_to "7", which must be 7, the msg_id of the request'
    },
    { reply: { in_reply_to: 7 }, expected: undefined }
  ])("the diagnosis of an unanswered request checks in_reply_to in a reply with $reply", ({ reply, expected }) => {
    assert.strictEqual(diagnose(message(2, "n0", "c0", { type: "echo_ok", ...reply })), expected)
  })

  it("a node that uses its client's name as src is diagnosed", () => {
    const swapped = message(2, "c0", "n0", { type: "echo_ok" }, "n0")
    assert.strictEqual(diagnose(swapped), "wrote echo_ok with c0 as its src, which must be the name of the node")
  })

  it("the diagnosis of an unanswered request ignores earlier messages, and those of other senders or receivers", () => {
    const before = message(0, "n0", "c0", { type: "echo_ok" })
    const others = [message(2, "n0", "n1", { type: "note" }), message(3, "n1", "c0", { type: "echo_ok" })]
    assert.isUndefined(Unanswered.explainRequest({ transmissions: [before, request, ...others] }, request))
  })
})

const rejected = (one: Transmission): Transmission => ({ ...one, fate: { _tag: "Dropped", at: 2, why: "nobody" } })
const reply = { type: "echo_ok", in_reply_to: 7 }

it.each([
  { wrote: "an accepted reply to another client", later: [message(2, "n1", "c1", reply, "n0")], isBlamed: false },
  { wrote: "an accepted reply to this client", later: [message(2, "n1", "c0", reply, "n0")], isBlamed: false },
  { wrote: "a forwarded request", later: [message(2, "c0", "n1", { type: "echo" }, "n0")], isBlamed: false },
  {
    wrote: "a reply to a client that has left",
    later: [rejected(message(3, "n1", "c1", reply, "n0"))],
    isBlamed: false
  },
  {
    wrote: "a message after the reply",
    later: [message(2, "n0", "c0", reply), message(3, "n2", "n1", reply, "n0")],
    isBlamed: false
  },
  { wrote: "a message to a peer", later: [message(2, "n2", "n1", { type: "note" }, "n0")], isBlamed: true },
  { wrote: "a reply that was rejected for it", later: [rejected(message(2, "me", "c0", reply, "n0"))], isBlamed: true }
])("a false src in $wrote is blamed for a failed request: $isBlamed", ({ isBlamed, later }) => {
  if (isBlamed) assert.include(diagnose(...later), "src")
  else assert.isUndefined(diagnose(...later))
})

/** The errors in Maelstrom's histories read like those of this tester. */
import { assert, it } from "@effect/vitest"
import { parse } from "../../../src/harness/readers/JepsenErrors.ts"
import { assertMentions } from "../../Mentions.ts"

const malformed = (reply: string, flaw: string) =>
  'indeterminate: Malformed RPC response. Maelstrom sent node n0 the following request:\n\n{:type "read", :msg_id 2}\n\n' +
  'And expected a response of the form:\n\n{:type (eq "read_ok"),\n :messages [Any]}\n\n' +
  `... but instead received\n\n${reply}\n\nThis is malformed because:\n\n${flaw}\n\nSee doc/protocol.md for more guidance.`

const thrown = (code: string, name: string, body: string) =>
  `indeterminate: throw+: {:type :rpc-error, :code ${code}, :name :${name}, :definite? true, :body {:type "error", ${body}}}`

it("a malformed reply shows the reply as JSON, and what is wrong with it", () => {
  const { cause, reason } = parse(
    malformed('{:type "read_ok",\n :messages 4711,\n :in_reply_to 2}', "{:messages (not (sequential? 4711))}")
  )
  assert.strictEqual(cause, "malformed-reply")
  assertMentions(reason, '{"type":"read_ok","messages":4711}', "(not (sequential? 4711))")
})

it("a long malformed reply is cut, and keeps the element that is wrong", () => {
  const right = "7 ".repeat(5000)
  const nils = "nil\n ".repeat(5000)
  const { reason } = parse(
    malformed(`{:value [${right}"a" ${right}]}`, `{:value [${nils}(not (integer? "a")) ${nils}]}`)
  )
  assertMentions(reason, '{"value":[', '(not (integer? "a"))')
  assert.isAtMost(reason.length, 200)
})

it.each([
  [thrown("11", "temporarily-unavailable", ':text "no leader"'), "temporarily-unavailable: no leader", 11],
  [thrown("22", "precondition-failed", ":code 22"), "precondition-failed", 22],
  [thrown("1000", "unknown", ':text "own"'), "unknown (code 1000): own", 1000],
  [thrown("nil", "unknown", ':text "no code"'), "unknown: no code", undefined],
  [thrown("13", "crash", ':text "Malformed RPC response"'), "crash: Malformed RPC response", 13]
])("%s shows its name and text", (error, reason, code) => {
  assert.deepStrictEqual(parse(error), { reason, cause: "error", code })
})

/** The evidence for a run in which a node answers a message with an error. */
import { assert, it } from "@effect/vitest"
import { Fault, type History } from "../../../../src/harness/history/History.ts"
import { gCounter } from "../../../../src/harness/workload/Counter.ts"
import { gSet } from "../../../../src/harness/workload/GSet.ts"
import { assertEachMentions, assertMentions } from "../../../Mentions.ts"
import { deliveredAt, evidenceOf, Script } from "./Script.ts"

const add = { type: "add", element: 7 }
const addOk = { type: "add_ok" }
const share = { type: "share", item: 7 }
const error = (code: number) => ({ type: "error", code, text: "no thanks" })

/** n0 adds 7, and shares it with n1. */
const adding = () => new Script().ask("n0", add, addOk, [10, 11]).send("n0", "n1", share, 15)

/** The evidence if in the end all nodes but one have 7. */
const missingAt = (lacking: string, script: Script, rest: Partial<History> = {}) => {
  for (const node of ["n0", "n1", "n2"]) {
    script.ask(node, { type: "read" }, { type: "read_ok", value: node === lacking ? [] : [7] }, [900, 905])
  }
  const report = script.report(gSet, rest)
  return evidenceOf(report, report.verdict.signature?.includes("lost") === true ? "lost" : "missing")
}

it.each([10, 11, 13, 1000])("a node that answered a value with error %i is not said to have received it", (code) => {
  const { highlighted, notes } = missingAt("n2", adding().call("n0", "n2", share, error(code), 20))
  assertEachMentions(notes, ["n2", "7", "share", "n0", "20 ms", `error ${code}`, "no thanks"])
  assert.notInclude(notes.join(), "msg_id")
  assertMentions(highlighted.join("\n"), "n0 → n2", "share", "n2 → n0", "error", "no thanks")
})

it("a node that refused a value and later accepted it is said to have received it then", () => {
  const script = adding().call("n0", "n2", share, error(11), 20).send("n1", "n2", share, 300)
  const { notes, steps } = missingAt("n2", script)
  assertEachMentions(notes, ["n2 received 7", "300 ms", "last read"])
  assertMentions(steps.join("\n"), "no thanks", "n1 → n2", "share")
})

it("a node that answered a value with error 13 and then crashed is shown with both", () => {
  const faults = [{ fault: Fault.Crash({ nodes: ["n2"] }), from: 400, to: 500 }]
  const { notes, steps } = missingAt("n2", adding().call("n0", "n2", share, error(13), 20), { faults })
  assertEachMentions(notes, ["n2", "error 13"])
  assertMentions(steps.join("\n"), "no thanks", "n2 crashed")
})

it("a message without a msg_id is shown with the error that its receiver sent after it, but no note pairs them", () => {
  const script = adding()
    .send("n0", "n2", share, 20)
    .send("n2", "n0", { ...error(10), in_reply_to: null }, 21)
  const { notes, steps } = missingAt("n2", script)
  assertEachMentions(notes, ["n2 received 7"])
  assertMentions(steps.join("\n"), "n0 → n2", "share", "n2 → n0", "no thanks")
})

it.each([
  { text: "unknown type 'share'", isShown: true },
  { text: "unknown type 'ping'", isShown: false },
  { text: "unknown type", isShown: false }
])("among two types without a msg_id, the error $text is shown only with a type that it names", ({ isShown, text }) => {
  const script = adding().send("n0", "n2", { type: "ping" }, 19).send("n0", "n2", share, 20)
  const { steps } = missingAt("n2", script.send("n2", "n0", { ...error(10), text }, 21))
  assert.strictEqual(steps.join().includes(text), isShown)
})

it("a node that acknowledged an addition and then sent an error is said to have acknowledged it", () => {
  const script = adding()
    .send("n0", "n2", share, 15)
    .send("n0", "c0", { ...error(13), in_reply_to: 1 }, 12)
  const { notes, steps } = missingAt("n0", script)
  assertEachMentions(notes, ["n0 acknowledged 7"])
  assertMentions(steps.join("\n"), "add_ok", "no thanks")
})

it("a retry with the same msg_id that gets no error counts as received", () => {
  const retry = { ...share, msg_id: 1 }
  const script = adding().call("n0", "n2", share, error(11), 20).send("n0", "n2", retry, 300)
  assertEachMentions(missingAt("n2", script).notes, ["n2 received 7", "300 ms"])
})

it("a node that reads two copies of a message and then refuses both has not received the value", () => {
  const copy = { ...share, msg_id: 1 }
  const refusal = { ...error(10), in_reply_to: 1 }
  const script = adding().send("n0", "n2", copy, 20).send("n0", "n2", copy, 20)
  script.send("n2", "n0", refusal, 21).send("n2", "n0", refusal, 21)
  assertEachMentions(missingAt("n2", script).notes, ["n2", "error 10"])
})

it("a copy of a value that arrives after the last read does not hide an earlier refusal", () => {
  const script = adding().call("n0", "n2", share, error(11), 20).send("n1", "n2", share, 300, deliveredAt(2000))
  assertEachMentions(missingAt("n2", script).notes, ["n2", "error 11"])
})

it("a node that answered its client with an error and spread the value is shown with that error", () => {
  const script = new Script().ask("n0", add, error(13), [10, 11]).send("n0", "n1", share, 10)
  const { notes } = missingAt("n0", script.send("n0", "n2", share, 10))
  assertEachMentions(notes, ["n0", "7", "add", "error 13", "no thanks"])
})

it("a message that the evidence of a counter lists is shown with the error that it got", () => {
  const script = new Script().ask("n0", { type: "add", delta: 1 }, addOk, [10, 11])
  script.call("n1", "n0", { type: "fetch" }, error(22), 500)
  script.ask("n0", { type: "read" }, { type: "read_ok", value: 1 }, [900, 901])
  // The evidence of an exit lists the last messages of its node before it. The error comes after the exit.
  const exit = { node: "n1", at: 500, text: "exited with code 1", cause: "exit", hasRun: true } as const
  const { steps } = evidenceOf(script.report(gCounter, { failures: [exit] }), "node-failed")
  assertEachMentions(steps, ["n1 → n0", "fetch"], ["n0 → n1", "22", "no thanks"])
})

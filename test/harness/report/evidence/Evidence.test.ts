/**
 * The evidence for typical bugs, on handwritten histories.
 */
import { assert, describe, it } from "@effect/vitest"
import { ClockError, type Fate, Fault } from "../../../../src/harness/history/History.ts"
import { gSet } from "../../../../src/harness/workload/GSet.ts"
import { kafka } from "../../../../src/harness/workload/Kafka.ts"
import { linKv } from "../../../../src/harness/workload/LinKv.ts"
import { uniqueIds } from "../../../../src/harness/workload/UniqueIds.ts"
import type { Value } from "../../../../src/node/protocol/Value.ts"
import { assertEachMentions, assertMentions } from "../../../Mentions.ts"
import { deliveredAt, evidenceOf, lost, Script } from "./Script.ts"

const addOk = { type: "add_ok" }
const read = { type: "read" }
const readOk = (value: Value) => ({ type: "read_ok", value })

/** Adds the final reads of n0, n1 and n2. */
const endingWith = (script: Script, ...values: ReadonlyArray<Value>) =>
  values.reduce(
    (all: Script, value, node) => all.ask(`n${node}`, read, readOk(value), [900 + 10 * node, 905 + 10 * node]),
    script
  )

describe("the evidence for a set", () => {
  const adding = () => new Script().ask("n0", { type: "add", element: 7 }, addOk, [10, 11])

  it("the evidence traces a lost value, in any field, to the message that was dropped and never resent", () => {
    const script = adding()
      .send("n0", "n1", { type: "share", batch: { items: [7] } }, 20)
      .send("n0", "n2", { type: "share", batch: { items: [7] } }, 20, lost(20))
    const { highlighted, notes } = evidenceOf(endingWith(script, [7], [7], []).report(gSet), "lost")
    assertEachMentions(notes, ["n2", "7", "share", "n0", "20 ms", "loss", "never sent again"])
    assertEachMentions(highlighted, ["n0 → n2", "[7]", "dropped"], ["n2", "read_ok", "without 7"])
  })

  it("a sequence number that equals the value does not count as its delivery", () => {
    const script = adding()
      .send("n0", "n2", { type: "ping", seq: 6 }, 5)
      .send("n0", "n2", { type: "ping", seq: 7 }, 30)
      .send("n0", "n1", { type: "share", items: [7] }, 20)
    const { notes, steps } = evidenceOf(endingWith(script, [7], [7], []).report(gSet), "lost")
    assertEachMentions(notes, ["no message to n2", "7"])
    assert.notInclude(steps.join(), "ping")
  })

  it("the evidence shows the message of a node that sent a value only to itself", () => {
    const share = { type: "share", items: [7] }
    const atOrigin = evidenceOf(endingWith(adding().send("n0", "n0", share, 20), [7], [], []).report(gSet), "lost")
    assertEachMentions(atOrigin.notes, ["n0", "7", "only to itself"])
    assertMentions(atOrigin.highlighted[0], "n0 → n0", "[7]")
    // Here n0 sends the value to itself too, but not only to itself.
    const relayed = adding().send("n0", "n0", share, 20).send("n0", "n1", share, 20).send("n1", "n1", share, 30)
    const { notes } = evidenceOf(endingWith(relayed, [7], [7], []).report(gSet), "lost")
    assertEachMentions(notes, ["n1", "7", "only to itself"], ["no message to n2", "7"])
  })

  it("a node's message to itself without the value is no evidence for the loss of that value", () => {
    const script = adding().send("n0", "n0", { type: "tick" }, 20)
    const { notes } = evidenceOf(endingWith(script, [7], [], []).report(gSet), "lost")
    assertEachMentions(notes, ["no message between nodes", "7"])
  })

  it("a dropped message that an addition caused is shown, although the value is not recognized in it", () => {
    const script = adding().send("n0", "n0", { type: "keep", item: 7 }, 10)
    for (let copy = 0; copy < 30; copy++) script.send("n0", "n1", { type: "share", item: "7" }, 10)
    script.send("n0", "n2", { type: "share", item: "7" }, 10, lost(10))
    const { highlighted, notes } = evidenceOf(endingWith(script, [7], [], []).report(gSet), "lost")
    assertEachMentions(notes, ["7", "not recognized", "#1"])
    assertMentions(highlighted.join(), "n0 → n2", "dropped")
    assert.isBelow(highlighted.length, 8)
  })

  it("the dropped message of an unrecognized value is highlighted, also if another node has learned the value", () => {
    const script = adding().send("n0", "n1", { type: "share" }, 10).send("n0", "n2", { type: "share" }, 10, lost(10))
    const { highlighted } = evidenceOf(endingWith(script, [7], [7], []).report(gSet), "lost")
    assertMentions(highlighted.join(), "n0 → n2", "dropped")
  })

  it.each(["n0", "n1"])("the evidence shows a message that n0 has sent to %s under the name n1", (dest) => {
    const script = endingWith(adding().send("n1", dest, { type: "share", item: 7 }, 10), [7], [], [])
    const transmissions = script
      .history()
      .transmissions.map((one) => (one.type === "share" ? { ...one, by: "n0" } : one))
    const { highlighted, notes } = evidenceOf(script.report(gSet, { transmissions }), "lost")
    assertEachMentions(notes, ["7", "not recognized"])
    assertMentions(highlighted[0], `n1 → ${dest}`, "written by n0")
  })

  it("a heartbeat long after an addition does not hide that the node sent the value only to itself", () => {
    const script = adding().send("n0", "n0", { type: "share", item: 7 }, 10).send("n0", "n1", { type: "ping" }, 500)
    assertEachMentions(evidenceOf(endingWith(script, [7], [], []).report(gSet), "lost").notes, ["only to itself"])
  })

  it("the evidence does not claim that a value was never sent if values cannot be seen in the messages", () => {
    const script = adding().send("n0", "n1", { type: "share", bitmap: "gA==" }, 20)
    assertEachMentions(evidenceOf(endingWith(script, [7], [7], []).report(gSet), "lost").notes, ["do not show", "7"])
  })

  it("a value that was acknowledged before it was stored is shown with the kill that followed", () => {
    const faults = [{ fault: Fault.Amnesia({ nodes: ["n0"], disks: true }), from: 16, to: 300 }]
    const { notes, steps } = evidenceOf(endingWith(adding(), [], [], []).report(gSet, { faults }), "lost")
    assertMentions(notes[0], "n0", "acknowledged 7", "11 ms", "killed", "5 ms")
    assertMentions(steps.join("\n"), "add_ok", "n0 was killed", "n0 restarted", "without 7")
  })

  it.each([
    { what: "a read missed it before", script: adding().ask("n0", read, readOk([]), [12, 13]) },
    { what: "a read showed it afterwards", script: adding().ask("n0", read, readOk([7]), [400, 401]) },
    {
      what: "a message brought it back",
      script: adding()
        .send("n0", "n1", { type: "share", item: 7 }, 12)
        .send("n1", "n0", { type: "share", item: 7 }, 400)
    }
  ])("a crash is not named as the cause of a lost value if $what", ({ script }) => {
    const faults = [{ fault: Fault.Crash({ nodes: ["n0"] }), from: 16, to: 300 }]
    const { notes } = evidenceOf(endingWith(script, [], [], []).report(gSet, { faults }), "lost")
    assertMentions(notes[0], "n0", "7", "last read")
    assert.notInclude(notes.join(), "crashed")
  })

  it("a dropped message is not named as the cause if a read shows that the value came in another way", () => {
    const script = adding()
      .send("n0", "n1", { type: "share", item: 7 }, 20, lost(20))
      .send("n0", "n1", { type: "repair", bitmap: "gA==" }, 100)
      .ask("n1", read, readOk([7]), [200, 201])
    assert.notInclude(evidenceOf(endingWith(script, [7], [], []).report(gSet), "lost").notes.join(), "dropped")
  })

  it.each([
    { latest: [1, 7], isCause: true },
    { latest: [1, 2], isCause: false }
  ])("a stale read of a set whose latest value is $latest hides 7: $isCause", ({ isCause, latest }) => {
    const script = adding()
      .call("n0", "seq-kv", { type: "write", key: "set", value: latest }, { type: "write_ok" }, 10)
      .call("n2", "seq-kv", { type: "read", key: "set" }, readOk([1]), 921)
    const { notes } = evidenceOf(endingWith(script, [7], [7], []).report(gSet), "lost")
    assert.strictEqual(notes.join().includes("stale"), isCause)
  })

  it("a value that is listed twice is shown with both messages that brought it", () => {
    const script = adding()
      .send("n0", "n1", { type: "share", item: 7 }, 20)
      .send("n0", "n2", { type: "share", item: 7 }, 20)
      .send("n2", "n1", { type: "share", item: 7 }, 40)
    const { notes } = evidenceOf(endingWith(script, [7], [7, 7], [7]).report(gSet), "duplicated")
    assertEachMentions(notes, ["n1", "7 twice", "n0", "20 ms", "n2", "40 ms"])
  })
})

describe("the evidence for other workloads", () => {
  const write = (value: number) => ({ type: "write", key: 0, value })
  const writeOk = { type: "write_ok" }

  it("a dropped or repeated message is listed without a request's number, and is not named as the cause", () => {
    const script = new Script()
      .ask("n0", write(1), writeOk, [10, 15])
      .ask("n0", write(2), writeOk, [40, 45])
      .send("n0", "n1", { type: "replicate", value: 2 }, 41, lost(41))
      .send("n0", "n2", { type: "replicate", value: 2 }, 41)
      .send("n0", "n2", { type: "replicate", value: 2 }, 41, deliveredAt(50))
      .ask("n1", { type: "read", key: 0 }, readOk(1), [70, 71])
    const { notes, steps } = evidenceOf(script.report(linKv), "nonlinearizable")
    assert.isEmpty(notes)
    assert.match(steps.find((step) => step.includes("dropped")) ?? "", /^ n0 → n1 replicate/)
  })

  it.each([
    { stale: 1, isCause: true },
    { stale: 0, isCause: false }
  ])("a register shows 1 after seq-kv has answered $stale, which is the cause: $isCause", ({ isCause, stale }) => {
    const script = new Script()
      .ask("n0", write(1), writeOk, [10, 15])
      .ask("n0", write(2), writeOk, [40, 45])
      .call("n0", "seq-kv", write(2), writeOk, 41)
      .ask("n1", { type: "read", key: 0 }, readOk(1), [70, 75])
      .call("n1", "seq-kv", { type: "read", key: 0 }, readOk(stale), 72)
    const { notes, steps } = evidenceOf(script.report(linKv), "nonlinearizable")
    assertEachMentions(notes, ...(isCause ? [["seq-kv", "stale", "1", "n0", "2"]] : []))
    assertMentions(steps.join("\n"), "seq-kv → n1", "stale", "2")
  })

  const sending = (script: Script, node: string, msg: number, at: number) =>
    script
      .ask(node, { type: "send", key: "k", msg }, { type: "send_ok", offset: 0 }, [at, at + 30])
      .call(node, "lin-kv", { type: "read", key: "k" }, readOk([]), at + 1)
      .call(node, "lin-kv", { type: "write", key: "k", value: [msg] }, writeOk, at + 20)
  const racing = () => sending(sending(new Script(), "n0", 1, 10), "n1", 2, 15)

  it("one offset for two messages is traced to a write that overwrote another", () => {
    const { notes } = evidenceOf(racing().report(kafka()), "inconsistent-offsets")
    assertEachMentions(notes, ["#2", "n1", '"k" in lin-kv', "compare-and-set", "n0", "#1"])
  })

  it("an overwritten write is not named as the cause if it may belong to another request", () => {
    const script = racing().ask("n1", { type: "send", key: "j", msg: 1 }, { type: "send_ok", offset: 0 }, [14, 50])
    assert.isEmpty(evidenceOf(script.report(kafka()), "inconsistent-offsets").notes)
  })

  const sameIds = () =>
    [100, 500].reduce(
      (script, at) => script.ask("n0", { type: "generate" }, { type: "generate_ok", id: "a" }, [at, at + 1]),
      new Script()
    )

  it.each([
    { offset: 400, isCause: true },
    { offset: 300, isCause: false }
  ])("a clock that goes back by $offset ms between two equal ids is their cause: $isCause", ({ isCause, offset }) => {
    const faults = [{ fault: Fault.Clock({ errors: [["n0", ClockError.Offset({ offset })]] }), from: 0, to: 200 }]
    const { notes, steps } = evidenceOf(sameIds().report(uniqueIds, { faults }), "duplicate-id")
    assertEachMentions(notes, ...(isCause ? [["n0", "went back", "same millisecond", "#1", "#2"]] : []))
    assertMentions(steps.join("\n"), "wrong clock", "#1", "clock set right", "#2")
  })

  it("a duplicate id is shown with the restart in between, but no note blames it", () => {
    const faults = ["n1", "n0"].map((node) => ({ fault: Fault.Crash({ nodes: [node] }), from: 200, to: 300 }))
    const { notes, steps } = evidenceOf(sameIds().report(uniqueIds, { faults }), "duplicate-id")
    assert.isEmpty(notes)
    assertMentions(steps.join("\n"), "#1", "n0 crashed", "#2")
    assert.notInclude(steps.join(), "n1 crashed")
  })
})

describe("the evidence for requests that did not succeed", () => {
  const generate = { type: "generate" }
  const succeeding = () => new Script().ask("n0", generate, { type: "generate_ok", id: 1 }, [1, 2])

  it("the evidence shows an error reply's code and text, and says so if a node sent nothing", () => {
    const report = succeeding()
      .ask("n0", generate, { type: "error", code: 11, text: "lock is busy" }, [20, 21])
      .ask("n0", generate, undefined, [40, 540])
      .report(uniqueIds, {}, 1)
    assertMentions(evidenceOf(report, "unavailable: error").steps.at(-1), "n0", "11", "lock is busy")
    assertEachMentions(evidenceOf(report, "unavailable: timeout").notes, ["n0", "#1", "40 ms", "nothing"])
  })

  const ignoring = () => succeeding().ask("n0", generate, undefined, [40, 540])
  const later = { type: "generate_ok", id: 2 }
  const cas = { type: "cas" }
  const refusal = { type: "error", code: 22 }

  it.each([
    { what: "answered another client", script: ignoring().ask("n0", generate, later, [50, 60]), isSilent: true },
    { what: "answered a peer", script: ignoring().call("n1", "n0", cas, refusal, 50), isSilent: true },
    { what: "called a service before", script: ignoring().call("n0", "lin-kv", cas, refusal, 30), isSilent: true },
    { what: "called a service too late", script: ignoring().call("n0", "lin-kv", cas, refusal, 600), isSilent: false },
    {
      what: "called a service for a concurrent request",
      script: ignoring().ask("n0", generate, later, [50, 60]).call("n0", "lin-kv", cas, refusal, 51),
      isSilent: false
    },
    {
      what: "answered another client twice",
      script: ignoring().ask("n0", generate, later, [50, 60]).send("n0", "c2", later, 61),
      isSilent: false
    }
  ])("a node left a request unanswered and $what: it is named; it sent nothing: $isSilent", ({ isSilent, script }) => {
    const { notes } = evidenceOf(script.report(uniqueIds, {}, 1), "unavailable: timeout")
    assertEachMentions(notes, ["n0", "#1", "40 ms"])
    assert.strictEqual(notes.join().includes("sent nothing"), isSilent)
  })

  it("a timeout is shown with a call that was dropped, but no note blames that call", () => {
    const script = succeeding()
      .ask("n1", generate, undefined, [40, 540])
      .send("n1", "n0", { type: "pass", msg_id: 1 }, 41, lost(41))
    const { notes, steps } = evidenceOf(script.report(uniqueIds, {}, 1), "unavailable")
    assertEachMentions(notes, ["n1", "#1", "never answered"])
    assertMentions(steps.join("\n"), "n1 → n0 pass", "loss")
  })

  it.each<{ fate: Fate; facts: Array<string> }>([
    { fate: { _tag: "Dropped", at: 40, why: "crash" }, facts: ["#1", "n0 was down"] },
    { fate: { _tag: "Delivered", at: 40, read: 700 }, facts: ["n0", "#1", "700 ms", "after the timeout"] }
  ])("a timeout is explained by a request that its node did not read in time: $facts", ({ facts, fate }) => {
    const script = ignoring()
    const transmissions = script.history().transmissions.map((one) => (one.sent === 40 ? { ...one, fate } : one))
    assertEachMentions(evidenceOf(script.report(uniqueIds, { transmissions }, 1), "unavailable").notes, facts)
  })

  it("a request type that never succeeded is shown with what the node sent instead, ids included", () => {
    const script = new Script()
      .ask("n0", generate, undefined, [5, 505])
      .send("n0", "c0", { type: "hello", in_reply_to: 8 }, 6)
    assertEachMentions(
      evidenceOf(script.report(uniqueIds), "never-succeeded").steps,
      ["c0 → n0 generate", '"msg_id": 1'],
      ["n0 → c0 hello", '"in_reply_to": 8']
    )
  })

  it("a node that answers no request is shown with its first one, though other nodes answer", () => {
    const report = succeeding()
      .ask("n1", generate, undefined, [20, 520])
      .ask("n1", generate, undefined, [30, 530])
      .report(uniqueIds)
    assertEachMentions(evidenceOf(report, "unresponsive-node").requests, ["n1", "20"])
  })

  it("the evidence shows the misaddressed message after which a node's output was ignored", () => {
    const script = succeeding().send("n0", "n7", { type: "share" }, 20, { _tag: "Dropped", at: 20, why: "nobody" })
    const silences = [{ node: "n0", at: 20, dest: "n7", type: "share" }]
    assertMentions(
      evidenceOf(script.report(uniqueIds, { silences }), "misaddressed").steps.at(-1),
      "n0 → n7 share",
      "dropped"
    )
  })

  it("the last messages of a failed node are shown", () => {
    const failures = [{ node: "n0", at: 30, text: "exited with code 1", hasRun: true }]
    const script = succeeding().send("n1", "n0", { type: "poison" }, 29).send("n1", "n0", { type: "later" }, 31)
    assertMentions(evidenceOf(script.report(uniqueIds, { failures }), "node-failed").steps.at(-1), "n1 → n0 poison")
  })
})

it("the evidence follows a message whose unset fields are null, as serde prints them", () => {
  const push = { type: "push", key: null, msg_id: null, in_reply_to: null }
  const report = new Script()
    .ask("n0", { type: "generate" }, { type: "generate_ok", id: 1 }, [10, 11])
    .send("n0", "n1", push, 10)
    .ask("n1", { type: "generate" }, { type: "generate_ok", id: 1 }, [50, 51])
    .report(uniqueIds)
  assertMentions(evidenceOf(report, "duplicate-id").steps.join(), "n0 → n1 push")
})

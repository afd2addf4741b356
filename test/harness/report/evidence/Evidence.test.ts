/**
 * The evidence for typical bugs, on handwritten histories.
 */
import { assert, describe, it } from "@effect/vitest"
import { ClockError, Fault } from "../../../../src/harness/history/History.ts"
import { byValue } from "../../../../src/harness/history/Numbers.ts"
import { gCounter } from "../../../../src/harness/workload/Counter.ts"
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

  it("a value that is listed twice is shown with both messages that brought it", () => {
    const script = adding()
      .send("n0", "n1", { type: "share", item: 7 }, 20)
      .send("n0", "n2", { type: "share", item: 7 }, 20)
      .send("n2", "n1", { type: "share", item: 7 }, 40)
    const { notes } = evidenceOf(endingWith(script, [7], [7, 7], [7]).report(gSet), "duplicated")
    assertEachMentions(notes, ["n1", "7 twice", "n0", "20 ms", "n2", "40 ms"])
  })
})

describe("the evidence for a counter", () => {
  const cas = (from: number, to: number) => ({ type: "cas", key: "sum", from, to })
  const casOk = { type: "cas_ok" }
  const get = { type: "read", key: "sum" }
  const adding = (store: string) =>
    new Script().ask("n0", { type: "add", delta: 2 }, addOk, [10, 19]).call("n0", store, cas(0, 2), casOk, 11)

  it("a stale sum is shown with what seq-kv answered, and the write that it lacks", () => {
    const script = adding("seq-kv")
      .ask("n1", { type: "add", delta: 3 }, addOk, [50, 59])
      .call("n1", "seq-kv", cas(2, 5), casOk, 51)
      .call("n2", "seq-kv", get, readOk(2), 921)
    const { highlighted, notes } = evidenceOf(endingWith(script, 5, 5, 2).report(gCounter), "wrong-sum")
    assertEachMentions(notes, ["seq-kv", "probably", "#1", "stale", "2", "n1", '"sum"', "5"])
    assertEachMentions(highlighted, ["n1 → seq-kv", '"to": 5'], ["#1 seq-kv → n2", '"value": 2', "stale"])
  })

  it("a wrong stored sum is traced to the first addition that changed it by another amount", () => {
    const script = adding("lin-kv")
      .ask("n1", { type: "add", delta: 3 }, addOk, [5, 59])
      .call("n1", "lin-kv", get, readOk(0), 6)
      .call("n1", "lin-kv", cas(0, 3), { type: "error", code: 22 }, 20)
      .call("n1", "lin-kv", get, readOk(2), 30)
      .call("n1", "lin-kv", cas(2, 3), casOk, 40)
    const { highlighted, notes, requests } = evidenceOf(endingWith(script, 3, 3, 3).report(gCounter), "wrong-sum")
    assertMentions(requests[1], "#2", "n1", '"delta": 3')
    assertMentions(notes[0], "#2", "3", "probably", "lin-kv", "from 2 to 3")
    assertMentions(highlighted.at(-1), "#2 n1 → lin-kv", '"from": 2, "to": 3', "5", "if", "#2")
  })

  const sharing = (...fates: ReadonlyArray<ReturnType<typeof lost>>) =>
    fates.reduce(
      (script, fate) => script.send("n0", "n1", { type: "delta", delta: 2 }, 12, fate),
      new Script().ask("n0", { type: "add", delta: 2 }, addOk, [10, 11])
    )

  it("a sum that is too high is shown with the message that came twice", () => {
    const report = endingWith(sharing(deliveredAt(20), deliveredAt(35)), 2, 4, 2).report(gCounter)
    assertMentions(
      evidenceOf(report, "wrong-sum").notes[0],
      "delta",
      "n0",
      "n1",
      "probably",
      "#2",
      "twice",
      "20 ms",
      "35 ms",
      "network"
    )
  })

  it("a sum that is too low is shown with the message that was dropped", () => {
    const report = endingWith(sharing(lost(12)), 2, 0, 2).report(gCounter)
    assertMentions(evidenceOf(report, "wrong-sum").notes[0], "delta", "n0", "n1", "probably", "#2", "dropped")
  })
})

describe("the evidence for other workloads", () => {
  const write = (value: number) => ({ type: "write", key: 0, value })
  const writeOk = { type: "write_ok" }

  it("a register's wrong value is traced to a refused request whose message came twice", () => {
    const cas = { type: "cas", key: 0, from: 1, to: 2 }
    const pass = { type: "pass", request: cas, msg_id: 9 }
    const script = new Script()
      .ask("n1", cas, { type: "error", code: 22, text: "differs" }, [10, 25])
      .send("n1", "n0", pass, 11, deliveredAt(20))
      .send("n1", "n0", pass, 11, deliveredAt(60))
      .ask("n0", write(1), writeOk, [40, 41])
      .ask("n0", { type: "read", key: 0 }, readOk(2), [70, 71])
    const { highlighted, notes } = evidenceOf(script.report(linKv), "nonlinearizable")
    assertMentions(notes[0], "pass", "n1", "n0", "twice", "20 ms", "60 ms")
    assertEachMentions(highlighted, ["n1 → n0 pass"], ["n1 → n0 pass", "again"])
  })

  it("a stale read is shown to have been answered by its node alone", () => {
    const script = new Script()
      .ask("n0", write(1), writeOk, [10, 15])
      .send("n0", "n1", { type: "replicate", value: 1 }, 11)
      .ask("n0", write(2), writeOk, [40, 45])
      .send("n0", "n1", { type: "replicate", value: 2 }, 41, lost(41))
      .ask("n1", { type: "read", key: 0 }, readOk(1), [70, 71])
    assertEachMentions(
      evidenceOf(script.report(linKv), "nonlinearizable").notes,
      ["replicate", "n0", "n1", "#1", "dropped"],
      ["n1 answered #2 without a message"]
    )
  })

  it("a node is not said to have answered alone if its message may belong to either of two requests", () => {
    const script = new Script()
      .ask("n0", write(1), writeOk, [10, 15])
      .ask("n0", write(2), writeOk, [40, 45])
      .ask("n1", { type: "read", key: 0 }, readOk(2), [69, 80])
      .ask("n1", { type: "read", key: 0 }, readOk(1), [70, 75])
      .call("n1", "seq-kv", { type: "read", key: 0 }, readOk(1), 72)
    assert.notInclude(evidenceOf(script.report(linKv), "nonlinearizable").notes.join(), "n1 answered")
  })

  it("one offset for two messages is traced to a write that overwrote another", () => {
    const sending = (script: Script, node: string, msg: number, at: number) =>
      script
        .ask(node, { type: "send", key: "k", msg }, { type: "send_ok", offset: 0 }, [at, at + 30])
        .call(node, "lin-kv", { type: "read", key: "k" }, readOk([]), at + 1)
        .call(node, "lin-kv", { type: "write", key: "k", value: [msg] }, writeOk, at + 20)
    const report = sending(sending(new Script(), "n0", 1, 10), "n1", 2, 15).report(kafka())
    assertEachMentions(evidenceOf(report, "inconsistent-offsets").notes, [
      "n1",
      '"k" in lin-kv',
      "probably",
      "#2",
      "compare-and-set",
      "n0"
    ])
  })

  it("an unseen message is traced to an older write that arrived after its own", () => {
    const notesOf = (sentAt: number) => {
      const script = new Script()
        .send("n0", "lin-kv", { type: "write", key: "k", value: [], msg_id: 9 }, sentAt, deliveredAt(50))
        .send("lin-kv", "n0", { ...writeOk, in_reply_to: 9 }, 50)
        .ask("n0", { type: "send", key: "k", msg: 1 }, { type: "send_ok", offset: 0 }, [20, 30])
        .call("n0", "lin-kv", { type: "write", key: "k", value: [1] }, writeOk, 21)
        .ask("n0", { type: "poll", offsets: { k: 0 } }, { type: "poll_ok", msgs: {} }, [900, 901])
      return evidenceOf(script.report(kafka()), "unseen").notes
    }
    assertEachMentions(notesOf(10), ['"k" in lin-kv', "out of order", "10 ms", "probably", "21 ms"])
    assert.isEmpty(notesOf(40))
  })

  const sameIds = () =>
    [100, 500].reduce(
      (script, at) => script.ask("n0", { type: "generate" }, { type: "generate_ok", id: "a" }, [at, at + 1]),
      new Script()
    )

  it("a duplicate id is shown with the clock that went back", () => {
    const faults = [{ fault: Fault.Clock({ errors: [["n0", ClockError.Offset({ offset: 400 })]] }), from: 0, to: 200 }]
    const { notes } = evidenceOf(sameIds().report(uniqueIds, { faults }), "duplicate-id")
    assertEachMentions(notes, ["n0", "went back", "400 ms ahead", "#1", "#2"], ["same millisecond"])
  })

  it("a duplicate id is shown with the restart in between, and not with that of another node", () => {
    const faults = ["n1", "n0"].map((node, index) => ({
      fault: Fault.Crash({ nodes: [node] }),
      from: 200 + index,
      to: 300
    }))
    assertEachMentions(evidenceOf(sameIds().report(uniqueIds, { faults }), "duplicate-id").notes, [
      "n0 crashed",
      "201 ms",
      "#1"
    ])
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
  const [cas, refusal] = [{ type: "cas" }, { type: "error", code: 22 }]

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

  it("a timeout is shown with the call that was dropped", () => {
    const script = succeeding()
      .ask("n1", generate, undefined, [40, 540])
      .send("n1", "n0", { type: "pass", msg_id: 1 }, 41, lost(41))
    assertEachMentions(evidenceOf(script.report(uniqueIds, {}, 1), "unavailable").notes, [
      "pass",
      "n1",
      "n0",
      "#1",
      "loss"
    ])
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
  const push = { type: "push", delta: 2, key: null, msg_id: null, in_reply_to: null }
  const report = new Script()
    .ask("n0", { type: "add", delta: 2 }, { type: "add_ok" }, [10, 11])
    .send("n0", "n1", push, 10)
    .send("n0", "n1", push, 10, deliveredAt(20))
    .ask("n1", { type: "read" }, { type: "read_ok", value: 4 }, [900, 901])
    .report(gCounter)
  assertMentions(evidenceOf(report, "wrong-sum").notes.join(), "push", "twice")
})

it.each([
  { id: "1152921504606846976", literal: "1152921504606846976", isNoted: true },
  { id: "-9007199254740992", literal: "-9007199254740992", isNoted: true },
  { id: "1.152921504606847e+18", literal: "1.152921504606847e+18", isNoted: true },
  { id: byValue("1152921504606846976"), literal: undefined, isNoted: true },
  { id: "1152921504606846976", literal: '"1152921504606846976"', isNoted: false },
  { id: "4611686018427388000", literal: "4611686018427388000", isNoted: true },
  { id: "4611686018427387904.0", literal: "4611686018427387904.0", isNoted: true },
  { id: "4.6116860184273879e+18", literal: "4.6116860184273879e+18", isNoted: true },
  { id: byValue("4.6116860184273879e+18"), literal: undefined, isNoted: true },
  { id: "4.6116860184273878e+18", literal: "4.6116860184273878e+18", isNoted: false },
  { id: 1e21, literal: "1e+21", isNoted: true },
  { id: "4611686018427387905", literal: "4611686018427387905", isNoted: false },
  { id: "4611686018427387900", literal: "4611686018427387900", isNoted: false },
  { id: "-9007199254740993", literal: "-9007199254740993", isNoted: false },
  { id: byValue("4611686018427387905"), literal: undefined, isNoted: false },
  { id: byValue("1e999"), literal: undefined, isNoted: false },
  { id: 9007199254740991, literal: "9007199254740991", isNoted: false }
])("a duplicated id that was sent as $literal gets a note on rounding: $isNoted", ({ id, isNoted, literal }) => {
  const [request, reply] = [{ type: "generate" }, { type: "generate_ok", id }]
  const script = new Script().ask("n0", request, reply, [10, 11]).ask("n0", request, reply, [20, 21])
  // A history that `judge` has read has no messages.
  const transmissions =
    literal === undefined
      ? []
      : script.history().transmissions.map((one) => ({ ...one, text: one.text.replace(JSON.stringify(id), literal) }))
  const { notes } = evidenceOf(script.report(uniqueIds, { transmissions }), "duplicate-id")
  assert.strictEqual(notes.join().includes("2^53"), isNoted)
})

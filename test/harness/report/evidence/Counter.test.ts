/** The evidence for a counter's wrong sum blames only what the run proves. */
import { assert, it } from "@effect/vitest"
import { Fault, type FaultPeriod, type History } from "../../../../src/harness/history/History.ts"
import { gCounter, pnCounter } from "../../../../src/harness/workload/Counter.ts"
import { assertEachMentions, assertMentions } from "../../../Mentions.ts"
import { deliveredAt, evidenceOf, lost, Script } from "./Script.ts"

const add = (delta: number) => ({ type: "add", delta })
const addOk = { type: "add_ok" }
const readOk = (value: number) => ({ type: "read_ok", value })
const share = { type: "share" }
const wipe = (node: string, from: number, disks = false): FaultPeriod => ({
  fault: Fault.Amnesia({ nodes: [node], disks }),
  from,
  to: from + 10
})

/** n0 acknowledges an addition of 5. */
const adding = () => new Script().ask("n0", add(5), addOk, [10, 11])

/** The evidence if the last read of n1 shows `value`. */
const evidenceFor = (script: Script, value: number, rest: Partial<History> = {}) =>
  evidenceOf(script.ask("n1", { type: "read" }, readOk(value), [900, 905]).report(gCounter, rest), "wrong-sum")

it("an addition is cited if every later message of its node was dropped", () => {
  const { notes, requests, steps } = evidenceFor(adding().send("n0", "n1", share, 12, lost(12)), 0)
  assertMentions(requests[1], "#2", "n0", '"delta": 5')
  assertEachMentions(notes, ["#2", "#1", "n0"])
  assertMentions(steps.join("\n"), "n0 → n1", "dropped")
})

it("an addition is cited with the amnesia that erased it, also if it had reached another node with amnesia", () => {
  const script = adding().send("n0", "n2", share, 12).send("n0", "n1", share, 300).send("n2", "n1", share, 300)
  const { notes } = evidenceFor(script, 0, { faults: [wipe("n0", 100), wipe("n2", 200)] })
  assertEachMentions(notes, ["#2", "n0 crashed", "89 ms"])
})

it("amnesia is not named as the cause if the node never reaches the read anyway", () => {
  const { notes } = evidenceFor(adding(), 0, { faults: [wipe("n0", 100)] })
  assert.lengthOf(notes, 1)
  assert.notInclude(notes.join(), "crashed")
})

it("the lost additions are counted and summed, whatever their signs", () => {
  const script = adding().ask("n2", add(-7), addOk, [20, 21]).ask("n1", add(1), addOk, [30, 31])
  const report = script.ask("n1", { type: "read" }, readOk(1), [900, 905]).report(pnCounter)
  assertMentions(evidenceOf(report, "wrong-sum").notes[1], "1 other addition", "-2")
})

const dropped = () => adding().send("n0", "n1", share, 12, lost(12))

it.each<{ what: string; script: Script; value?: number; rest?: Partial<History> }>([
  { what: "a later message of any type got through", script: dropped().send("n0", "n1", { type: "ping" }, 500) },
  {
    what: "a third node can have relayed it",
    script: dropped().send("n0", "n2", share, 20).send("n2", "n1", share, 20)
  },
  {
    what: "it can have gone through a service",
    script: adding().send("n0", "lin-kv", share, 10).send("lin-kv", "n1", share, 902)
  },
  {
    what: "its node lost its state after it had spread",
    script: adding().send("n0", "n1", share, 100, deliveredAt(150)),
    rest: { faults: [wipe("n0", 100)] }
  },
  {
    what: "its node was killed, and may have kept a file",
    script: adding().send("n0", "n1", share, 300),
    rest: { faults: [wipe("n0", 100, true)] }
  },
  {
    what: "a message arrived twice",
    script: adding().send("n0", "n1", share, 10).send("n0", "n1", share, 10, deliveredAt(20)),
    value: 10
  },
  { what: "the sum shows that the nodes share state without messages", script: adding(), value: 3 },
  {
    what: "the nodes never talk, and the sum is not that of the read's own node",
    script: adding().ask("n1", add(8), addOk, [20, 21]),
    value: 5
  },
  { what: "the history has no messages", script: adding(), rest: { transmissions: [] } }
])("no addition is blamed if $what", ({ rest, script, value = 0 }) => {
  const { notes, requests } = evidenceFor(script, value, rest)
  assert.lengthOf(requests, script.history().operations.length)
  assert.isEmpty(notes)
})

/** n1 acknowledges this many additions, of 1, 2, 3 and so on. */
const addingAtReader = (count: number) => {
  const script = new Script()
  for (let delta = 1; delta <= count; delta++) script.ask("n1", add(delta), addOk, [10 * delta, 10 * delta + 1])
  return script
}

it("five additions are listed after the read, with those that failed or are in doubt", () => {
  const script = addingAtReader(3)
    .ask("n0", add(40), { type: "error", text: "busy" }, [50, 51])
    .ask("n2", add(50), undefined, [60, 800])
  const { notes, requests } = evidenceFor(script, 46)
  assertEachMentions(
    requests,
    ["#1", "read", "46"],
    ["#2", "n1", '"delta": 1'],
    ["#3", "n1", '"delta": 2'],
    ["#4", "n1", '"delta": 3'],
    ["#5", "n0", '"delta": 40', "busy"],
    ["#6", "n2", '"delta": 50']
  )
  assert.isEmpty(notes)
})

it("of seven additions the first five are listed, and a note says where the others are", () => {
  const { notes, requests } = evidenceFor(addingAtReader(7), 20)
  assert.lengthOf(requests, 6)
  assertEachMentions(notes, ["2 further additions", "operations.jsonl"])
})

it("an addition that a note blames is listed once, before the others", () => {
  const { notes, requests } = evidenceFor(addingAtReader(1).ask("n0", add(5), addOk, [20, 21]), 1)
  assertEachMentions(requests, ["#1"], ["#2", '"delta": 5'], ["#3", '"delta": 1'])
  assertEachMentions(notes, ["#2", "n0"])
})

it.each([
  { what: "accounts for the error", stored: 5, stale: 2, isCause: true },
  { what: "would be wrong too if it were the latest", stored: 4, stale: 2, isCause: false }
])("a stale sum from seq-kv is the cause only if it accounts for the error: it $what", ({ isCause, stale, stored }) => {
  const script = adding()
    .call("n0", "seq-kv", { type: "write", key: "sum", value: stored }, { type: "write_ok" }, 10)
    .call("n1", "seq-kv", { type: "read", key: "sum" }, readOk(stale), 901)
  const { notes, steps } = evidenceFor(script, stale)
  assertEachMentions(notes, ...(isCause ? [["#1", "seq-kv", "stale", "2", "n0", '"sum"', "5"]] : []))
  assertMentions(steps.join("\n"), "seq-kv → n1", "stale", `${stored}`)
})

it("a wrong sum in a service is shown with the last writes of its key, but no addition is blamed", () => {
  const cas = (from: number, to: number) => ({ type: "cas", key: "sum", from, to })
  const script = adding()
    .call("n0", "lin-kv", cas(0, 5), { type: "cas_ok" }, 10)
    .ask("n1", add(3), addOk, [20, 25])
    .call("n1", "lin-kv", cas(5, 3), { type: "cas_ok" }, 21)
    .call("n1", "lin-kv", { type: "read", key: "sum" }, readOk(3), 901)
  const { notes, requests, steps } = evidenceFor(script, 3)
  assert.lengthOf(requests, 3)
  assert.isEmpty(notes)
  assertMentions(steps.join("\n"), '"from": 0, "to": 5', '"from": 5, "to": 3', "#1")
})

const readSum = { type: "read", key: "sum" }
const writeSum = (value: number) => ({ type: "write", key: "sum", value })
const writeOk = { type: "write_ok" }

/** n0 adds 5 and `rival` adds 3, each by a read of 0 and a plain write. The write of 3 comes second. */
const racing = (rival: string) =>
  new Script()
    .ask("n0", add(5), addOk, [10, 20])
    .ask(rival, add(3), addOk, [10, 20])
    .call("n0", "lin-kv", readSum, readOk(0), 10)
    .call(rival, "lin-kv", readSum, readOk(0), 11)
    .call("n0", "lin-kv", writeSum(5), writeOk, 13)
    .call(rival, "lin-kv", writeSum(3), writeOk, 15)

const evidenceForStored = (script: Script, sum: number) =>
  evidenceFor(script.call("n1", "lin-kv", readSum, readOk(sum), 901), sum)

it.each(["n2", "n0"])("a lost update is named if %s adds by a read and a plain write over a newer sum", (rival) => {
  const script = racing(rival)
    .ask("n1", add(1), addOk, [30, 40])
    .call("n1", "lin-kv", readSum, readOk(3), 30)
    .call("n1", "lin-kv", writeSum(4), writeOk, 33)
  const { highlighted, notes, requests } = evidenceForStored(script, 4)
  assertEachMentions(notes, ["#2", rival, '"sum"', "0", "3", "compare-and-set", "5", "n0", "14 ms"])
  assertMentions(requests[1], "#2", rival, '"delta": 3')
  assertEachMentions(highlighted, ["5", "overwritten"], ["3", "unconditional"])
})

it("a lost update is named if the last read is also stale, and the latest sum is wrong too", () => {
  const script = new Script()
    .ask("n0", add(5), addOk, [10, 20])
    .ask("n2", add(3), addOk, [10, 20])
    .call("n0", "seq-kv", readSum, readOk(0), 10)
    .call("n2", "seq-kv", readSum, readOk(0), 11)
    .call("n0", "seq-kv", writeSum(5), writeOk, 13)
    .call("n2", "seq-kv", writeSum(3), writeOk, 15)
    .call("n1", "seq-kv", readSum, readOk(5), 901)
  assertEachMentions(evidenceFor(script, 5).notes, ["n2", "compare-and-set"])
})

it("a lost update is not named if a later write has replaced the sum by one that does not build on it", () => {
  const { notes } = evidenceForStored(racing("n2").call("n0", "lin-kv", writeSum(7), writeOk, 50), 7)
  assert.isEmpty(notes)
})

it("a race after the acknowledgements is shown with its writes, and no note rules it out", () => {
  const script = new Script()
    .ask("n0", add(5), addOk, [8, 9])
    .ask("n2", add(3), addOk, [8, 9])
    .call("n0", "lin-kv", readSum, readOk(0), 10)
    .call("n2", "lin-kv", readSum, readOk(0), 11)
    .call("n0", "lin-kv", writeSum(5), writeOk, 13)
    .call("n2", "lin-kv", writeSum(3), writeOk, 15)
  const { notes, steps } = evidenceForStored(script, 3)
  assert.isEmpty(notes)
  assertMentions(steps.join("\n"), "n0 → lin-kv write", "n2 → lin-kv write")
})

it("the search for a lost update looks at each request a bounded number of times, however many writes follow", () => {
  const visitsPerRequest = (count: number) => {
    const script = racing("n2")
    for (let index = 0; index < count; index++) {
      const at = 30 + 4 * index
      script.ask("n1", add(1), addOk, [at, at + 3]).call("n1", "lin-kv", writeSum(4 + index), writeOk, at)
    }
    const sum = 3 + count
    script.call("n1", "lin-kv", readSum, readOk(sum), 901).ask("n1", { type: "read" }, readOk(sum), [900, 905])
    const report = script.report(gCounter)
    let visits = 0
    const operations = report.history.operations.map(
      (one) => new Proxy(one, { get: (target, name) => (visits++, Reflect.get(target, name)) })
    )
    const { notes } = evidenceOf({ ...report, history: { ...report.history, operations } }, "wrong-sum")
    assertEachMentions(notes, ["n2", "compare-and-set"], ["further additions"])
    return visits / count
  }
  assert.isBelow(visitsPerRequest(200), 1.5 * visitsPerRequest(25))
})

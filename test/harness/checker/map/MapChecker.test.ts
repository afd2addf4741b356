/**
 * The map's checker on handwritten histories: for each promise one that breaks it, and those beside it that a correct map may have.
 */
import { assert, describe, it } from "@effect/vitest"
import { Fault } from "../../../../src/harness/history/History.ts"
import { assertMentions } from "../../../Mentions.ts"
import {
  announce,
  anomalies,
  type Case,
  check,
  during,
  ending,
  final,
  get,
  gossip,
  list,
  nodes,
  put,
  remove,
  request,
  versionOf,
  withdraw
} from "./Histories.ts"

const checkCases = (cases: ReadonlyArray<Case>) =>
  it.for(cases)("%s", ([, expected, operations, world]) =>
    assert.deepStrictEqual(anomalies(operations, world), expected)
  )

const n0 = { nodes: ["n0"] }
const n1 = { nodes: ["n1"] }
const isolateN0 = Fault.Partition({ groups: [["n0"], ["n1", "n2"]] })

describe("puts that vanish", () => {
  const first = put("n0", 100, 1)
  const vanished = [first, get("n0", 900, [])]
  const elsewhere = remove("n1", 500)
  const inDoubt = ending(remove("n0", 50), "info")
  const lost = ["lost-put"]

  checkCases([
    ["a put that vanishes without a removal or an overwrite is reported as lost", lost, vanished],
    [
      "a put is not lost if its node still stores it, but hides it after a concurrent removal",
      [],
      [first, elsewhere, get("n0", 900, [], [first])]
    ],
    ["a put need not have reached another node", [], [first, get("n1", 900, [])]],
    [
      "a put that another node has shown and dropped is lost",
      lost,
      [first, get("n1", 200, [first]), get("n1", 300, [])]
    ],
    ["a later removal at the same node explains why a put is gone", [], [...vanished, remove("n0", 500)]],
    ["an earlier removal does not explain why a put is gone", lost, [...vanished, remove("n0", 50)]],
    ["a removal after the read does not explain why a put is gone", lost, [...vanished, remove("n0", 950)]],
    ["a refused removal does not explain why a put is gone", lost, [...vanished, ending(remove("n0", 500), "fail")]],
    [
      "a removal explains why a put is gone if a chain of messages can have carried the put to it",
      [],
      [...vanished, elsewhere],
      { messages: [gossip("n0", "n2", 200), gossip("n2", "n1", 200)] }
    ],
    [
      "a put is lost if the messages that could have carried it to a removing node were sent in the wrong order",
      lost,
      [...vanished, elsewhere],
      { messages: [gossip("n2", "n1", 200), gossip("n0", "n2", 300)] }
    ],
    [
      "a put is lost if it is replaced by a concurrent put from the other side of a partition",
      lost,
      [first, put("n1", 500, 2), get("n0", 900, [put("n1", 500, 2)])],
      { messages: [gossip("n0", "n1", 50), gossip("n0", "n1", 200, true), gossip("n0", "n1", 600)] }
    ],
    [
      "a removal that names a put's version explains why the put is gone, even if no message carried it",
      [],
      [...vanished, remove("n1", 500, { replaces: [versionOf(first)] })]
    ],
    [
      "a removal that timed out explains why a put is gone if its node read it late enough",
      [],
      [put("n1", 100, 1), inDoubt, get("n1", 2900, [])],
      { messages: [request(inDoubt, 2000), gossip("n1", "n0", 1500)] }
    ],
    [
      "a removal that timed out does not explain the loss of a put that came after its node had read it",
      lost,
      [put("n1", 100, 1), inDoubt, get("n1", 2900, [])],
      { messages: [request(inDoubt, 50), gossip("n1", "n0", 1500)] }
    ],
    ["a put that timed out need never become visible", [], [ending(first, "info"), get("n0", 2000, [])]],
    [
      "a put that timed out must not vanish once a read has shown it",
      lost,
      [ending(first, "info"), get("n0", 2000, [first]), get("n0", 2100, [])]
    ],
    ["a crash does not excuse a lost put", lost, vanished, { faults: [during(300, 400, Fault.Crash(n0))] }],
    ["a graceful shutdown does not excuse a lost put", lost, vanished, { faults: [during(300, 400, Fault.Leave(n0))] }],
    ["amnesia excuses a lost put", [], vanished, { faults: [during(300, 400, Fault.Amnesia(n0))] }],
    ["a new node need not have a put", [], vanished, { faults: [during(50, 400, Fault.Join(n0))] }],
    [
      "another node's amnesia does not excuse a lost put",
      lost,
      vanished,
      { faults: [during(300, 400, Fault.Amnesia(n1))] }
    ],
    [
      "a backup from before a put excuses its loss",
      [],
      vanished,
      { faults: [during(300, 400, Fault.Restore({ ...n0, age: 250 }))] }
    ],
    [
      "a backup from after a put does not excuse its loss",
      lost,
      vanished,
      { faults: [during(300, 400, Fault.Restore({ ...n0, age: 150 }))] }
    ]
  ])

  it("a finding names the key, the value and the operations that prove it", () => {
    const seen = get("n0", 200, [first])
    const { findings = [], valid } = check([...vanished, seen])
    assert.isFalse(valid)
    assert.containSubset(findings[0], { kind: "lost-put", value: 1, count: 1, fails: true })
    assertMentions(findings[0]?.text ?? "", '"k"', "n0", "#2", "#3")
    assert.deepStrictEqual(
      findings[0]?.operations.map(({ invoked }) => invoked),
      [100, 200, 900]
    )
  })
})

describe("puts that return", () => {
  const first = put("n0", 100, 1)
  const returned = [first, remove("n0", 200), get("n0", 900, [first])]
  const back = ["resurrected"]

  checkCases([
    ["a put that shows again at the node that has removed it is resurrected", back, returned],
    [
      "a removed put that appears again in a list is reported as resurrected",
      back,
      [first, remove("n0", 200), list("n0", 900, [first])]
    ],
    [
      "an overwritten put that is shown as a conflict of the new value is reported as resurrected",
      back,
      [first, put("n0", 200, 2), get("n0", 900, [put("n0", 200, 2), first])]
    ],
    [
      "a put survives a removal at a node that had not shown it",
      [],
      [first, remove("n1", 200), get("n1", 900, [first])]
    ],
    [
      "a put does not survive a removal that names it",
      back,
      [first, remove("n1", 200, { replaces: [versionOf(first)] }), get("n1", 900, [first])]
    ],
    [
      "a node that has not heard of a removal may show the put",
      [],
      [first, remove("n0", 200), get("n1", 900, [first])]
    ],
    [
      "a put that returns to a node that has heard of its removal is resurrected",
      back,
      [first, remove("n0", 200), get("n1", 150, [first]), get("n1", 300, []), get("n1", 900, [first])]
    ],
    ["a crash does not excuse a resurrection", back, returned, { faults: [during(300, 400, Fault.Crash(n0))] }],
    [
      "a node may show a removed put after it was restored from a backup that has it",
      [],
      returned,
      { faults: [during(300, 400, Fault.Restore({ ...n0, age: 150 }))] }
    ],
    [
      "a backup from after a removal does not excuse a resurrection",
      back,
      returned,
      { faults: [during(300, 400, Fault.Restore({ ...n0, age: 50 }))] }
    ]
  ])
})

describe("times to live", () => {
  const brief = put("n0", 1000, 1, { ttl_ms: 5000 })
  const early = ["expired-early"]
  const late = ["expired-late"]
  const crash = { faults: [during(2000, 4000, Fault.Crash(n0))] }

  checkCases([
    ["a put may be gone once its TTL has passed", [], [brief, get("n0", 3000, [[brief, 3000]]), get("n0", 6000, [])]],
    [
      "a put that is gone before its TTL has passed is reported as an early expiry",
      early,
      [brief, get("n0", 5900, [])]
    ],
    [
      "a remaining TTL that is too short is reported as an early expiry",
      early,
      [brief, get("n1", 3000, [[brief, 2900]])]
    ],
    [
      "a remaining TTL on a put that was made without a TTL is reported as an early expiry",
      early,
      [put("n0", 0, 1), get("n0", 10, [[put("n0", 0, 1), 9000]])]
    ],
    [
      "a put's remaining TTL may be too long when another node first shows it",
      [],
      [brief, get("n1", 7000, [[brief, 2000]])]
    ],
    [
      "a TTL that runs down too slowly at a running node is reported as a late expiry",
      late,
      [brief, get("n1", 2000, [[brief, 4000]]), get("n1", 3000, [[brief, 3500]])]
    ],
    [
      "a put that is shown without a TTL after it should have expired is reported as a late expiry",
      late,
      [brief, get("n0", 6100, [brief])]
    ],
    [
      "a restart may delay an expiry by the downtime plus one checkpoint interval",
      [],
      [brief, get("n0", 5000, [[brief, 4000]])],
      crash
    ],
    [
      "a TTL that starts over at a restart is reported as a late expiry",
      late,
      [brief, get("n0", 5000, [[brief, 4900]])],
      crash
    ],
    [
      "if a node crashes while paused, the pause may delay an expiry too",
      [],
      [brief, get("n0", 5000, [[brief, 4900]])],
      { faults: [during(3000, 4000, Fault.Crash(n0)), during(1100, 3500, Fault.Pause(n0))] }
    ],
    [
      "restoring a backup may reset a remaining TTL to what it was at the time of the backup",
      [],
      [brief, get("n0", 9000, [[brief, 4000]])],
      { faults: [during(8000, 8500, Fault.Restore({ ...n0, age: 6500 }))] }
    ]
  ])
})

describe("masks", () => {
  const old = put("n0", 100, 1)
  const middle = put("n0", 200, 2)
  const latest = put("n0", 300, 3)
  const written = [old, middle, latest, remove("n0", 400), get("n1", 350, [latest, old])]

  checkCases([
    [
      "showing an overwritten put again right after a removal is reported as went-back",
      ["went-back"],
      [...written, get("n1", 500, [old])]
    ],
    [
      "a node may store an overwritten put as long as it hides it from reads",
      [],
      [...written, get("n1", 500, [], [old])]
    ],
    [
      "a node may show an overwritten put once the period in which a removal hides it is over",
      [],
      [...written, get("n1", 3400, [old])]
    ],
    [
      "a restarted node need not go on hiding an overwritten put after a removal",
      [],
      [...written, get("n1", 500, [old])],
      { faults: [during(400, 450, Fault.Crash(n1))] }
    ],
    [
      "a node may show a concurrent put as soon as the winning put is removed",
      [],
      [put("n2", 100, 1), latest, remove("n0", 400), get("n1", 350, [latest, old]), get("n1", 500, [old])]
    ]
  ])
})

describe("announcements", () => {
  const web = announce("n0", 1000, 1)
  const killed = during(2000, 3000, Fault.Crash(n0))
  const ghost = ["ghost"]
  const stale = ["stale-announcement"]
  const missing = ["missing-announcement"]

  checkCases([
    ["an announcement may be missing at another node just after it was made", [], [web, get("n1", 1100, [])]],
    ["an announcement that a reachable node lacks is missing", missing, [web, get("n1", 1500, [])]],
    ["a list that covers an announced key must show it", missing, [web, list("n1", 1500, [])]],
    ["a list of another prefix need not show an announced key", [], [web, list("n1", 1500, [], { prefix: "j" })]],
    [
      "an announcement may be missing in a partition",
      [],
      [web, get("n1", 8000, [])],
      { faults: [during(0, 9000, isolateN0)] }
    ],
    [
      "after a partition, an announcement may be missing until the next heartbeat",
      [],
      [web, get("n1", 9900, [])],
      { faults: [during(0, 9000, isolateN0)] }
    ],
    [
      "an announcement must be there soon after a partition",
      missing,
      [web, get("n1", 11_000, [])],
      { faults: [during(0, 9000, isolateN0)] }
    ],
    [
      "an announcement may be missing while its process is paused",
      [],
      [web, get("n1", 8000, [])],
      { faults: [during(2000, 9000, Fault.Pause(n0))] }
    ],
    [
      "an announcement may be missing after its process was killed",
      [],
      [web, get("n1", 8000, [])],
      { faults: [killed] }
    ],
    [
      "an announcement may be missing after a withdrawal that timed out",
      [],
      [web, ending(withdraw("n0", 2000), "info"), get("n1", 8000, [])]
    ],
    [
      "an announcement may outlive its process by the failure timeout",
      [],
      [web, get("n1", 6000, [web])],
      { faults: [killed] }
    ],
    [
      "an announcement that outlives its process by more than the failure timeout is reported as a ghost",
      ghost,
      [web, get("n1", 7000, [web])],
      { faults: [killed] }
    ],
    [
      "a partition does not excuse showing a dead process's announcement beyond the failure timeout",
      ghost,
      [web, get("n1", 7000, [web])],
      { faults: [killed, during(0, 9000, isolateN0)] }
    ],
    [
      "a node that was paused may show a dead process's announcement for longer",
      [],
      [web, get("n1", 7000, [web])],
      { faults: [killed, during(1500, 6000, Fault.Pause(n1))] }
    ],
    [
      "an announcement that stays after a graceful shutdown is a ghost",
      ghost,
      [web, get("n1", 2500, [web])],
      { faults: [during(2000, 9000, Fault.Leave(n0))] }
    ],
    [
      "an announcement that stays after its withdrawal is stale",
      stale,
      [web, withdraw("n0", 2000), get("n1", 2500, [web])]
    ],
    [
      "an announcement may stay if its withdrawal was sent during a partition",
      [],
      [web, withdraw("n0", 2000), get("n1", 2500, [web])],
      { faults: [during(1900, 2100, isolateN0)] }
    ],
    [
      "a withdrawal by a restarted node need not remove the announcement of its previous process",
      [],
      [web, withdraw("n0", 4000), get("n1", 4500, [web])],
      { faults: [killed] }
    ]
  ])
})

describe("values that nobody wrote", () => {
  const first = put("n0", 100, 1)
  const unexpected = ["unexpected-value"]

  checkCases([
    ["a value that was never put is unexpected", unexpected, [get("n0", 200, [first])]],
    ["a value that is read before it is put is reported as unexpected", unexpected, [first, get("n1", 50, [first])]],
    ["the value of a refused put is unexpected", unexpected, [ending(first, "fail"), get("n0", 2000, [first])]],
    [
      "a value that another node has announced is unexpected",
      unexpected,
      [announce("n0", 0, 1), get("n0", 9, [announce("n1", 0, 1)])]
    ]
  ])
})

describe("final reads", () => {
  const one = put("n0", 100, 1)
  const other = put("n1", 100, 2)
  const agreed = [one, other, ...nodes.map((node) => final(get(node, 9000, [other, one])))]

  it("a history is complete if all nodes end with the same winner and the same conflicts", () => {
    const verdict = check([...agreed, final(get("n2", 8000, [one])), final(list("n2", 9500, [other]))])
    assert.containSubset(verdict, { valid: true, complete: true, figures: { keys: 1, conflicts: 1 } })
  })

  it.each([
    ["divergent-key", "another winner", [final(get("n2", 9500, [one, other]))]],
    ["divergent-key", "a list with another winner", [final(list("n2", 9500, [one]))]],
    ["hidden-version", "a hidden version", nodes.map((node) => final(get(node, 9500, [other], [one])))]
  ])("a history has a %s if it ends with %s", (name, _, reads) => {
    assert.deepStrictEqual(anomalies([...agreed, ...reads]), [name])
    assert.containSubset(check([...agreed, ...reads]), { valid: true, complete: false })
  })

  it("a history is not complete if a node lacks a conflict in the end", () => {
    assert.deepStrictEqual(anomalies([...agreed.slice(0, -1), final(get("n2", 9000, [other]))]), ["divergent-key"])
  })

  it("a history is not complete if the final read of a node has failed", () => {
    const { complete, findings = [] } = check([...agreed.slice(0, -1), ending(final(get("n2", 9000, [])), "fail")])
    assert.isFalse(complete)
    assertMentions(findings[0]?.text ?? "", "n2")
  })
})

/**
 * What the map's checker demands of `current`, and of a cluster whose faults have ended, on handwritten histories.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import { Fault, type History } from "../../../../src/harness/history/History.ts"
import {
  announce,
  anomalies,
  type Case,
  during,
  final,
  get,
  gossip,
  list,
  put,
  stale,
  status,
  type World
} from "./Histories.ts"

const checkCases = (cases: ReadonlyArray<Case>) =>
  it.for(cases)("%s", ([, expected, operations, world]) =>
    assert.deepStrictEqual(anomalies(operations, world), expected)
  )

const onBroker = (...faults: History["faults"]): World => ({ faults, options: { brokerLatencyMs: 0 } })

const [n0, n1, n2] = [{ nodes: ["n0"] }, { nodes: ["n1"] }, { nodes: ["n2"] }]

describe("the bound of current", () => {
  const [old, next] = [put("n0", 100, 1), put("n0", 1000, 2)]
  const behind = [old, next, get("n1", 12_000, [old])]
  const throughout = (fault: Fault) => onBroker(during(500, 20_000, fault))

  checkCases([
    ["a current node must not lack a write for more than 10 s", ["stale-current"], behind, onBroker()],
    ["it must not lack a key for that long either", ["stale-current"], [old, get("n1", 12_000, [])], onBroker()],
    ["it may for less", [], [old, next, get("n1", 11_000, [old])], onBroker()],
    ["a node that says that it is not current may", [], [old, next, stale(get("n1", 12_000, [old]))], onBroker()],
    ["its own backlog is no excuse", ["stale-current"], behind, throughout(Fault.Slow({ ...n1, each: 500 }))],
    [
      "a link that only sends to it is no excuse",
      ["stale-current"],
      behind,
      throughout(Fault.OneWay({ deaf: ["n0", "n2"], others: ["n1"] }))
    ],
    ["a writer that it does not hear is one", [], behind, throughout(Fault.Stall({ groups: [["n0"], ["n1", "n2"]] }))],
    ["so is a writer that is paused", [], behind, throughout(Fault.Pause(n0))]
  ])
})

describe("a dead peer's announcement", () => {
  const announced = announce("n0", 100, 1)
  const faults = [during(200, 300, Fault.Die(n0)), during(0, 30_000, Fault.Stutter({ ...n1, pause: 3000, run: 2000 }))]
  const slow = (victims: typeof n1) =>
    onBroker(during(200, 300, Fault.Die(n0)), during(0, 30_000, Fault.Slow({ ...victims, each: 200 })))
  const underLoss = (count: number): World => ({
    ...onBroker(during(200, 300, Fault.Die(n0)), during(0, 9000, Fault.Loss({ share: 0.5 }))),
    nodes: Arr.makeBy(count, (index) => `n${index}`)
  })
  const shownAt = (atMs: number) => [announced, stale(get("n1", atMs, [announced]))]

  checkCases([
    ["may show at a node that has hardly run since", [], shownAt(14_000), onBroker(...faults)],
    ["must go once the times between its pauses add up", ["ghost"], shownAt(24_000), onBroker(...faults)],
    ["must go under loss too, if every node watches every other", ["ghost"], shownAt(8000), underLoss(4)],
    ["may stay at a node that has missed the word of the watchers", [], shownAt(8000), underLoss(5)],
    ["must go there once the views have healed", ["ghost"], shownAt(24_000), underLoss(5)],
    ["may show for long at a slow node that does not say that it is current", [], shownAt(24_000), slow(n1)],
    ["may show for 10 s more at one that does", [], [announced, get("n1", 16_000, [announced])], slow(n1)],
    ["must go then", ["ghost"], [announced, get("n1", 24_000, [announced])], slow(n1)],
    ["may stay if no peer is faster", [], [announced, get("n1", 24_000, [announced])], slow({ nodes: ["n1", "n2"] })]
  ])
})

describe("recovery", () => {
  const fault = during(0, 5000, Fault.Split({ groups: [["n0"], ["n1", "n2"]] }))
  const withSlowPulls: World = {
    faults: [fault],
    options: { brokerLatencyMs: 0, pullSpeed: { roundTripMs: 1000, valuesPerPage: 1 } }
  }
  const alone = (fields: object) => [
    status("n0", 0),
    status("n0", 40_000, { nodes: ["n0"], current: false, ...fields })
  ]
  const [dies, leaves] = [
    (at: number) => during(at, 20_000, Fault.Die(n1)),
    (at: number) => during(at, 20_000, Fault.ScaleDown(n2))
  ]
  const idle = (received: number, fields: object = {}) => [
    final(list("n0", 30_000, [])),
    status("n0", 31_000, fields),
    status("n0", 36_000, { ...fields, counters: { gossip_membership_messages: received } })
  ]

  checkCases([
    [
      "a node may lack a member for 15 s after the last fault",
      [],
      [status("n0", 20_000, { nodes: ["n0"] })],
      onBroker(fault)
    ],
    ["it must not for longer", ["wrong-members"], [status("n0", 22_000, { nodes: ["n0"] })], onBroker(fault)],
    ["it must not keep a dead one", ["wrong-members"], [status("n0", 40_000)], onBroker(dies(0))],
    ["it must be current by then", ["not-current"], [status("n0", 22_000, { current: false })], onBroker(fault)],
    [
      "it gets three round trips for each peer, and one for each page of all writes",
      [],
      [put("n0", 100, 1), put("n0", 200, 2), status("n0", 28_500, { current: false })],
      withSlowPulls
    ],
    [
      "it gets no more",
      ["not-current"],
      [put("n0", 100, 1), put("n0", 200, 2), status("n0", 29_500, { current: false })],
      withSlowPulls
    ],
    ["the last node may be isolated if its last peer has died", [], alone({}), onBroker(leaves(0), dies(10_000))],
    ["it must be ready then", ["not-current"], alone({ ready: false }), onBroker(leaves(0), dies(10_000))],
    [
      "it must be current if its last peer has said goodbye",
      ["not-current"],
      alone({}),
      onBroker(dies(0), leaves(10_000))
    ],
    [
      "a node without its disk may wait for one that has died",
      [],
      alone({ ready: false }),
      onBroker(leaves(0), during(9000, 9990, Fault.Amnesia(n0)), dies(10_000))
    ],
    [
      "one that has restarted with a write in its journal must not",
      ["not-current"],
      [put("n0", 100, 1), ...alone({ ready: false })],
      onBroker(leaves(0), during(9000, 9990, Fault.Crash(n0)), dies(10_000))
    ],
    [
      "one whose journal may be empty may wait",
      [],
      alone({ ready: false }),
      onBroker(leaves(0), during(9000, 9990, Fault.Crash(n0)), dies(10_000))
    ],
    ["so may one that has never caught up", [], alone({ ready: false }).slice(1), onBroker(leaves(0), dies(10_000))],
    [
      "so may one whose map has caught up, because its set may not have",
      [],
      [list("n0", 100, []), ...alone({ ready: false }).slice(1)],
      onBroker(leaves(0), dies(10_000))
    ],
    [
      "the map must then be current if the last peer has said goodbye",
      ["not-current"],
      [list("n0", 100, []), final(stale(list("n0", 40_000, [])))],
      onBroker(dies(0), leaves(10_000))
    ],
    [
      "a node that is ready waits for nothing, so it must be current then",
      ["not-current"],
      alone({}).slice(1),
      onBroker(dies(0), leaves(10_000))
    ],
    [
      "nodes that wait need not be idle",
      [],
      idle(30, { nodes: ["n0"], current: false, ready: false }),
      onBroker(leaves(0), dies(10_000))
    ],
    ["an idle node may receive four heartbeats a second", [], idle(21), onBroker()],
    ["it must not receive more", ["not-idle"], idle(30), onBroker()],
    ["it may if a round trip takes a second", [], idle(30), withSlowPulls],
    [
      "its replicas must be quiet too",
      ["not-idle"],
      idle(0),
      { ...onBroker(), messages: Arr.makeBy(25, (index) => gossip("n1", "n0", 31_000 + 200 * index)) }
    ]
  ])
})

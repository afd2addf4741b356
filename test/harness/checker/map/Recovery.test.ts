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

const n0 = { nodes: ["n0"] }
const n1 = { nodes: ["n1"] }
const n2 = { nodes: ["n2"] }

describe("the staleness bound of a current node", () => {
  const old = put("n0", 100, 1)
  const next = put("n0", 1000, 2)
  const behind = [old, next, get("n1", 12_000, [old])]
  const throughout = (fault: Fault) => onBroker(during(500, 20_000, fault))

  checkCases([
    [
      "a node that reports current: true must not lack a write for more than 10 s",
      ["stale-current"],
      behind,
      onBroker()
    ],
    [
      "a node that reports current: true must not lack a new key for more than 10 s",
      ["stale-current"],
      [old, get("n1", 12_000, [])],
      onBroker()
    ],
    [
      "a node that reports current: true may lack a write for up to 10 s",
      [],
      [old, next, get("n1", 11_000, [old])],
      onBroker()
    ],
    [
      "a node that reports current: false may lack a write for more than 10 s",
      [],
      [old, next, stale(get("n1", 12_000, [old]))],
      onBroker()
    ],
    [
      "a node's own backlog does not excuse a stale read with current: true",
      ["stale-current"],
      behind,
      throughout(Fault.Slow({ ...n1, each: 500 }))
    ],
    [
      "a node that can receive but not send must not give a stale read with current: true",
      ["stale-current"],
      behind,
      throughout(Fault.OneWay({ deaf: ["n0", "n2"], others: ["n1"] }))
    ],
    [
      "a node that reports current: true may lack the writes of a peer whose messages are stalled",
      [],
      behind,
      throughout(Fault.Stall({ groups: [["n0"], ["n1", "n2"]] }))
    ],
    ["a node that reports current: true may lack the writes of a paused peer", [], behind, throughout(Fault.Pause(n0))]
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
    [
      "a dead peer's announcement may stay at a node that has mostly been paused since the death",
      [],
      shownAt(14_000),
      onBroker(...faults)
    ],
    [
      "a node that keeps pausing must drop a dead peer's announcement once it has run long enough in total",
      ["ghost"],
      shownAt(24_000),
      onBroker(...faults)
    ],
    [
      "a dead peer's announcement must be dropped despite loss if every node monitors every other",
      ["ghost"],
      shownAt(8000),
      underLoss(4)
    ],
    [
      "under loss, a dead peer's announcement may stay if not every node monitors that peer itself",
      [],
      shownAt(8000),
      underLoss(5)
    ],
    [
      "after loss, a dead peer's announcement must be dropped once the membership lists have converged",
      ["ghost"],
      shownAt(24_000),
      underLoss(5)
    ],
    [
      "a dead peer's announcement may stay for long at a slow node that reports current: false",
      [],
      shownAt(24_000),
      slow(n1)
    ],
    [
      "a dead peer's announcement may stay 10 s longer at a slow node that reports current: true",
      [],
      [announced, get("n1", 16_000, [announced])],
      slow(n1)
    ],
    [
      "a slow node that reports current: true must drop a dead peer's announcement at most 10 s late",
      ["ghost"],
      [announced, get("n1", 24_000, [announced])],
      slow(n1)
    ],
    [
      "a dead peer's announcement may stay at a slow node if all surviving nodes are slow",
      [],
      [announced, get("n1", 24_000, [announced])],
      slow({ nodes: ["n1", "n2"] })
    ]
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
  const dies = (at: number) => during(at, 20_000, Fault.Die(n1))
  const leaves = (at: number) => during(at, 20_000, Fault.ScaleDown(n2))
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
    [
      "a node must not lack a member for more than 15 s after the last fault",
      ["wrong-members"],
      [status("n0", 22_000, { nodes: ["n0"] })],
      onBroker(fault)
    ],
    [
      "a node must not list a dead member long after the last fault",
      ["wrong-members"],
      [status("n0", 40_000)],
      onBroker(dies(0))
    ],
    [
      "a node must be current 15 s after the last fault",
      ["not-current"],
      [status("n0", 22_000, { current: false })],
      onBroker(fault)
    ],
    [
      "the time allowed for recovery grows by three round trips for each peer, and one for each page to pull",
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
    [
      "the last node may report current: false if its last peer has died",
      [],
      alone({}),
      onBroker(leaves(0), dies(10_000))
    ],
    [
      "the last node must stay ready if its last peer has died",
      ["not-current"],
      alone({ ready: false }),
      onBroker(leaves(0), dies(10_000))
    ],
    [
      "the last node must be current if its last peer has shut down gracefully",
      ["not-current"],
      alone({}),
      onBroker(dies(0), leaves(10_000))
    ],
    [
      "a node that has lost its disk may stay unready if its last peer has died",
      [],
      alone({ ready: false }),
      onBroker(leaves(0), during(9000, 9990, Fault.Amnesia(n0)), dies(10_000))
    ],
    [
      "a node that restarts with a write in its journal must become ready, even if its last peer has died",
      ["not-current"],
      [put("n0", 100, 1), ...alone({ ready: false })],
      onBroker(leaves(0), during(9000, 9990, Fault.Crash(n0)), dies(10_000))
    ],
    [
      "a node that restarts with a possibly empty journal may stay unready if its last peer has died",
      [],
      alone({ ready: false }),
      onBroker(leaves(0), during(9000, 9990, Fault.Crash(n0)), dies(10_000))
    ],
    [
      "a node that has never caught up may stay unready if its last peer has died",
      [],
      alone({ ready: false }).slice(1),
      onBroker(leaves(0), dies(10_000))
    ],
    [
      "a node whose map has caught up, but perhaps not its set, may stay unready if its last peer has died",
      [],
      [list("n0", 100, []), ...alone({ ready: false }).slice(1)],
      onBroker(leaves(0), dies(10_000))
    ],
    [
      "a map that has caught up once must be current after the last peer has shut down gracefully",
      ["not-current"],
      [list("n0", 100, []), final(stale(list("n0", 40_000, [])))],
      onBroker(dies(0), leaves(10_000))
    ],
    [
      "a node that is ready must also be current after its last peer has shut down gracefully",
      ["not-current"],
      alone({}).slice(1),
      onBroker(dies(0), leaves(10_000))
    ],
    [
      "the limit on idle traffic does not apply to a node that is waiting for its initial sync",
      [],
      idle(30, { nodes: ["n0"], current: false, ready: false }),
      onBroker(leaves(0), dies(10_000))
    ],
    ["an idle node may receive four heartbeats a second", [], idle(21), onBroker()],
    ["an idle node must not receive more than four heartbeats a second", ["not-idle"], idle(30), onBroker()],
    [
      "an idle node may receive more than four heartbeats a second if a round trip takes a second",
      [],
      idle(30),
      withSlowPulls
    ],
    [
      "an idle node must not keep receiving gossip messages",
      ["not-idle"],
      idle(0),
      { ...onBroker(), messages: Arr.makeBy(25, (index) => gossip("n1", "n0", 31_000 + 200 * index)) }
    ]
  ])
})

/**
 * The rules of meetings and of forwarding, at one node whose peers the test plays.
 */
import { assert, describe, it } from "@effect/vitest"
import type { Selection } from "../../../../src/node/gossip/Peers.ts"
import type * as Settings from "../../../../src/node/gossip/Settings.ts"
import * as State from "../../../../src/node/replication/State.ts"
import * as Protocol from "../../../../src/node/replication/Protocol.ts"
import type { Value } from "../../../../src/node/protocol/Value.ts"
import { type Message, only, outline, ScriptedNode, times } from "./ScriptedNode.ts"

/** When the meeting begins that has just begun at a new node. The next ones follow every second. */
const beginMs = new ScriptedNode().wallMs

/** A node whose meetings all have one host, and which forwards to its first peers. */
const hostedBy = (host: string, changes: Settings.Changes = {}) => {
  const settings = { meeting_ms: 1000, fanout: 0, attendance: 1, repair_interval_ms: 0, ...changes }
  const node = new ScriptedNode({ settings, options: { publishes: false } })
  const selection: Selection = {
    take: (count, except, { nodes, self }) => [
      nodes.filter((peer) => peer !== self && peer !== except).slice(0, count),
      selection
    ],
    hosts: () => [host],
    withTopology: () => selection
  }
  node.state = State.updateGossip(node.state, { selection })
  return node
}

/** The node learns from an earlier list that hosts wait for this long. */
const waiting = (waitMs: number, node: ScriptedNode) => {
  node.receive("n2", { type: "gossip", kind: "list", values: [], meeting: beginMs - 1000, wait: 0, needed: waitMs - 2 })
  return node
}

const arrive = (node: ScriptedNode, guest: string, value: Value, fields = {}) =>
  node.receive(guest, { type: "gossip", kind: "arrival", values: [value], meeting: beginMs, ...fields })

const forward = (node: ScriptedNode, peer: string, value: Value, fields = {}) =>
  node.receive(peer, { type: "gossip", kind: "forward", values: [value], ...fields })

/** Guests arrive so many ms after the meeting has begun. Returns when lists go to n2, up to the next meeting. */
const listTimes = (node: ScriptedNode, ...latenessesMs: ReadonlyArray<number>) => {
  const listedMs: Array<number> = []
  for (const atMs of [...latenessesMs, 999]) {
    const sinceMs = node.wallMs - beginMs
    for (const { at, to } of only("list", node.wait(atMs - sinceMs))) if (to === "n2") listedMs.push(sinceMs + at)
    if (atMs < 999) arrive(node, "n2", `value ${node.state.gossip.store.digest.count}`)
  }
  return listedMs
}

const fieldOf = (field: string, kind: string, messages: ReadonlyArray<Message>) =>
  only(kind, messages).map((message) => message[field])

describe("the host of a meeting", () => {
  it.each([
    { guests: [0], lists: [100] },
    { guests: [10, 95], lists: [107] },
    { guests: [10, 150], lists: [100, 162] },
    { guests: [10, 20, 150, 200], lists: [100, 162] },
    { guests: [10, 150, 200, 300, 400], lists: [100, 162, 520] }
  ])(
    "a host with a 100 ms wait and attendance 1, whose guests arrive at $guests ms, sends lists at $lists ms",
    (given) => {
      assert.deepStrictEqual(listTimes(waiting(100, hostedBy("n1")), ...given.guests), given.lists)
    }
  )

  it.each([
    { guests: [10, 95], lists: [100] },
    { guests: [10, 150, 160, 170], lists: [100] },
    { guests: [10, 150, 160, 170, 200], lists: [100, 270] }
  ])(
    "a host with a 100 ms wait and attendance 0.5, whose guests arrive at $guests ms, sends lists at $lists ms",
    (given) => {
      assert.deepStrictEqual(listTimes(waiting(100, hostedBy("n1", { attendance: 0.5 })), ...given.guests), given.lists)
    }
  )

  it("a host that does not know the latencies waits the longer, the later its last guest was", () => {
    assert.deepStrictEqual([listTimes(hostedBy("n1"), 40), listTimes(hostedBy("n1"), 40, 60)], [[70], [95]])
  })

  it.each([
    { latenessMs: 4999, isWaitKnown: false, isAdmitted: true },
    { latenessMs: 5000, isWaitKnown: false, isAdmitted: false },
    { latenessMs: 5000, isWaitKnown: true, isAdmitted: true }
  ])("a guest that is $latenessMs ms late (latencies known: $isWaitKnown) is admitted: $isAdmitted", (given) => {
    const node = given.isWaitKnown ? waiting(100, hostedBy("n2")) : hostedBy("n2")
    arrive(node, "n3", "a", { meeting: beginMs - given.latenessMs })
    assert.strictEqual(only("list", node.wait(1500)).length > 0, given.isAdmitted)
  })

  it("a value that arrives for a meeting older than the host's last list is taken to the next meeting", () => {
    const node = waiting(100, hostedBy("n2"))
    arrive(node, "n3", "a")
    node.wait(100)
    arrive(node, "n3", "b", { meeting: beginMs - 1000 })
    const sent = node.wait(900)
    assert.deepStrictEqual(
      [outline(sent), sent[0]?.["values"], sent[0]?.["needed"]],
      [["arrival n2"], ["b"], undefined]
    )
  })

  it("a host still measures the lateness of a guest that arrives before the host's own meeting timer fires", () => {
    const node = waiting(100, hostedBy("n1"))
    node.write("own")
    node.nowMs += 1030
    arrive(node, "n2", "a", { meeting: beginMs + 1000 })
    assert.deepStrictEqual(fieldOf("needed", "list", node.wait(100)), [30, 30])
  })

  it.each([
    { sentMs: 100, reported: undefined, needed: 30 },
    { sentMs: 100, reported: 80, needed: 80 },
    { sentMs: 150, reported: undefined, needed: 30 },
    { sentMs: 151, reported: undefined, needed: undefined },
    { sentMs: 151, reported: 20, needed: 20 }
  ])(
    "a list due at 100 ms and sent at $sentMs ms reports a needed wait of $needed, if a guest reported $reported",
    (given) => {
      const node = waiting(100, hostedBy("n1"))
      node.wait(30)
      arrive(node, "n2", "a", { needed: given.reported })
      node.nowMs += given.sentMs - 30
      const [list] = node.wait(0)
      assert.deepStrictEqual([list?.["needed"], list?.["wait"]], [given.needed, 100])
    }
  )

  it("a host sets its wait from the first measured lateness of guests, and smooths later measurements", () => {
    const first = hostedBy("n1")
    const later = waiting(100, hostedBy("n1"))
    for (const node of [first, later]) listTimes(node, 18)
    assert.deepStrictEqual([first.state.gossip.meetings.waitMs, later.state.gossip.meetings.waitMs], [20, 60])
  })

  it("only the last message of a list has the host's digest", () => {
    const node = waiting(100, hostedBy("n1", { repair_interval_ms: 10_000, message_bytes: 1000 }))
    for (const letter of "ab") arrive(node, "n2", letter.repeat(700))
    const lists = only("list", node.wait(100)).filter(({ to }) => to === "n2")
    assert.deepStrictEqual(
      lists.map((list) => "earlier" in list),
      [false, true]
    )
  })

  it("a node that holds no meetings forwards what a guest brings", () => {
    assert.deepStrictEqual(outline(arrive(hostedBy("n1", { meeting_ms: 0 }), "n2", "a")), ["forward n3"])
  })
})

describe("the guest of a meeting", () => {
  it.each([
    { pauseMs: 1100, arrivals: ["0 n2"] },
    { pauseMs: 1101, arrivals: ["899 n2"] }
  ])(
    "if hosts wait 100 ms, a guest that was paused for $pauseMs ms sends its values at (ms, host) $arrivals",
    ({ arrivals, pauseMs }) => {
      const node = waiting(100, hostedBy("n2", { rounds: 1 }))
      node.write("a")
      node.nowMs += pauseMs
      assert.deepStrictEqual(times("arrival", node.wait(900)), arrivals)
    }
  )

  it("a guest that is always too late attends every second meeting", () => {
    const node = waiting(100, hostedBy("n2", { rounds: 10 }))
    node.write("a")
    node.nowMs += 500
    const attends = () => ((node.nowMs += 1000), node.wait(0).length)
    assert.deepStrictEqual([attends(), attends(), attends(), attends()], [0, 1, 0, 1])
  })

  it("a tick before its meeting does not make a guest count it as missed", () => {
    const node = waiting(100, hostedBy("n2"))
    node.write("a")
    node.apply(Protocol.onTick)
    node.nowMs += 1500
    assert.isEmpty(node.wait(0))
  })

  it("a host reports how late its guests were only if one has missed the list, and only once", () => {
    const reportsAfter = (...latenessesMs: ReadonlyArray<number>) => {
      const node = waiting(100, hostedBy("n2", { attendance: 0.9, rounds: 2 }))
      listTimes(node, ...latenessesMs)
      node.write("own")
      return fieldOf("needed", "arrival", node.wait(1001))
    }
    assert.deepStrictEqual(reportsAfter(10, 20), [undefined, undefined])
    assert.deepStrictEqual(reportsAfter(10, 150), [150, undefined])
  })

  it("a list advances a slow clock to the time at which it was sent", () => {
    const node = hostedBy("n2")
    node.receive("n2", { type: "gossip", kind: "list", values: [], meeting: beginMs, wait: 100 })
    node.write("a")
    assert.deepStrictEqual(times("arrival", node.wait(900)), ["900 n2"])
  })

  it("at the end of input, a guest does not bring a value again, though no list has named it", () => {
    const node = waiting(100, hostedBy("n2"))
    node.write("a")
    assert.lengthOf(node.wait(1000), 1)
    node.nowMs += 1500
    assert.isEmpty(node.apply(Protocol.onEnd))
  })

  it("meetings take place even at the shortest interval", () => {
    const node = hostedBy("n2", { meeting_ms: 1 })
    node.write("a")
    assert.deepStrictEqual(times("arrival", node.wait(1)), ["1 n2"])
  })

  it("a node that is alone keeps nothing for a meeting", () => {
    const node = hostedBy("n1")
    node.nodes = ["n1"]
    node.write("a")
    assert.isEmpty(node.state.gossip.unlisted)
  })
})

describe("forwarding", () => {
  const forwarding = (changes: Settings.Changes = {}) =>
    hostedBy("n2", { fanout: 1, repair_interval_ms: 100_000, ...changes })

  it.each([
    { changes: {}, until: beginMs + 1000 },
    { changes: { attendance: 0.9 }, until: undefined },
    { changes: { repair_interval_ms: 0 }, until: undefined },
    { changes: { meeting_ms: 0 }, until: undefined }
  ])("with the settings $changes, the forward of a client's value has the deadline $until", ({ changes, until }) => {
    assert.deepStrictEqual(fieldOf("until", "forward", waiting(100, forwarding(changes)).write("a")), [until])
  })

  it.each([
    { leftMs: 1, changes: {}, sent: ["forward n3"] },
    { leftMs: 0, changes: {}, sent: [] },
    { leftMs: 0, changes: { repair_interval_ms: 0 }, sent: ["forward n3"] }
  ])(
    "with the settings $changes, a node sends $sent for a value whose forwarding deadline is $leftMs ms away",
    ({ changes, leftMs, sent }) => {
      assert.deepStrictEqual(outline(forward(forwarding(changes), "n2", "a", { until: beginMs + leftMs })), sent)
    }
  )

  it("a value whose forwarding deadline has passed is not added to a pending batch", () => {
    const node = forwarding()
    node.more = true
    forward(node, "n2", "a")
    node.more = false
    assert.deepStrictEqual(fieldOf("values", "forward", forward(node, "n2", "b", { until: beginMs })), [["a"]])
  })

  it("a batch draws its peers once, so that batches of two values still go to each peer in turn", () => {
    const node = new ScriptedNode({ settings: { fanout: 1 }, options: { publishes: false } })
    const sent = ["ab", "cd"].flatMap((batch) =>
      [...batch].flatMap((value, index) => ((node.more = index === 0), node.write(value)))
    )
    assert.sameMembers([...outline(sent)], ["forward n2", "forward n3"])
  })

  it("batches leave in the order in which their values came", () => {
    const node = forwarding()
    node.more = true
    forward(node, "n2", "a")
    node.write("b")
    node.write("c")
    node.more = false
    assert.deepStrictEqual(fieldOf("values", "forward", forward(node, "n3", "d")), [["a"], ["b", "c"], ["d"]])
  })

  it.each([
    { fanout: 0, arrivals: ["1000 n2"] },
    { fanout: 1, arrivals: ["2000 n2"] }
  ])(
    "with fanout $fanout, a forwarded value that no host lists is sent to a meeting at (ms, host) $arrivals",
    ({ arrivals, fanout }) => {
      const node = waiting(100, forwarding({ fanout, rounds: 1 }))
      forward(node, "n3", "a")
      assert.deepStrictEqual(times("arrival", node.wait(2000)), arrivals)
    }
  )
})

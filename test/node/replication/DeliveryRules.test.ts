/**
 * The rules by which writes are published, acknowledged, retransmitted and handed over.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import { droppedCounts } from "../../../src/node/api/Replicas.ts"
import { name } from "../../../src/node/replication/Component.ts"
import * as Delivery from "../../../src/node/replication/Delivery.ts"
import * as LastCopy from "../../../src/node/replication/LastCopy.ts"
import * as Protocol from "../../../src/node/replication/Protocol.ts"
import * as Slices from "../../../src/node/runtime/contract/Slices.ts"
import * as State from "../../../src/node/runtime/step/State.ts"
import { setOf } from "../gossip/Sets.ts"
import {
  caughtUp,
  joining,
  leaving,
  type Message,
  only,
  outline,
  peers,
  type ScriptedNode,
  times
} from "../gossip/transitions/ScriptedNode.ts"

/** A peer acknowledges the node's last request or offer. */
const acknowledge = (node: ScriptedNode, peer = "n2", durable = false) => {
  const ack = node.sent.findLast((message) => "ack" in message)?.["ack"] ?? assert.fail("no ack was asked for")
  const id = typeof ack === "object" && "id" in ack ? Number(ack["id"]) : Number(ack)
  node.receive(peer, { type: "gossip_ack", id, durable })
}

const valuesOf = (messages: ReadonlyArray<Message>) => only("list", messages).map(({ values }) => values)

/** Lets time pass until the node may leave, and returns how long that took. */
const drainMs = (node: ScriptedNode) => {
  const beganMs = node.nowMs
  while (node.health.isDraining && node.nowMs < beganMs + 10_000) node.wait(50)
  return node.nowMs - beganMs
}

describe("publishing", () => {
  it("an idle node publishes a write at once, and asks one peer to acknowledge it", () => {
    const node = caughtUp()
    node.wait(27)
    const [list] = node.write("a")
    assert.deepInclude(list, {
      to: "all",
      values: ["a"],
      meeting: node.wallMs - 7,
      wait: 7,
      ack: { id: node.nowMs, by: "n2" }
    })
    node.wait(100)
    assert.isEmpty(node.write("a"))
  })

  it.each([
    { last: 1, next: 50, lingerMs: 4 },
    { last: 50, next: 2, lingerMs: 8 },
    { last: 25, next: 25, lingerMs: 40 },
    { last: 400, next: 400, lingerMs: 80 }
  ])(
    "after a publish of $last values, a batch of $next values waits $lingerMs ms before it is published",
    ({ last, lingerMs, next }) => {
      const node = caughtUp()
      node.write(...Arr.range(1, last))
      node.write(...Arr.range(-next, -1))
      assert.deepStrictEqual(times("list", node.wait(100)), [`${lingerMs} all`])
    }
  )

  it.each([true, false])("a batch is published as soon as it reaches 64 KiB (more input follows: %s)", (more) => {
    const node = caughtUp()
    node.write(0)
    node.more = more
    assert.isEmpty(node.write("x".repeat(32_742)))
    assert.lengthOf(node.write("y".repeat(32_742)), 1)
    assert.isEmpty(node.write("z".repeat(65_509)))
  })

  it("writes of one chunk of input share a publish, which the end of input does not wait for", () => {
    const node = caughtUp()
    node.more = true
    assert.isEmpty([...node.write(1), ...node.write(2)])
    assert.deepStrictEqual(valuesOf(node.apply(Protocol.onEnd)), [[1, 2]])
  })

  it("a write made with Protocol.derive is published, but never counts as undelivered", () => {
    const node = caughtUp()
    assert.lengthOf(
      node.apply((state, env) => Protocol.derive(state, [1], env)),
      1
    )
    assert.strictEqual(node.health.undelivered, 0)
  })

  it.each([
    { changes: { hosts: 2 }, sent: ["list all"] },
    { changes: { profile: "plain" }, sent: ["list all"] },
    { changes: { fanout: 1 }, sent: ["forward n2"] },
    { changes: { profile: "default" }, sent: ["forward n2", "forward n3"] }
  ] as const)("after configure with $changes, a write causes $sent", ({ changes, sent }) => {
    const node = caughtUp()
    node.apply((state, env) => [Protocol.reconfigure(state, { type: "configure", ...changes }, env), []])
    assert.deepStrictEqual(
      outline(node.write(1)).map((line) => line.slice(0, 7)),
      sent.map((line) => line.slice(0, 7))
    )
  })
})

describe("acknowledging", () => {
  const forward = (node: ScriptedNode, by: string, value = "a") =>
    only("gossip_ack", node.receive("n2", { type: "gossip", kind: "forward", values: [value], ack: { id: 7, by } }))

  it("only the peer that was asked acknowledges a write, and it says whether it has a disk", () => {
    assert.isEmpty(forward(caughtUp(), "n3"))
    const acks = [false, true].flatMap((isDurable) => forward(caughtUp({ options: { isDurable } }), "n1"))
    assert.deepStrictEqual(
      acks.map(({ durable, id, to }) => [to, id, durable]),
      [
        ["n2", 7, undefined],
        ["n2", 7, true]
      ]
    )
  })

  it("a node does not acknowledge a peer's write that exceeds its memory limit", () => {
    assert.isEmpty(forward(caughtUp({ options: { maxHeapBytes: 100 } }), "n1", "x".repeat(1000)))
  })

  it.each([true, false])("a node that is leaving acknowledges and pulls only if it has a disk: %s", (isDurable) => {
    const node = caughtUp()
    node.drain(isDurable)
    const sent = [...forward(node, "n1"), ...node.receive("n2", { type: "gossip_offer", ack: 1 })]
    assert.deepStrictEqual(outline(sent), isDurable ? ["gossip_ack n2", "gossip_pull n2"] : [])
  })
})

describe("retransmission", () => {
  it("a write is retransmitted after a second, and then with a backoff of up to eight", () => {
    const node = caughtUp()
    node.write("a")
    assert.deepStrictEqual(times("list", node.wait(24_000)), [
      "1000 all",
      "2000 all",
      "4000 all",
      "8000 all",
      "16000 all",
      "24000 all"
    ])
    assert.deepStrictEqual([node.lagMs, Protocol.unconfirmedCount(node.state)], [24_000, 1])
    acknowledge(node)
    assert.deepStrictEqual([only("list", node.wait(10_000)), node.lagMs], [[], 0])
    node.write("b")
    assert.deepStrictEqual(times("list", node.wait(4000)), ["1000 all", "2000 all", "4000 all"])
  })

  it("a node that does not publish first waits for a meeting, and then forwards the write to one peer", () => {
    const node = caughtUp({ options: { publishes: false } })
    node.write("a")
    assert.deepStrictEqual(times("forward", node.wait(1200)), ["1150 n2"])
  })

  it("a write that is not overdue is not retransmitted with one that is", () => {
    const node = caughtUp()
    node.write("a")
    node.wait(1)
    node.write("b")
    assert.deepStrictEqual(valuesOf(node.wait(2000)), [["b"], ["a"], ["a", "b"]])
  })

  it("an acknowledgement in time neither hastens a retransmission nor causes backoff", () => {
    const node = caughtUp()
    node.write("a")
    node.nowMs += 500
    const first = node.sent.at(-1)
    node.write("b")
    node.receive("n2", { type: "gossip_ack", id: node.nowMs - 500 })
    assert.deepInclude(first, { ack: { id: node.nowMs - 500, by: "n2" } })
    assert.deepStrictEqual(times("list", node.wait(2500)), ["1500 all", "2500 all"])
  })

  it("a retransmission has one page, and the next follows its acknowledgement at once", () => {
    const node = caughtUp({ settings: { message_values: 2 } })
    node.write(1, 2, 3, 4, 5)
    assert.deepStrictEqual(valuesOf(node.wait(1000)), [[1, 2]])
    acknowledge(node)
    assert.deepStrictEqual([valuesOf(node.wait(999)), valuesOf(node.wait(1))], [[[3, 4]], [[3, 4]]])
  })

  it.each([
    { length: 10_000, count: 14 },
    { length: 200_000, count: 9 }
  ])("one retransmission carries $count values if each has $length bytes", ({ count, length }) => {
    const node = caughtUp()
    node.write(...Arr.makeBy(15, (index) => `${index}`.padEnd(length)))
    assert.lengthOf(valuesOf(node.wait(1000)).flat(), count)
  })

  it("nothing is retransmitted without a connection, and everything at once with a new one", () => {
    const node = caughtUp()
    node.write("a")
    node.wait(4000)
    node.update({ isConnected: false })
    assert.isEmpty(node.wait(10_000))
    node.update({ isConnected: true, connects: 2 })
    assert.deepStrictEqual(times("list", node.wait(1000)), ["0 all", "1000 all"])
  })

  it("a node that took writes while alone asks its first peer to pull them, and does not retransmit them", () => {
    const node = joining({}, {}, ["n1"])
    node.write("a")
    node.wait(5000)
    assert.deepStrictEqual([node.health.undelivered, node.lagMs], [0, 0])
    node.update({}, ["n1", "n2"])
    const sent = node.wait(3000)
    assert.deepStrictEqual([times("gossip_offer", sent), only("list", sent)], [["0 n2", "1000 n2", "3000 n2"], []])
    assert.deepStrictEqual([node.health.undelivered, node.lagMs], [1, 3000])
  })

  it("a node asks a peer to pull its replayed data only after its own pull, or when it shuts down", () => {
    const staying = joining({ store: setOf([1]) })
    const draining = joining({ store: setOf([1]) })
    assert.isEmpty(only("gossip_offer", staying.wait(500)))
    staying.page()
    assert.deepStrictEqual(times("gossip_offer", staying.wait(500)), ["500 n2"])
    assert.deepStrictEqual(outline(draining.drain(true)), ["gossip_offer n2"])
  })
})

describe("copies at peers without a disk", () => {
  /** n2 has acknowledged two writes, one by one. */
  const withCopies = (durable = false, nodes = ["n1", "n2", "n3"]) => {
    const node = caughtUp({}, peers({ n2: true, n3: true }), nodes)
    for (const value of ["a", "b"]) {
      node.write(value)
      acknowledge(node, "n2", durable)
      node.wait(10)
    }
    assert.strictEqual(node.health.undelivered, 0)
    return node
  }

  it.each([
    { event: "stays", link: {}, nodes: ["n1", "n2"], undelivered: 0 },
    { event: "leaves", link: {}, nodes: ["n1", "n3"], undelivered: 2 },
    { event: "restarts", link: peers({ n2: true }, "second"), nodes: ["n1", "n2"], undelivered: 2 }
  ])(
    "if the diskless peer that acknowledged two writes $event, $undelivered are undelivered; with a disk, none",
    (given) => {
      const counts = [false, true].map((durable) => {
        const node = withCopies(durable)
        node.update(given.link, given.nodes)
        node.update()
        return node.health.undelivered
      })
      assert.deepStrictEqual(counts, [given.undelivered, 0])
    }
  )

  it.each([true, false])("the acknowledgement of a peer that has left counts only if it has a disk: %s", (durable) => {
    const node = caughtUp()
    node.write("a")
    acknowledge(node, "gone", durable)
    assert.strictEqual(node.health.undelivered, durable ? 0 : 1)
  })

  it.each([
    { nodes: ["n1", "n2"], hasLostPeers: true, isLeaving: true, undelivered: 2 },
    { nodes: ["n1", "n2"], hasLostPeers: true, isLeaving: false, undelivered: 0 },
    { nodes: ["n1", "n2"], hasLostPeers: false, isLeaving: true, undelivered: 0 },
    { nodes: ["n1", "n2", "n3"], hasLostPeers: true, isLeaving: true, undelivered: 0 }
  ])(
    "its backup peer's offer (leaving: $isLeaving) makes $undelivered writes undelivered ($nodes, lost: $hasLostPeers)",
    ({ hasLostPeers, isLeaving, nodes, undelivered }) => {
      const node = withCopies(false, nodes)
      node.update({ hasLostPeers })
      node.receive("n2", { type: "gossip_offer", ack: 1, leaving: isLeaving })
      assert.strictEqual(node.health.undelivered, undelivered)
    }
  )

  it.each([true, false])(
    "during shutdown, writes that a departed peer acknowledged are undelivered only if a peer was declared dead: %s",
    (hasLostPeers) => {
      const node = withCopies()
      node.drain()
      node.update({ hasLostPeers }, ["n1", "n3"])
      assert.strictEqual(node.health.undelivered, hasLostPeers ? 2 : 0)
    }
  )
})

describe("a cluster that may have a disk", () => {
  const withDisk = (current: boolean) => ({
    clusterMayHaveDisk: true,
    peers: new Map([
      ["n2", { process: "first", current: true, isDurable: false }],
      ["n3", { process: "first", current, isDurable: true }]
    ])
  })

  it.each([
    { isReady: true, ack: { by: "n3" } },
    { isReady: false, ack: { by: "n2", unsaved: 1 } }
  ])("a node in memory asks for the acknowledgement $ack if the disk is ready: $isReady", ({ ack, isReady }) => {
    const node = caughtUp({}, withDisk(isReady))
    assert.deepStrictEqual(node.write("a")[0]?.["ack"], { id: node.nowMs, ...ack })
  })

  it.each([
    { joiners: [], waitsMs: 0 },
    { joiners: ["n2"], waitsMs: 3000 }
  ])("a disk that leaves with all the data ends a drain after $waitsMs ms, with the joiners $joiners", (given) => {
    const node = caughtUp({}, { ...withDisk(true), joiners: given.joiners })
    node.write("a")
    node.drain()
    node.receive("n3", { type: "gossip_ack", id: 0, durable: true, digest: node.state.gossip.store.digest })
    assert.strictEqual(drainMs(node), given.waitsMs)
  })

  it("a leaving node asks the disk first, and then any peer, because the disk may just have crashed", () => {
    const node = caughtUp({}, withDisk(true))
    node.write("a")
    assert.deepStrictEqual(times("gossip_offer", [...node.drain(), ...node.wait(250)]), ["0 n3", "250 n2"])
  })

  it.each([
    { surplus: 0, undelivered: 0 },
    { surplus: -1, undelivered: 1 }
  ])("if a leaving disk has $surplus more items, the last node waits for $undelivered writes", (given) => {
    const node = caughtUp({}, withDisk(false))
    node.write("a")
    acknowledge(node)
    const { count, sum } = node.state.gossip.store.digest
    node.receive("n3", { type: "gossip_ack", id: 0, durable: true, digest: { count: count + given.surplus, sum } })
    node.update({}, ["n1"])
    node.drain()
    assert.deepStrictEqual([drainMs(node), node.health.undelivered], [3000 * given.undelivered, given.undelivered])
  })

  it("a leaving node reports unsaved writes if a disk that looks ready does not acknowledge them", () => {
    const node = caughtUp({}, withDisk(true))
    node.receive("n2", { type: "gossip", kind: "forward", values: [1, 2], ack: { id: 7, by: "n1", unsaved: 2 } })
    node.drain()
    assert.deepStrictEqual([drainMs(node), node.health.undelivered], [3000, 2])
  })

  it("a node that ends without a drain counts the unsaved writes that it has acknowledged for a peer", () => {
    const node = caughtUp({}, withDisk(false))
    const forward = { type: "gossip", kind: "forward", values: [1, 2], ack: { id: 7, by: "n1", unsaved: 2 } } as const
    for (const _ of [1, 2]) node.receive("n2", forward)
    assert.deepStrictEqual([node.health.undelivered, Delivery.undrainedCount(node.state)], [0, 2])
  })
})

describe("a drain", () => {
  it.each([
    { isDurable: false, timeoutMs: 3000 },
    { isDurable: true, timeoutMs: 400 }
  ])("a drain (disk: $isDurable) repeats a write four times a second, and gives up after $timeoutMs ms", (given) => {
    const node = caughtUp()
    node.write("a")
    const sent = [...node.drain(given.isDurable), ...node.wait(250)]
    assert.deepStrictEqual(times("list", sent), ["0 all", "250 all"])
    assert.deepStrictEqual([250 + drainMs(node), node.readiness], [given.timeoutMs, "shutting-down"])
    assert.isEmpty(only("list", node.wait(5000)))
  })

  it("a node without a disk offers its data even if all its writes are acknowledged, but does not wait long", () => {
    const node = caughtUp({ store: setOf([1]) }, peers({ n2: true }))
    assert.deepInclude(node.drain()[0], { is: "gossip_offer", leaving: true })
    assert.deepStrictEqual(
      [node.health.undelivered, times("gossip_offer", node.wait(250)), drainMs(node)],
      [0, ["250 n2"], 150]
    )
  })

  it("a node with a disk, without data or without a connection has nothing to offer, and leaves at once", () => {
    const store = setOf([1])
    const durable = caughtUp({ store })
    const empty = caughtUp()
    const disconnected = caughtUp({ store })
    disconnected.update({ isConnected: false })
    assert.isEmpty([...durable.drain(true), ...empty.drain(), ...disconnected.drain()])
    assert.deepStrictEqual([durable, empty, disconnected].map(drainMs), [0, 0, 0])
  })

  it("at shutdown, if no peer has caught up, all of a node's data is undelivered until a peer acknowledges it", () => {
    const node = caughtUp({ store: setOf([1, 2]) }, peers({ n2: false }))
    node.write(3)
    acknowledge(node)
    node.wait(10)
    node.write(4)
    const [list] = node.drain()
    assert.strictEqual(node.health.undelivered, 4)
    acknowledge(node)
    assert.deepStrictEqual([node.health.undelivered, node.health.isDraining], [1, true])
    node.receive("n2", { type: "gossip_ack", id: Number(Object(list?.["ack"]).id) })
    assert.deepStrictEqual([node.health.undelivered, node.health.isDraining], [0, false])
  })

  it("a node that shuts down before it has caught up does not count the data that it pulled as undelivered", () => {
    const node = joining({}, peers({ n2: false }))
    node.page({ messages: [1], ...leaving(1) })
    node.drain()
    assert.strictEqual(node.health.undelivered, 0)
  })

  it("pulls by a peer that is out of memory do not prolong a node's shutdown", () => {
    const full = joining({ options: { maxHeapBytes: 100 } })
    full.receive("n2", { type: "gossip", kind: "forward", values: ["x".repeat(1000)] })
    full.page(leaving(1))
    assert.isTrue(full.request["full"])
    const node = caughtUp()
    node.write(1)
    node.drain()
    node.wait(300)
    node.receive("n2", { type: "gossip_pull", id: 1, buckets: [[1, 0, 0]], full: true })
    assert.strictEqual(drainMs(node), 2700)
  })

  it.each([
    { isDurable: false, buckets: [[1, 0, 0]], leftMs: 3000 },
    { isDurable: false, buckets: [], leftMs: 2700 },
    { isDurable: true, buckets: [[1, 0, 0]], leftMs: 100 }
  ] as const)(
    "a node that is shutting down (disk: $isDurable) waits $leftMs ms more after a peer pulls the buckets $buckets",
    (given) => {
      const node = caughtUp()
      node.write("a")
      node.drain(given.isDurable)
      node.wait(300)
      node.receive("n2", { type: "gossip_pull", id: 1, buckets: given.buckets })
      assert.strictEqual(drainMs(node), given.leftMs)
    }
  )

  it("a drain that has given up does not begin again when a peer pulls", () => {
    const node = caughtUp()
    node.write("a")
    node.drain()
    drainMs(node)
    node.receive("n2", { type: "gossip_pull", id: 1, buckets: [[1, 0, 0]] })
    assert.isFalse(node.health.isDraining)
  })

  it.each([
    { link: {}, undelivered: 0 },
    { link: { hasLostPeers: true }, undelivered: 1 },
    { link: { isDiscovered: false }, undelivered: 1 },
    { link: { isConnected: false }, undelivered: 1 }
  ])(
    "if the last peer goes during a shutdown, and the link reports $link, $undelivered writes stay undelivered",
    ({ link, undelivered }) => {
      const node = caughtUp()
      node.write("a")
      node.drain()
      node.update(link, ["n1"])
      assert.deepStrictEqual([node.health.undelivered, node.health.isDraining], [undelivered, undelivered > 0])
    }
  )
})

describe("the last complete copy", () => {
  /** A node with two values that it did not write itself. n2 says that it is ready. */
  const withJoiners = (joiners = ["n3"], nodes = ["n1", "n2", "n3"]) =>
    caughtUp({ store: setOf([1, 2]) }, { ...peers({ n2: true, n3: false }), joiners, epoch: 1 }, nodes)

  it.each([
    { situation: "a ready peer does not answer", link: {}, nodes: undefined },
    { situation: "NATS is away", link: { isConnected: false }, nodes: undefined },
    { situation: "it is catching up after a reconnect", link: { connects: 2 }, nodes: undefined },
    { situation: "all peers were declared dead", link: { hasLostPeers: true }, nodes: ["n1"] },
    { situation: "its last live peer has left", link: {}, nodes: ["n1"] }
  ])("if $situation, a leaving node waits 3 s and reports a loss only if it knows of a joiner", ({ link, nodes }) => {
    const needed = withJoiners()
    const unneeded = withJoiners([])
    for (const node of [needed, unneeded]) {
      node.update({ ...link, epoch: 2 }, nodes)
      node.drain()
      node.update({ epoch: 3 })
    }
    assert.deepStrictEqual([drainMs(needed), needed.health.undelivered], [3000, 2])
    assert.isAtMost(drainMs(unneeded), 400)
    assert.strictEqual(unneeded.health.undelivered, 0)
  })

  it.each(["n2", "n3"])("a handover goes to a ready peer and a joiner, and ends when %s acknowledges it", (peer) => {
    const node = withJoiners(["n3"], ["n1", "n4", "n5", "n2", "n3"])
    assert.deepStrictEqual(outline(node.drain()), ["gossip_offer n2", "gossip_offer n3"])
    acknowledge(node, peer)
    assert.include(node.health, { undelivered: 0, isDraining: false })
  })

  it("a node that began to leave while NATS was away offers its data when it has reconnected", () => {
    const node = withJoiners()
    node.update({ isConnected: false })
    assert.isEmpty([...node.drain(), ...node.wait(1000)])
    node.update({ isConnected: true, connects: 2 })
    assert.include(times("gossip_offer", node.wait(1)), "0 n3")
  })

  it.each([
    { before: [], after: ["n3"], leftMs: 3000, undelivered: 2 },
    { before: ["n3"], after: [], leftMs: 400, undelivered: 0 }
  ])("if the joiners change from $before to $after during a drain, it has $leftMs ms left", (given) => {
    for (const epoch of [1, 2]) {
      const node = withJoiners(given.before)
      node.drain()
      node.wait(300)
      node.update({ joiners: given.after, epoch })
      assert.deepStrictEqual([drainMs(node), node.health.undelivered], [given.leftMs, given.undelivered])
    }
  })

  it("a node with a disk, without data or in its own initial sync does not wait for a joiner", () => {
    const link = { joiners: ["n3"] }
    const durable = withJoiners()
    const empty = caughtUp({}, link)
    const partial = joining({}, link)
    partial.page({ messages: [1], ...leaving(1) })
    for (const node of [durable, empty, partial]) {
      node.drain(node === durable)
      assert.isAtMost(drainMs(node), 400)
      assert.strictEqual(node.health.undelivered, 0)
    }
  })

  it("while a joining node copies from one stopping peer, its pulls keep a second stopping peer waiting", () => {
    const joiner = joining()
    joiner.page({ messages: [1], ...leaving(1) })
    const offer = { type: "gossip_offer", ack: 1, leaving: true } as const
    assert.isEmpty([...joiner.receive("n2", offer), ...joiner.receive("n3", { ...offer, leaving: false })])
    const [keepalive] = joiner.receive("n3", offer)
    assert.include(keepalive, { to: "n3", is: "gossip_pull" })
    const second = withJoiners()
    second.drain()
    second.wait(2000)
    second.receive("n3", JSON.parse(JSON.stringify(keepalive)))
    assert.strictEqual(drainMs(second), 3000)
  })

  it.each([
    { situation: "no write is pending", joiners: [], nodes: undefined, writes: [], count: 0 },
    { situation: "a write is pending", joiners: [], nodes: undefined, writes: ["a"], count: 1 },
    { situation: "it is alone with a write", joiners: [], nodes: ["n1"], writes: ["a"], count: 1 },
    { situation: "a joiner lacks its data", joiners: ["n3"], nodes: undefined, writes: ["a"], count: 3 }
  ])(
    "if $situation, a node that ends without a drain counts the same loss as a drain without a connection",
    ({ count, joiners, nodes, writes }) => {
      const node = withJoiners(joiners)
      node.update({}, nodes)
      for (const value of writes) node.write(value)
      assert.strictEqual(Delivery.undrainedCount(node.state), count)
      assert.isTrue(LastCopy.isDropped(node.state, 2))
      node.update({ isConnected: false })
      node.drain()
      drainMs(node)
      assert.strictEqual(node.health.undelivered, count)
      // The drain reports that loss itself.
      assert.strictEqual(Delivery.undrainedCount(node.state), 0)
    }
  )

  it("a node that is ended in the middle of its drain counts its data as dropped, although a peer was ready", () => {
    const node = withJoiners([])
    const droppedValues = () => {
      const slices = Slices.set(Slices.empty, { name, initial: node.state }, node.state)
      const identity = { self: "n1", nodes: ["n1", "n2", "n3"] }
      return droppedCounts({ ...State.initial, identity, slices, health: node.health }).values
    }
    node.drain()
    assert.strictEqual(droppedValues(), 2)
    drainMs(node)
    assert.strictEqual(droppedValues(), 0)
  })

  it("a leaving node counts its data as dropped only if no peer has taken it or is ready", () => {
    const node = withJoiners([])
    node.drain()
    assert.isFalse(LastCopy.isDropped(node.state, 2))
    node.update(peers({ n2: false, n3: false }))
    assert.isTrue(LastCopy.isDropped(node.state, 2))
    acknowledge(node)
    assert.isFalse(LastCopy.isDropped(node.state, 2))
  })
})

describe("a node in memory whose writes have overflowed", () => {
  /** Returns the id with which each of 15 large writes has asked for its acknowledgement. */
  const overflow = (node: ScriptedNode): ReadonlyArray<number> =>
    Arr.range(1, 15).flatMap((index) => {
      const [list] = node.write(`${index}`.padEnd(900_000, "x"))
      return list?.["ack"] === undefined ? [] : [Number(Reflect.get(Object(list["ack"]), "id"))]
    })

  it("a leaving node waits while a peer acknowledges requests that it has forgotten, and then for 3 s", () => {
    const node = caughtUp()
    const ids = overflow(node)
    node.drain()
    for (const id of ids.slice(0, 4)) {
      node.wait(2000)
      assert.isTrue(node.health.isDraining)
      node.receive("n2", { type: "gossip_ack", id, durable: true })
    }
    assert.strictEqual(drainMs(node), 3000)
    assert.strictEqual(node.health.undelivered, 15)
  })

  it("an acknowledgement that answers no request of a leaving node does not keep it waiting", () => {
    const node = caughtUp()
    overflow(node)
    node.drain()
    node.wait(2000)
    node.receive("n2", { type: "gossip_ack", id: Number.MAX_SAFE_INTEGER, durable: true })
    assert.strictEqual(drainMs(node), 1000)
  })
})

it("a node reports no more lost writes than it has, although peers have reported the same writes to it", () => {
  const node = caughtUp({}, { clusterMayHaveDisk: true })
  node.write("a", "b", "c")
  node.receive("n2", { type: "gossip_offer", unsaved: 3 })
  node.drain()
  assert.strictEqual(node.health.undelivered, 3)
})

it("a leaving node in memory waits for the last digest of a leaving disk that is still storing", () => {
  const disk = caughtUp({ options: { isDurable: true } })
  const holder = caughtUp({}, { clusterMayHaveDisk: true })
  const publish = (node: ScriptedNode, value: string) =>
    node.receive("n3", { type: "gossip", kind: "list", values: [value], meeting: node.wallMs, wait: 0 })
  const values = ["a", "b", "c"]
  for (const value of values) publish(holder, value)
  holder.receive("n3", { type: "gossip_offer", unsaved: 3 })
  holder.drain()
  disk.drain(true)
  for (const value of values) {
    holder.wait(2000)
    assert.isTrue(holder.health.isDraining)
    assert.deepStrictEqual(outline(publish(disk, value)), ["gossip_ack all"])
    assert.isEmpty(publish(disk, value))
    holder.receive("n2", { type: "gossip_ack", id: 0, durable: true, digest: disk.state.gossip.store.digest })
  }
  assert.include(holder.health, { isDraining: false, undelivered: 0 })
})

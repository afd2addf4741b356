/**
 * The lease by which a node is current, its renewal, and the comparisons that bring proofs.
 */
import { assert, describe, it } from "@effect/vitest"
import { tooLargeLabels } from "../../../src/node/replication/Freshness.ts"
import { assertMentions } from "../../Mentions.ts"
import { setOf } from "../gossip/Sets.ts"
import {
  caughtUp,
  joining,
  leaving,
  only,
  outline,
  peers,
  ScriptedNode,
  times
} from "../gossip/transitions/ScriptedNode.ts"

const ready = peers({ n2: true, n3: true })

/** The node's readiness after each of these waits. */
const readinessAfter = (node: ScriptedNode, ...waitsMs: ReadonlyArray<number>) =>
  waitsMs.map((waitMs) => (node.wait(waitMs), node.readiness))

describe("the lease", () => {
  it("an equal digest keeps a node up to date for 5 s from its timestamp, even if an older digest follows", () => {
    const node = caughtUp({}, ready)
    node.wait(2000)
    node.compare("n2", undefined, 500)
    node.compare("n3", undefined, 1500)
    assert.strictEqual(node.health.currentUntilMs, node.nowMs + 4500)
    assert.deepStrictEqual(readinessAfter(node, 4499, 1), ["current", "isolated"])
  })

  it("a node stays up to date while no peer is ready, and gets a full 5 s lease when a peer becomes ready", () => {
    const node = caughtUp({}, peers({ n2: false, n3: false }))
    node.wait(60_000)
    node.update(ready)
    node.wait(1000)
    node.update(ready)
    assert.deepStrictEqual(readinessAfter(node, 3999, 1), ["current", "isolated"])
  })

  it.each([
    { jumpMs: 999, readiness: "current" },
    { jumpMs: 1000, readiness: "isolated" },
    { jumpMs: -20_000, readiness: "current" }
  ])("after a wall clock jump of $jumpMs ms a node is $readiness, and an equal digest makes it up to date", (given) => {
    const node = caughtUp({}, ready)
    node.nowMs += 10
    node.wallLeadMs += given.jumpMs
    node.update()
    assert.strictEqual(node.readiness, given.readiness)
    node.compare("n2", undefined, node.wallMs - node.state.gossip.clock.timeMs)
    assert.strictEqual(node.readiness, "current")
  })

  it("a pull that began before the machine was suspended does not make the node up to date afterwards", () => {
    const node = caughtUp({}, ready)
    node.receive("n2", { type: "gossip_offer" })
    node.nowMs += 10
    node.wallLeadMs += 20_000
    node.page()
    assert.strictEqual(node.readiness, "isolated")
  })

  it("a node that was cut off from all peers is not up to date until it receives an equal digest", () => {
    const node = caughtUp({}, ready)
    node.update({ isIsolated: true, ...peers({}) }, ["n1"])
    node.update({ isIsolated: false, ...ready }, ["n1", "n2", "n3"])
    assert.strictEqual(node.readiness, "isolated")
    node.compare("n2")
    assert.strictEqual(node.readiness, "current")
  })

  it("a node whose lease has expired reports catching-up for 10 s after a peer's digest shows more values", () => {
    const node = caughtUp({}, ready)
    node.wait(6000)
    node.compare("n3", 1)
    assertMentions(node.health.notCurrent ?? "", "behind", "n3")
    assert.deepStrictEqual(
      [9999, 1].map((ms) => (node.wait(ms), node.health.readiness?.state)),
      ["catching-up", "isolated"]
    )
  })

  it.each([
    { surplus: -1, readiness: "isolated" },
    { surplus: 0, readiness: "catching-up" }
  ])(
    "a node whose lease has expired is $readiness after an unequal digest whose count differs by $surplus",
    ({ readiness, surplus }) => {
      const node = caughtUp({ store: setOf([1]) }, ready)
      node.wait(6000)
      node.compare("n3", surplus)
      assert.strictEqual(node.readiness, readiness)
    }
  )

  it("a node that agrees with one peer is not current once another has been ahead for three seconds", () => {
    const node = caughtUp({}, ready)
    const after = (waitMs: number) => {
      node.wait(waitMs)
      node.compare("n3", 1)
      node.compare("n2")
      return node.readiness
    }
    assert.deepStrictEqual([0, 2999, 1].map(after), ["current", "current", "isolated"])
    assertMentions(node.health.notCurrent ?? "", "n3", "link")
    node.compare("n3")
    assert.strictEqual(node.readiness, "current")
  })

  it("a publish that arrives 20 s late leaves a node out of date until its sender sends a recent equal digest", () => {
    const node = caughtUp({}, ready)
    node.wait(30_000)
    node.compare("n2")
    const { count, sum } = node.state.gossip.store.digest
    const earlier = { ago: 100, count, sum }
    node.receive("n3", { type: "gossip", kind: "list", values: ["a"], meeting: node.wallMs - 20_000, wait: 0, earlier })
    assert.strictEqual(node.readiness, "isolated")
    node.compare("n3")
    assert.strictEqual(node.readiness, "current")
  })

  it.each([
    { tookMs: 3000, readiness: "current" },
    { tookMs: 3001, readiness: "isolated" }
  ])("after a pull that took $tookMs ms, from a peer whose writes arrive late, a node is $readiness", (given) => {
    const node = caughtUp({}, ready)
    node.receive("n3", { type: "gossip_offer" })
    // The node does not get to its timers, so the pull does not time out.
    node.nowMs += given.tookMs
    node.compare("n2")
    node.receive("n3", { type: "gossip", kind: "list", values: ["a"], meeting: node.wallMs - 30_000, wait: 0 })
    node.page()
    assert.strictEqual(node.readiness, given.readiness)
  })

  it.each([
    { agoMs: 86_400_000, readiness: "isolated" },
    { agoMs: 86_400_001, readiness: "current" }
  ])(
    "a publish dated $agoMs ms ago leaves a node $readiness: a delay of over a day counts as a wrong clock",
    (given) => {
      const node = caughtUp({}, ready)
      node.receive("n3", { type: "gossip", kind: "list", values: ["a"], meeting: node.wallMs - given.agoMs, wait: 0 })
      assert.strictEqual(node.readiness, given.readiness)
    }
  )

  it("a node reports a peer's values that exceed max_payload until that peer's digest equals its own", () => {
    const node = joining({}, ready)
    node.page({ omitted: 1, omitted_labels: ["large"] })
    node.compare("n3", 1)
    node.compare("n3")
    assertMentions(node.health.notCurrent ?? "", "n2", "max_payload")
    node.compare("n2")
    assert.isEmpty(tooLargeLabels(node.state))
  })

  it.each([
    { agoMs: 5000, sent: [], readiness: "isolated" },
    { agoMs: 5001, sent: ["gossip_pull n2"], readiness: "catching-up" },
    { agoMs: -2 * 86_400_000, sent: ["gossip_pull n2"], readiness: "isolated" }
  ])("an equal digest dated $agoMs ms ago renews no lease: the node sends $sent and is $readiness", (given) => {
    const node = caughtUp({}, ready)
    node.wait(6000)
    assert.deepStrictEqual(
      [outline(node.compare("n2", undefined, given.agoMs)), node.readiness],
      [given.sent, given.readiness]
    )
  })
})

describe("a peer's backlog", () => {
  /** n3 has sent a first page, and has then been silent for a minute. n2 agrees with the node. */
  const interrupted = (count: number) => {
    const node = caughtUp({}, ready)
    node.receive("n3", { type: "gossip_offer" })
    node.page({ messages: [1], digest: { count, sum: 1 }, ...leaving(1) })
    node.update(peers({ n2: true, n3: "silent" }))
    node.wait(60_000)
    node.compare("n2")
    return node
  }

  it("after an interrupted pull of many writes, a node is not up to date until that peer leaves the membership", () => {
    const node = interrupted(100_000)
    assertMentions(node.health.notCurrent ?? "", "n3")
    node.update(peers({ n2: true }), ["n1", "n2"])
    assert.strictEqual(node.readiness, "current")
  })

  it("after an interrupted pull of many writes, only a pull from a peer that has them makes a node up to date", () => {
    const node = interrupted(100_000)
    node.update(ready)
    const pullFrom = (peer: string) => (node.receive(peer, { type: "gossip_offer" }), node.page(), node.readiness)
    assert.deepStrictEqual(["n2", "n3"].map(pullFrom), ["isolated", "current"])
  })

  it.each([
    { rest: [2], readiness: "current" },
    { rest: [3, 4], readiness: "isolated" }
  ])(
    "a node that missed the value 2 in an interrupted pull, and pulls $rest from another peer, is $readiness",
    ({ readiness, rest }) => {
      const node = caughtUp({}, ready)
      const { digest } = setOf([1, 2])
      node.receive("n3", { type: "gossip_offer" })
      node.page({ digest, ...leaving(2) })
      node.page({ digest, messages: [1], covered: 1 })
      node.update(peers({ n2: true, n3: "silent" }))
      node.receive("n2", { type: "gossip_offer" })
      node.page({ messages: rest })
      assert.strictEqual(node.readiness, readiness)
    }
  )

  it("a node stays up to date if an interrupted pull missed only a few writes of an unresponsive peer", () => {
    assert.strictEqual(interrupted(2).readiness, "current")
  })
})

describe("the renewal of the lease", () => {
  const answer = (node: ScriptedNode, fields = {}) =>
    node.receive("n3", {
      type: "gossip_page",
      id: 0,
      covered: 0,
      messages: [],
      splits: [],
      digest: node.digest(),
      current: true,
      ...fields
    })

  it("after 3 s, a node with two peers asks the ready peer to renew its lease, twice a second", () => {
    const node = caughtUp({}, peers({ n2: true, n3: true }))
    node.update(peers({ n2: false, n3: true }))
    assert.deepStrictEqual(times("renewal", node.wait(4000)), ["3000 n3", "3500 n3", "4000 n3"])
  })

  it("a node with many peers asks for a lease renewal four times a second", () => {
    const node = caughtUp({}, peers(Object.fromEntries([2, 3, 4, 5, 6, 7].map((index) => [`n${index}`, true]))))
    assert.deepStrictEqual(times("renewal", node.wait(3500)), ["3000 n2", "3250 n2", "3500 n2"])
  })

  it("a node requests the digest of a peer whose writes arrive late, and is up to date once the digests match", () => {
    const node = caughtUp({}, ready)
    node.receive("n3", { type: "gossip", kind: "list", values: ["a"], meeting: node.wallMs - 7000, wait: 0 })
    assert.deepStrictEqual([times("renewal", node.wait(600)), node.readiness], [["0 n3", "500 n3"], "isolated"])
    answer(node, { confirmed: node.digest() })
    assert.deepStrictEqual([times("renewal", node.wait(1000)), node.readiness], [[], "current"])
  })

  it("a node requests no digest from a peer whose writes arrive late, if repair is off", () => {
    const node = joining({ settings: { repair_interval_ms: 0 } }, ready)
    if (node.state.gossip.pull !== undefined) node.page()
    node.receive("n3", { type: "gossip", kind: "list", values: ["a"], meeting: node.wallMs - 7000, wait: 0 })
    assert.isEmpty(times("renewal", node.wait(2000)))
  })

  it("a node requests no digest from a peer that is ahead only by a value too large to send", () => {
    const node = joining({}, ready)
    node.page({ omitted: 1, omitted_labels: ["large"] })
    assert.isEmpty(times("renewal", node.wait(2000)))
  })

  it("a node whose lease needs renewal asks any ready peer, not only a peer that is ahead", () => {
    const node = caughtUp({}, ready)
    node.receive("n3", { type: "gossip", kind: "list", values: ["a"], meeting: node.wallMs - 7000, wait: 0 })
    assert.deepStrictEqual(times("renewal", node.wait(3000)).slice(-2), ["2500 n3", "3000 n2"])
  })

  it("a lease renewal that is dated in the future still lasts only 5 s", () => {
    const node = caughtUp({}, ready)
    answer(node, { confirmed: node.digest(-2 * 86_400_000) })
    assert.strictEqual(node.health.currentUntilMs, node.nowMs + 5000)
  })

  it("a peer's answer with an equal digest renews a node's lease for 5 s", () => {
    const node = caughtUp({}, ready)
    node.wait(3000)
    assert.isEmpty(answer(node, { confirmed: node.digest() }))
    assert.strictEqual(node.health.currentUntilMs, node.nowMs + 5000)
  })

  it.each(["another digest", "no digest"])(
    "if a peer answers a lease renewal with %s, the node pulls from it, and then asks it to pull back",
    (what) => {
      const node = caughtUp({}, ready)
      const fields = what === "no digest" ? {} : { confirmed: { ...node.digest(), count: 1 } }
      assert.deepStrictEqual(outline(answer(node, fields)), ["gossip_pull n3"])
      assert.deepStrictEqual(outline(node.page({ digest: { count: 1, sum: 1 } })), ["gossip_offer n3"])
    }
  )

  it("a node that is catching up, full or disconnected does not ask", () => {
    const full = caughtUp({ options: { maxHeapBytes: 100 } }, ready)
    const disconnected = caughtUp({}, ready)
    full.receive("n2", { type: "gossip", kind: "forward", values: ["x".repeat(1000)] })
    disconnected.update({ isConnected: false })
    for (const node of [joining({}, ready), full, disconnected]) assert.isEmpty(only("renewal", node.wait(6000)))
  })
})

describe("the comparisons of a node that publishes", () => {
  it("the first member publishes its digest at once and then every 2 s, each time as of 550 ms earlier", () => {
    const node = caughtUp()
    const sent = node.wait(4000)
    assert.deepStrictEqual(times("compare", sent), ["0 all", "2000 all", "4000 all"])
    assert.deepStrictEqual(sent.at(-1)?.["confirmed"], node.digest(550))
  })

  it.each([
    { random: 0, sent: ["313 all", "2813 all"] },
    { random: 0.5, sent: ["516 all", "3266 all"] }
  ])(
    "other members delay their digest by a random time, so that the first member sends first (random: $random)",
    ({ random, sent }) => {
      const node = new ScriptedNode()
      node.random = random
      node.update({}, ["n0", "n1"])
      node.page()
      assert.deepStrictEqual(times("compare", node.wait(3500)), sent)
    }
  )

  it.each([
    { nodes: ["n0", "n1", "n2"], sent: ["2500 all"] },
    { nodes: ["n1", "n2"], sent: ["500 all", "2500 all"] }
  ])(
    "receiving an equal digest postpones the digest of n1, unless n1 is the first of the members $nodes",
    ({ nodes, sent }) => {
      const node = caughtUp({}, {}, nodes)
      node.wait(1500)
      node.compare("n2")
      assert.deepStrictEqual(times("compare", node.wait(2500)), sent)
    }
  )

  it("a membership update triggers a digest comparison only if its epoch or the link's state has changed", () => {
    const node = caughtUp({}, { epoch: 1 }, ["n1", "n2"])
    const compares = (changes: object) => {
      node.wait(10)
      node.update(changes)
      return only("compare", node.wait(10)).length
    }
    assert.deepStrictEqual([{ maxBytes: 5000 }, { epoch: 2 }, { isDiscovered: false }].map(compares), [0, 1, 1])
    assert.strictEqual(node.state.link?.maxBytes, 5000)
  })

  it("during discovery a digest goes to each known peer, and afterwards to all", () => {
    const node = joining({}, { isDiscovered: false })
    assert.deepStrictEqual(times("compare", node.wait(10)), ["0 n2", "0 n3"])
    node.update({ isDiscovered: true })
    assert.deepStrictEqual(times("compare", node.wait(10)), ["0 all"])
  })

  it("a node that is alone, disconnected or in a transfer sends no digest", () => {
    const disconnected = caughtUp()
    const transferring = joining()
    disconnected.update({ isConnected: false })
    transferring.page(leaving(1))
    assert.isEmpty(transferring.compare("n3", -1))
    for (const node of [joining({}, {}, ["n1"]), disconnected, transferring])
      assert.isEmpty(only("compare", node.wait(2500)))
  })

  it("of two nodes that differ, the one with fewer values pulls", () => {
    const sent = [-1, 0, 1].flatMap((surplus) => outline(caughtUp({ store: setOf([1]) }).compare("n2", surplus)))
    assert.deepStrictEqual(sent, ["gossip_offer n2", "gossip_pull n2", "gossip_pull n2"])
  })

  it("with repair switched off, a node compares nothing, and pulls only what it is asked to acknowledge", () => {
    const node = caughtUp({ settings: { repair_interval_ms: 0 } }, ready)
    assert.isEmpty([
      ...node.wait(9000),
      ...node.compare("n2", 1, 6000),
      ...node.receive("n2", { type: "gossip_offer" })
    ])
    assert.strictEqual(node.readiness, "current")
    assert.deepStrictEqual(outline(node.receive("n2", { type: "gossip_offer", ack: 1 })), ["gossip_pull n2"])
  })
})

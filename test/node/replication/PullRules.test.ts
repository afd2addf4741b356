/**
 * The rules of a pull at the node that pulls: whom it asks, for how long it waits, and what the pages mean.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import { digestAsOf } from "../../../src/node/gossip/State.ts"
import { asTable, emptyTable } from "../../../src/service/map/data/Table.ts"
import { scan } from "../../../src/service/map/data/Views.ts"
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
  type ScriptedNode,
  type Setup,
  times
} from "../gossip/transitions/ScriptedNode.ts"

const offer = (node: ScriptedNode, peer: string, fields = {}) => node.receive(peer, { type: "gossip_offer", ...fields })

/** A node that is current, has measured a round trip of this length, and has just asked n2 for a page. */
const repairing = (setup: Setup = {}, roundTripMs = 0) => {
  const node = joining(setup)
  node.wait(roundTripMs)
  node.page()
  offer(node, "n2")
  return node
}

const pulls = (node: ScriptedNode, durationMs: number) => times("gossip_pull", node.wait(durationMs))

const other = { count: 99, sum: 1 }

describe("the timeouts of a pull", () => {
  it("a repair repeats its request twice with backoff, and gives up", () => {
    assert.deepStrictEqual(pulls(repairing(), 20_000), ["1000 n2", "3000 n2"])
  })

  it.each([
    { roundTripMs: 100, messages: ["item"], timeoutMs: 1000 },
    { roundTripMs: 900, messages: [], timeoutMs: 1000 },
    { roundTripMs: 900, messages: ["item"], timeoutMs: 3600 },
    { roundTripMs: 2500, messages: ["item"], timeoutMs: 8000 }
  ])(
    "after a pull response with $messages that took $roundTripMs ms, the next request times out in $timeoutMs ms",
    (given) => {
      const node = repairing({}, 900)
      node.wait(given.roundTripMs)
      node.page({ messages: given.messages, ...leaving(1) })
      assert.strictEqual(pulls(node, 8000)[0], `${given.timeoutMs} n2`)
    }
  )

  it("a repair begins with a timeout of a second, however slow the last transfer was", () => {
    const node = joining()
    node.wait(900)
    node.page({ messages: ["item"] })
    offer(node, "n2")
    assert.deepStrictEqual(pulls(node, 1000), ["1000 n2"])
  })

  it("a joining node tries the next peer if a pull gets no answer, and doubles its timeout up to 8 s", () => {
    assert.deepStrictEqual(pulls(joining(), 31_000), [
      "1000 n3",
      "3000 n2",
      "7000 n3",
      "15000 n2",
      "23000 n3",
      "31000 n2"
    ])
  })

  it("a joiner waits at least a second for a further page, and asks three times before it changes the peer", () => {
    const node = joining()
    node.page(leaving(1))
    assert.deepStrictEqual(pulls(node, 7000), ["1000 n2", "3000 n2", "7000 n3"])
  })

  it("a page of another peer, or for an earlier request, is ignored", () => {
    const node = joining()
    const first = Number(node.request["id"])
    node.page(leaving(1))
    const page = { type: "gossip_page", covered: 1, messages: [1], splits: [], digest: other, current: true } as const
    node.receive("n2", { ...page, id: first })
    node.receive("n3", { ...page, id: Number(node.request["id"]) })
    assert.deepStrictEqual([node.state.gossip.store.size, node.readiness], [0, "catching-up"])
  })

  it("pull request ids come from the clock, so that a response to an earlier process matches none", () => {
    const node = joining()
    assert.strictEqual(node.request["id"], node.nowMs)
  })
})

describe("the queue of pulls", () => {
  const drainQueue = (node: ScriptedNode) => {
    const asked = []
    for (let next = only("gossip_pull", node.page()); next.length > 0; next = only("gossip_pull", node.page())) {
      asked.push(node.request.to)
    }
    return asked
  }

  it("if several peers report a difference during a pull, the node afterwards pulls only from the last of them", () => {
    const node = repairing()
    offer(node, "n2")
    offer(node, "n3")
    assert.deepStrictEqual(drainQueue(node), ["n3"])
  })

  it("each peer that waits for an acknowledgement gets one pull, however often it repeats its offer", () => {
    const node = caughtUp()
    for (const peer of ["n2", "n2", "n3", "n3"]) offer(node, peer, { ack: 7 })
    offer(node, "n2")
    assert.deepStrictEqual(drainQueue(node), ["n3", "n2"])
    assert.deepStrictEqual(times("gossip_ack", node.sent), ["0 n2", "0 n3"])
  })

  it("a new offer from the peer that a node is already pulling from causes a second pull", () => {
    const node = caughtUp()
    for (const ack of [7, 8]) offer(node, "n2", { ack })
    drainQueue(node)
    assert.deepStrictEqual(
      only("gossip_ack", node.sent).map(({ id }) => id),
      [7, 8]
    )
  })

  it("at most 64 pulls are queued", () => {
    const node = repairing()
    for (const index of Arr.range(1, 70)) offer(node, `p${index}`, { ack: 1 })
    assert.lengthOf(drainQueue(node), 64)
  })

  it("if a pull's first request times out, the pull switches to a peer that sends an offer, but only once", () => {
    const node = repairing()
    assert.isEmpty(offer(node, "n3"))
    node.wait(1000)
    assert.isEmpty(offer(node, "n2"))
    assert.deepStrictEqual(outline(offer(node, "n3")), ["gossip_pull n3"])
    assert.deepStrictEqual(pulls(node, 1000), ["1000 n3"])
    assert.isEmpty(offer(node, "n2"))
  })

  it("a pull does not switch away from a peer that has already responded, even if a later request times out", () => {
    const node = repairing()
    node.page(leaving(1))
    node.wait(1000)
    assert.isEmpty(offer(node, "n3"))
  })

  it("a peer that leaves is not waited for, and loses its place in the queue", () => {
    const node = caughtUp({}, {}, ["n1", "n2", "n3", "n4"])
    for (const peer of ["n2", "n3", "n4"]) offer(node, peer, { ack: 1 })
    assert.isEmpty(node.update())
    assert.deepStrictEqual(outline(node.update({}, ["n1", "n4"])), ["gossip_pull n4"])
  })

  it("a node without a connection pulls nothing, and catches up when it has one again", () => {
    const node = repairing()
    node.update({ isConnected: false })
    assert.isEmpty([...offer(node, "n3"), ...node.wait(5000)])
    assert.strictEqual(node.readiness, "disconnected")
    assert.deepStrictEqual(outline(node.update({ isConnected: true, connects: 2 })), ["gossip_pull n3"])
    assert.strictEqual(node.readiness, "catching-up")
  })
})

describe("the pages of a pull", () => {
  it("the first page checks the digests again, and ends the pull if they have become equal", () => {
    const node = caughtUp()
    node.compare("n3", 1)
    assert.strictEqual(node.request["up_to"], node.wallMs)
    assert.isEmpty(node.page({ ...leaving(1), confirmed: node.digest() }))
    node.compare("n3", 1)
    node.page({ ...leaving(1), confirmed: { ...node.digest(), sum: 1 } })
    assert.deepInclude(node.request, { buckets: [[16, 0, 0]] })
    assert.notProperty(node.request, "up_to")
  })

  it("a node that is catching up ignores an offer's timestamp, so that equal old digests cannot end its pull", () => {
    const node = joining()
    offer(node, "n3", { up_to: node.wallMs })
    node.page({ current: false })
    assert.deepStrictEqual([node.request.to, node.request["up_to"]], ["n3", undefined])
  })

  it("a request names the size limit of the link, if there is one", () => {
    const limits = [5000, Infinity].map((maxBytes) => joining({}, { maxBytes }).request["max_bytes"])
    assert.deepStrictEqual(limits, [5000, undefined])
  })

  it("buckets that a pull response does not cover are requested again, but each response settles at least one", () => {
    const node = repairing()
    node.page(leaving(4))
    node.page({ covered: 2 })
    node.page({ covered: 0 })
    assert.deepStrictEqual(node.request["buckets"], [[19, 0, 0]])
  })

  it("a node stops being ready if a pull keeps bringing new values after its lease has expired", () => {
    const node = caughtUp({}, peers({ n2: true }), ["n1", "n2"])
    offer(node, "n2")
    const states = Arr.makeBy(100, (index) => {
      node.wait(200)
      node.page({ covered: 1, messages: [index], ...leaving(1) })
      return node.readiness
    })
    assert.deepStrictEqual(Arr.dedupeAdjacent(states), ["current", "isolated", "catching-up"])
  })

  it.each([
    { cause: "a digest", digest: other, sent: ["gossip_offer n2"] },
    { cause: "a digest", digest: setOf([]).digest, sent: [] },
    { cause: "an offer with a time", digest: other, sent: ["gossip_offer n2"] },
    { cause: "an offer without a time", digest: other, sent: [] }
  ])(
    "if $cause started a pull, and the peer's final digest is $digest, the node sends $sent",
    ({ cause, digest, sent }) => {
      const node = caughtUp()
      if (cause === "a digest") node.compare("n2", 1)
      else offer(node, "n2", cause === "an offer with a time" ? { up_to: 0 } : {})
      assert.deepStrictEqual(outline(node.page({ digest })), sent)
    }
  )

  it("a joining node whose digest still differs after its pull asks the peer to pull from it", () => {
    assert.deepStrictEqual(outline(joining().page({ digest: other })), ["gossip_offer n2"])
  })

  it("after new items were pulled, digests of the next two meetings are not compared", () => {
    const node = repairing()
    node.page({ messages: ["new"] })
    const isKnown = (aheadMs: number) => digestAsOf(node.state.gossip, node.wallMs + aheadMs) !== undefined
    assert.deepStrictEqual([299, 300].map(isKnown), [false, true])
    node.wait(1000)
    offer(node, "n2")
    node.page({ messages: ["new"] })
    assert.deepStrictEqual([isKnown(0), node.counts], [true, { gossip_duplicates_received: 1 }])
  })

  it("a pull that leaves values out is not acknowledged, and its warning names the first five", () => {
    const node = caughtUp()
    offer(node, "n2", { ack: 1 })
    node.page({ omitted: 6, omitted_labels: ["a", "b", "c", "d", "e", "f"], ...leaving(1) })
    assert.isEmpty(node.page())
    assertMentions(node.notes[1] ?? "", "n2", "6", '"a"', '"e"', "max_payload")
    assert.notInclude(node.notes[1], '"f"')
    assert.deepStrictEqual([node.readiness, tooLargeLabels(node.state).size], ["isolated", 6])
  })

  it("a node that is leaving without a disk does not acknowledge the pull that it had begun", () => {
    const node = caughtUp()
    offer(node, "n2", { ack: 1 })
    node.drain()
    assert.isEmpty(node.page())
  })
})

describe("catching up", () => {
  it("a joiner pulls from a current peer first", () => {
    assert.strictEqual(joining({}, peers({ n2: "stale", n3: true })).request.to, "n3")
  })

  it("a joiner has caught up with peers that have not caught up themselves only when it has pulled from all", () => {
    const node = joining()
    node.page({ current: false, initial_sync_done: true, ...leaving(1) })
    assert.deepStrictEqual([outline(node.page()), node.readiness], [["gossip_pull n3"], "catching-up"])
    assert.deepStrictEqual([outline(node.page({ current: false })), node.readiness], [[], "current"])
  })

  it("a catch-up skips unresponsive members, and stops waiting for a peer that becomes unresponsive", () => {
    const node = joining({ store: setOf([1]) }, peers({ n2: "silent", n3: false, n4: false }), ["n1", "n2", "n3", "n4"])
    assert.deepStrictEqual([node.request.to, outline(node.page({ current: false }))], ["n3", ["gossip_pull n4"]])
    node.update(peers({ n2: "silent", n3: false, n4: "silent" }))
    assert.strictEqual(node.readiness, "current")
  })

  it("a joining node keeps waiting if the peer that it copies from becomes unresponsive midway", () => {
    const node = joining({}, peers({ n2: true, n3: false }))
    node.page({ messages: ["part"], ...leaving(1) })
    node.update(peers({ n2: "silent", n3: false }))
    node.page({ current: false })
    assertMentions(node.health.notCurrent ?? "", "lost n2")
    assert.strictEqual(node.readiness, "catching-up")
  })

  it("a node that knows no peer has not caught up before its discovery is complete", () => {
    const node = joining({}, { isDiscovered: false }, ["n1"])
    node.wait(10_000)
    assertMentions(node.health.notCurrent ?? "", "looking for peers")
    node.update({ isDiscovered: true })
    assert.strictEqual(node.readiness, "current")
  })

  it("after a long pull, a joining node is ready once its lease is renewed, or the copied peer has left", () => {
    const afterTransfer = () => {
      const node = joining({}, peers({ n2: true }), ["n1", "n2"])
      node.page({ messages: ["part"], ...leaving(1) })
      node.nowMs += 6000
      node.page()
      assert.deepStrictEqual([node.readiness, times("renewal", node.wait(1))], ["catching-up", ["0 n2"]])
      return node
    }
    const proven = afterTransfer()
    const left = afterTransfer()
    proven.page({ id: 0, confirmed: proven.digest() })
    left.update(peers({}), ["n1"])
    assert.deepStrictEqual([proven.readiness, left.readiness], ["current", "current"])
  })

  it.each([
    { tookMs: 3000, readiness: "current" },
    { tookMs: 3001, readiness: "catching-up" }
  ])(
    "a joining node whose pull took $tookMs ms is $readiness, and any peer's equal digest makes it up to date",
    (given) => {
      const node = joining({}, peers({ n2: true, n3: true }))
      node.page({ messages: ["first"], ...leaving(1) })
      node.nowMs += given.tookMs
      node.page({ messages: ["second"], ...leaving(1) })
      node.page()
      assert.strictEqual(node.readiness, given.readiness)
      node.nowMs += 1000
      node.compare("n3")
      assert.strictEqual(node.readiness, "current")
    }
  )

  it("with repair switched off, a node pulls only for its initial sync", () => {
    const node = joining({ settings: { repair_interval_ms: 0 } })
    assert.strictEqual(node.readiness, "catching-up")
    node.page()
    assert.deepStrictEqual([node.update({ connects: 2 }), node.readiness], [[], "current"])
  })

  it.each([
    { values: [], current: true, readiness: "catching-up" },
    { values: [], current: false, readiness: "catching-up" },
    { values: ["own"], current: true, readiness: "current" }
  ])(
    "a node that started with the values $values is $readiness if its peer (current: $current) goes in mid-pull",
    ({ current, readiness, values }) => {
      const node = joining({ store: setOf(values) }, peers({ n2: true }), ["n1", "n2"])
      node.page({ current, initial_sync_done: true, messages: ["part"], ...leaving(1) })
      assertMentions(node.health.notCurrent ?? "", "catching up", "n2")
      node.update(peers({}), ["n1"])
      node.wait(5000)
      assert.strictEqual(node.readiness, readiness)
    }
  )

  it("a joining node does not wait for a departed peer that it copied fully, even if that peer was stale", () => {
    const node = joining({}, peers({ n2: true, n3: false }))
    node.page(leaving(1))
    node.page({ current: false })
    node.update(peers({ n3: false }), ["n1", "n3"])
    node.page({ current: false })
    assert.strictEqual(node.readiness, "current")
  })

  it("a joiner that has lost its source asks the peers that are left every two seconds", () => {
    const node = joining({}, peers({ n2: true, n3: false }))
    node.page(leaving(1))
    node.update(peers({ n3: false }), ["n1", "n3"])
    node.page({ current: false })
    assertMentions(node.health.notCurrent ?? "", "lost n2")
    assert.deepStrictEqual(pulls(node, 2000), ["2000 n3"])
    node.update(peers({ n3: true }))
    assertMentions(node.health.notCurrent ?? "", "catching up", "n3")
  })

  it("a set that runs out of memory ends its pull at once, and pulls again only after a peer's offer", () => {
    const node = repairing({ options: { maxHeapBytes: 1000 } })
    assert.isEmpty(node.page({ messages: ["x".repeat(2000)], ...leaving(1) }))
    assert.deepStrictEqual([pulls(node, 10_000), node.readiness], [[], "out-of-memory"])
    offer(node, "n3")
    node.page()
    assert.strictEqual(node.readiness, "current")
  })
})

describe("a pull of a replica with removals", () => {
  const put = (seq: number, key: string, value = "") => ({ put: ["w", seq, seq, key], value })
  const removal = (from: number, to = from + 1) => ({ range: ["w", from, to] })
  const store = emptyTable.merge([put(0, "a"), put(1, "b")], Infinity).replica
  const keysAt = ({ state }: ScriptedNode) =>
    [...scan(asTable(state.gossip.store).applyPendingRemovals(), "")].map(([key]) => key)
  const large = put(5, "a", "x".repeat(20_000))
  const small = { store, options: { maxHeapBytes: 5000 } }

  it("removals are held back until the last page, and further pages are asked of the same snapshot", () => {
    const node = repairing({ store })
    assert.notProperty(node.request, "snapshot")
    node.page({ messages: [removal(0), put(2, "c")], digest: other, ...leaving(1) })
    assert.deepStrictEqual([keysAt(node), node.request["snapshot"]], [["a", "b", "c"], other])
    node.page()
    assert.deepStrictEqual(keysAt(node), ["b", "c"])
  })

  it("a pull of the set does not ask the peer for a snapshot", () => {
    const node = repairing()
    node.page(leaving(1))
    assert.notProperty(node.request, "snapshot")
  })

  it.each([0, 1, 2])("a pull whose snapshot is gone at response %i applies no removal, and starts over", (tornPage) => {
    const node = repairing({ store })
    const pages = [{ messages: [removal(0)], ...leaving(2) }, { covered: 1 }, {}]
    for (const [index, page] of pages.entries()) node.page({ ...page, torn: index === tornPage })
    assert.deepStrictEqual(keysAt(node), ["a", "b"])
    assert.deepNestedInclude(node.request, { "buckets[0][0]": 1 })
    node.page({ messages: [removal(1)] })
    assert.deepStrictEqual(keysAt(node), ["a"])
  })

  it("pulled removals are merged 1,000 per step, even if the peer leaves or a response is duplicated", () => {
    const node = repairing({ store: emptyTable })
    const messages = Arr.makeBy(2500, (index) => removal(2 * index))
    node.page({ messages })
    node.page({ messages })
    node.update({}, ["n1", "n3"])
    const counts = [0, 1, 1].map(
      (durationMs) => (node.wait(durationMs), asTable(node.state.gossip.store).dots.rangeCount)
    )
    assert.deepStrictEqual(counts, [1000, 2000, 2500])
  })

  it.each([
    { why: "has no room for", page: { messages: [large] } },
    { why: "cannot be sent", page: { omitted: 1, omitted_labels: ["a"] } }
  ])(
    "a pulling node keeps the old value of a key whose new value it $why, and applies the other removals",
    ({ page }) => {
      const node = repairing(small)
      node.page({ ...page, ...leaving(1) })
      node.page({ messages: [removal(0, 2)] })
      assert.deepStrictEqual(keysAt(node), ["a"])
    }
  )

  it("a node without memory for a key's new value keeps an old value that arrives later in the pull", () => {
    const node = repairing(small)
    node.page({ messages: [put(5, "c", "x".repeat(20_000))], ...leaving(1) })
    node.receive("n3", { type: "gossip", kind: "forward", values: [put(2, "c")] })
    node.page({ messages: [removal(1, 3)] })
    assert.deepStrictEqual(keysAt(node), ["a", "c"])
  })

  it.each([
    { pages: 1, restMs: 2000 },
    { pages: 30, restMs: 3000 }
  ])(
    "a node that runs out of memory after $pages pull responses ignores offers, and retries in $restMs ms",
    ({ pages, restMs }) => {
      const node = repairing(small)
      offer(node, "n3")
      for (let page = 1; page < pages; page++) node.page(leaving(1))
      assert.isEmpty([...node.page({ messages: [large] }), ...offer(node, "n3"), ...node.update()])
      assert.deepStrictEqual([pulls(node, restMs), node.readiness], [[`${restMs} n2`], "out-of-memory"])
      assert.deepStrictEqual(
        [outline(node.page({ current: false })), node.readiness],
        [["gossip_pull n3"], "catching-up"]
      )
    }
  )

  it("a node that is out of memory, and whose pull times out, backs off before it asks another peer", () => {
    const node = repairing(small)
    node.page({ messages: [large] })
    assert.deepStrictEqual(pulls(node, 5000), ["2000 n2", "5000 n3"])
  })

  it("a reconnect does not prolong the pull backoff of a node that is out of memory", () => {
    const node = repairing(small)
    node.page({ messages: [large] })
    node.wait(1500)
    node.update({ connects: 2 })
    assert.deepStrictEqual(pulls(node, 1000), ["500 n2"])
  })

  it("a node reports out-of-memory if the removals that it pulls exceed its memory limit", () => {
    const node = repairing(small)
    node.page({ messages: Arr.makeBy(100, (index) => removal(10 + 2 * index)) })
    assert.strictEqual(node.readiness, "out-of-memory")
  })
})

/**
 * The rules of a pull at the node that is pulled from.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import type { GossipPull } from "../../../src/node/gossip/Messages.ts"
import { emptyTable } from "../../../src/service/map/data/Table.ts"
import { setOf } from "../gossip/Sets.ts"
import { caughtUp, joining, type ScriptedNode } from "../gossip/transitions/ScriptedNode.ts"

const pull = (node: ScriptedNode, fields: Partial<typeof GossipPull.Type> = {}, peer = "n2") =>
  node.receive(peer, { type: "gossip_pull", id: 1, buckets: [[1, 0, 0]], ...fields })[0] ?? assert.fail()

const put = (seq: number) => ({ put: ["w", seq, seq, `key ${seq}`], value: 0 })

describe("the node that is pulled from", () => {
  it("a page has the values that the puller lacks, and counts as a repair only if there are some", () => {
    const store = setOf(["a"])
    const node = caughtUp({ store })
    const { count, sum } = store.digest
    assert.deepInclude(pull(node, { buckets: [[1, count, sum]] }), { messages: [], covered: 1 })
    assert.deepStrictEqual([node.counts, node.state.gossip.statistics.gossipSent], [{}, 0])
    const page = { type: "gossip_page", id: 1, covered: 1, messages: ["a"], splits: [], digest: { count, sum } }
    assert.deepStrictEqual(pull(node), { ...page, current: true, at: 0, to: "n2", is: "gossip_page" })
    assert.deepStrictEqual([node.counts, node.state.gossip.statistics.gossipSent], [{ gossip_repairs: 1 }, 1])
  })

  it("a page has the digest as of the time that was asked for", () => {
    const node = caughtUp({ store: setOf(["a"]) })
    assert.deepStrictEqual(pull(node, { up_to: node.wallMs })["confirmed"], node.digest())
  })

  it("a node that is catching up, or has pending removals, answers pulls with current: false", () => {
    const store = emptyTable.merge([put(0), { range: ["w", 0, 1] }], Infinity).replica
    assert.deepStrictEqual([pull(joining())["current"], pull(caughtUp({ store }))["current"]], [false, false])
  })

  it.each([
    { own: 5000, theirs: 50_000 },
    { own: 50_000, theirs: 5000 }
  ])(
    "a pull response omits a value that exceeds the message limit of the sender ($own) or the puller ($theirs)",
    ({ own, theirs }) => {
      const node = caughtUp({ store: setOf(["x".repeat(10_000)]) }, { maxBytes: own })
      assert.deepInclude(pull(node, { max_bytes: theirs }), { messages: [], omitted: 1 })
    }
  )

  it("values that fit the puller's limit only one by one come in several pages", () => {
    const node = caughtUp({ store: setOf(["x", "y"].map((letter) => letter.repeat(3000))) })
    assert.deepInclude(pull(node, { max_bytes: 5000 }), { messages: [] })
  })
})

describe("the snapshots of a replica with removals", () => {
  const store = emptyTable.merge(Arr.makeBy(20, put), Infinity).replica
  const setup = { store, settings: { message_values: 4 } }
  const isTorn = (node: ScriptedNode, snapshot = store.digest) => pull(node, { snapshot })["torn"] === true

  it("all responses of a pull come from one snapshot, which is kept for 20 s after each request", () => {
    const node = caughtUp(setup)
    pull(node)
    node.write(put(20))
    node.wait(19_999)
    assert.deepInclude(pull(node, { snapshot: store.digest, buckets: [] }), { digest: store.digest })
    node.wait(19_999)
    assert.isFalse(isTorn(node))
    node.wait(20_000)
    assert.deepInclude(pull(node, { snapshot: store.digest }), { torn: true, digest: node.state.gossip.store.digest })
  })

  it("each peer has one snapshot, which expires by itself", () => {
    const node = caughtUp(setup)
    pull(node, {}, "n3")
    node.wait(10_000)
    node.write(put(20))
    pull(node)
    const second = node.state.gossip.store.digest
    node.write(put(21))
    assert.isUndefined(pull(node, { snapshot: store.digest }, "n3")["torn"])
    pull(node)
    assert.isTrue(isTorn(node, second))
    node.wait(5000)
    pull(node)
    node.wait(15_000)
    assert.deepStrictEqual(
      node.state.gossip.snapshots.map(({ peer }) => peer),
      ["n2"]
    )
  })

  it("a state that has not changed needs no snapshot", () => {
    assert.isFalse(isTorn(caughtUp(setup)))
  })

  it("neither a pull of one page nor a pull of a set keeps a snapshot", () => {
    const map = caughtUp({ store })
    const set = caughtUp({ ...setup, store: setOf(Arr.range(1, 20)) })
    pull(map)
    assert.isFalse(isTorn(set))
    assert.isEmpty([...map.state.gossip.snapshots, ...set.state.gossip.snapshots])
  })
})

/**
 * A node leaves service for a reason of its own, or when another can do better. The state `isolated` is ready, but not current.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import { emptyTable } from "../../../src/service/map/data/Table.ts"
import { assertMentions } from "../../Mentions.ts"
import {
  caughtUp,
  joining,
  leaving,
  only,
  peers,
  type ScriptedNode,
  times
} from "../gossip/transitions/ScriptedNode.ts"

const current = peers({ n2: true, n3: true })
const stale = peers({ n2: "stale", n3: false })
const small = { store: emptyTable, options: { maxHeapBytes: 5000 } }
const large = { put: ["w", 0, 0, "large"], value: "x".repeat(20_000) }

const inService = (setup = {}) => caughtUp(setup, current)

/** The ways in which a node that has been in service finds that it is behind. */
const ways: Readonly<Record<string, () => ScriptedNode>> = {
  "has reconnected": () => {
    const node = inService()
    node.update({ connects: 2 })
    return node
  },
  "is full": () => {
    const node = inService(small)
    node.receive("n2", { type: "gossip", kind: "forward", values: [large] })
    return node
  },
  "has fallen behind": () => {
    const node = inService()
    node.wait(6000)
    node.compare("n3", 1)
    return node
  }
}

describe("a node that is behind", () => {
  it.each(Object.entries(ways))(
    "a node that %s fails the readiness probe only while an up-to-date peer is available",
    (_, make) => {
      const node = make()
      const reason = node.health.notCurrent
      assert.include(["catching-up", "out-of-memory"], node.readiness)
      node.update(stale)
      assert.deepStrictEqual([node.readiness, node.health.notCurrent], ["isolated", reason])
      node.update(peers({ n2: "stale", n3: true }))
      assert.include(["catching-up", "out-of-memory"], node.readiness)
    }
  )

  it("after a reconnect, a node is not ready until it knows whether any peer is up to date", () => {
    const node = inService()
    node.update({ ...stale, connects: 2, isDiscovered: false })
    assert.strictEqual(node.readiness, "catching-up")
    node.update({ isDiscovered: true })
    assert.strictEqual(node.readiness, "isolated")
  })

  it.each([1, 6])(
    "if %i peers claim to be up to date but answer no pull, a reconnected node becomes ready after 3 s",
    (count) => {
      const names = Arr.makeBy(count, (index) => `n${index + 2}`)
      const node = inService()
      node.update({ ...peers(Object.fromEntries(names.map((name) => [name, true]))), connects: 2 }, ["n1", ...names])
      const after = (waitMs: number) => (node.wait(waitMs), node.readiness)
      assert.deepStrictEqual([2999, 1, 60_000].map(after), ["catching-up", "isolated", "isolated"])
      assert.sameMembers([...new Set(only("gossip_pull", node.sent).map(({ to }) => to))], names)
      node.page(leaving(1))
      assert.strictEqual(node.readiness, "catching-up")
    }
  )

  it("a node that is behind is ready while no up-to-date peer answers, and stops being ready when one does", () => {
    const node = ways["has fallen behind"]?.() ?? assert.fail()
    node.wait(3000)
    assert.strictEqual(node.readiness, "isolated")
    node.page({ id: 1, current: false })
    assert.strictEqual(node.readiness, "isolated")
    node.page({ id: 1 })
    assert.strictEqual(node.readiness, "catching-up")
  })

  it("a node asks no unresponsive member for acknowledgements or lease renewals", () => {
    const node = caughtUp({}, peers({ n2: "silent", n3: true }))
    assert.deepNestedInclude(node.write("a")[0], { "ack.by": "n3" })
    assert.isNotEmpty(times("renewal", node.wait(3000)))
    assert.isEmpty(node.sent.filter(({ to }) => to === "n2"))
  })
})

describe("the reasons of its own", () => {
  it("a node in its initial sync is not ready, even if no peer is up to date", () => {
    const node = joining({}, stale)
    node.wait(60_000)
    assert.strictEqual(node.readiness, "catching-up")
  })

  it("a node that is disconnected or shutting down is not ready, even if no peer is up to date", () => {
    const disconnected = inService()
    const draining = inService()
    disconnected.update({ ...stale, isConnected: false })
    draining.update(stale)
    draining.drain()
    assert.deepStrictEqual([disconnected.readiness, draining.readiness], ["disconnected", "shutting-down"])
  })

  it("a restarted node that runs out of memory is ready if no peer is up to date, and also after its peers die", () => {
    const { replica } = emptyTable.merge([{ put: ["v", 0, 0, "small"], value: 1 }], Infinity)
    const node = joining({ ...small, store: replica }, stale)
    node.page({ messages: [large], current: false })
    node.wait(1000)
    assert.strictEqual(node.readiness, "isolated")
    node.update({ ...peers({}), isIsolated: true }, ["n1"])
    node.wait(10_000)
    assert.strictEqual(node.readiness, "isolated")
  })

  it("a new node is not ready while its peers' keys exceed its memory limit, even if no peer is up to date", () => {
    const node = joining(small, stale)
    node.page({ messages: [large], current: false })
    node.wait(30_000)
    assert.strictEqual(node.readiness, "out-of-memory")
  })

  it("a joining node that is out of memory does not become ready when the only node with all data is gone", () => {
    const node = joining(small, peers({ n2: true, n3: false }))
    node.page({ messages: [large] })
    node.update(peers({ n3: false }), ["n1", "n3"])
    assert.strictEqual(node.readiness, "out-of-memory")
    node.wait(2000)
    node.page({ current: false })
    assert.strictEqual(node.readiness, "catching-up")
    assertMentions(node.health.notCurrent ?? "", "lost n2")
  })
})

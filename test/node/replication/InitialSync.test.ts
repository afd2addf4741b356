/**
 * What ends the initial sync of a replica, and what does not.
 */
import { assert, it } from "@effect/vitest"
import { assertMentions } from "../../Mentions.ts"
import { setOf } from "../gossip/Sets.ts"
import { joining, leaving, peers, type ScriptedNode } from "../gossip/transitions/ScriptedNode.ts"

const pair = ["n1", "n2"]
const noSources = { sources: new Set<string>() }
const link = { ...peers({ n2: false }), ...noSources }
const [synced, unsynced] = [true, false].map((initial_sync_done) => ({ current: false, initial_sync_done }))

const passedOn = (node: ScriptedNode) => node.receive("n9", { type: "gossip_pull", id: 1, buckets: [] })[0]?.["source"]

it("the initial sync is done after a full copy from one synced peer, even if that peer is not up to date", () => {
  const node = joining({}, { ...peers({ n2: false, n3: false }), sources: new Set(["n2", "n3"]) })
  node.page({ ...synced, ...leaving(1) })
  assert.isFalse(node.state.initialSync.isDone)
  node.page(synced)
  assert.isTrue(node.state.initialSync.isDone)
})

it("a node assumes an empty cluster once discovery is over and no peer has data or waits for data", () => {
  const node = joining({}, { ...link, isDiscovered: false }, pair)
  node.page(unsynced)
  assert.isFalse(node.state.initialSync.isDone)
  node.update({ isDiscovered: true })
  assert.strictEqual(node.readiness, "current")
})

it("a joining node waits for a node with data that only its peer knows of, and reports that node's name", () => {
  const node = joining({}, link, pair)
  node.page({ ...unsynced, source: "origin" })
  assert.deepStrictEqual(node.state.initialSync, { isDone: false, sources: ["origin"] })
  assertMentions(node.health.notCurrent ?? "", "origin")
})

it("a joining node tells its peers which node has the data, but stops when that node is gone", () => {
  const node = joining({}, link, pair)
  node.page({ ...synced, ...leaving(1) })
  assert.strictEqual(passedOn(node), "n2")
  node.update(peers({}), ["n1"])
  assert.isUndefined(passedOn(node))
})

it("a joining node keeps waiting for a dead peer that has the data, despite a restart, a write or ten minutes", () => {
  const node = joining({ store: setOf([1]), initialSync: { isDone: false, sources: ["n2"] } }, noSources, ["n1"])
  node.write(2)
  node.wait(600_000)
  assert.deepStrictEqual([node.readiness, node.availability.isReadable], ["catching-up", false])
})

it("a pull during which the peer ends its initial sync is repeated", () => {
  const node = joining({}, link, pair)
  node.page({ ...unsynced, ...leaving(1) })
  node.page(synced)
  assert.isFalse(node.state.initialSync.isDone)
  node.page(synced)
  assert.isTrue(node.state.initialSync.isDone)
})

it.each([
  { restarts: 1, sources: [], readiness: "catching-up" },
  { restarts: 2, sources: [], readiness: "current" },
  { restarts: 2, sources: ["n2"], readiness: "catching-up" }
])(
  "a joining node that expects data at $sources is $readiness after $restarts restarts of a peer that never answers",
  (given) => {
    const node = joining({}, { ...link, sources: new Set(given.sources) }, pair)
    for (let life = 0; life < given.restarts; life++) node.update(peers({ n2: false }, `${life}`))
    node.wait(20_000)
    assert.strictEqual(node.readiness, given.readiness)
  }
)

it("a node names the starting peers that it waits for", () => {
  const node = joining({ store: setOf([1]) }, { isDiscovered: false, awaited: ["slow"] }, ["n1"])
  assertMentions(node.health.notCurrent ?? "", "slow")
})

it.each([
  { isIsolated: false, readiness: "current" },
  { isIsolated: true, readiness: "catching-up" }
])(
  "if the transport does not say who has data, a joining node whose peer goes (dead: $isIsolated) is $readiness",
  (given) => {
    const node = joining({}, {}, pair)
    node.update({ isIsolated: given.isIsolated }, ["n1"])
    assert.strictEqual(node.readiness, given.readiness)
  }
)

const departure = { sources: new Set<string>(), departedSources: ["n2"] }

it("a joining node stops waiting, and warns once, if the diskless peer with the data shuts down gracefully", () => {
  const node = joining({}, { ...link, sources: new Set(["n2"]) }, pair)
  for (const epoch of [1, 2]) node.update({ ...peers({}), ...departure, epoch }, ["n1"])
  assert.strictEqual(node.readiness, "current")
  assert.lengthOf(node.notes, 1)
  assertMentions(node.notes.join(), "n2", "missing")
})

it("if one of two peers with data shuts down, a joining node still waits for the other, and logs that once", () => {
  const node = joining({}, { ...link, sources: new Set(["n2", "disk-node"]) }, pair)
  node.update({ ...peers({}), ...departure, sources: new Set(["disk-node"]) }, ["n1"])
  node.wait(60_000)
  assert.deepStrictEqual(node.state.initialSync, { isDone: false, sources: ["disk-node"] })
  const logged = node.notes.filter((note) => note.includes("disk-node"))
  assert.lengthOf(logged, 1)
  assertMentions(logged.join(), "lost", "new node")
})

it("after the peer with the data shuts down, a joining node pulls what that peer handed over to another node", () => {
  const node = joining({}, { ...peers({ n3: false }), sources: new Set(["n2"]), isDiscovered: false }, ["n1", "n3"])
  node.page(unsynced)
  node.update({ ...departure, isDiscovered: true })
  assert.isFalse(node.state.initialSync.isDone)
  node.page({ ...unsynced, source: "n2", messages: [7] })
  assert.deepStrictEqual([node.state.initialSync.isDone, node.state.gossip.store.size], [true, 1])
})

it("after the peer with the data shuts down, a joining node waits for another peer that has got the data since", () => {
  const node = joining({}, { ...peers({ n3: false }), sources: new Set(["n2"]), isDiscovered: false }, ["n1", "n3"])
  node.page(unsynced)
  node.update({ ...peers({}), sources: new Set(["n2", "n3"]) }, ["n1"])
  node.update({ ...departure, sources: new Set(["n3"]), isDiscovered: true })
  assert.deepStrictEqual(node.state.initialSync, { isDone: false, sources: ["n3"] })
})

it("if the transport does not say who has data and some members never start, a node is readable but stale", () => {
  const node = joining({}, {}, ["n1", "n2", "n3", "n4"])
  for (let timeouts = 0; timeouts < 20; timeouts++) {
    // Repair with the live peer comes between the timeouts.
    if (node.request.to === "n2") node.page(unsynced)
    node.receive("n2", { type: "gossip_offer" })
    node.wait((node.state.gossip.pull?.dueMs ?? node.nowMs) - node.nowMs)
  }
  assert.isTrue(node.availability.isReadable)
  assert.notStrictEqual(node.readiness, "current")
})

it.each([
  { peer: "has timed out only once", link: {}, page: undefined, waitMs: 2000 },
  { peer: "was heard and is lost", link: { isIsolated: true }, page: undefined, waitMs: 600_000 },
  { peer: "says that it is current", link: peers({ n2: true }), page: undefined, waitMs: 600_000 },
  { peer: "has shown data", link: {}, page: { ...synced, ...leaving(1) }, waitMs: 600_000 },
  { peer: "is heard by a transport that names sources", link, page: undefined, waitMs: 600_000 }
])("timeouts do not end the initial sync with a peer that $peer", (given) => {
  const node = joining({}, given.link, pair)
  if (given.page) node.page(given.page)
  node.wait(given.waitMs)
  assert.isFalse(node.state.initialSync.isDone)
})

it("a second grace period follows a long initial sync, if the node has more to pull", () => {
  const node = joining({}, { ...peers({ n2: false, n3: false }), ...noSources })
  node.wait(10_000)
  node.page(synced)
  assert.deepInclude(node.availability, { isInitialSyncDone: true, isReadable: false })
  node.wait(8000)
  assert.isTrue(node.availability.isReadable)
})

it("the grace period after a replay ends, though the initial sync goes on", () => {
  const node = joining({}, link, pair)
  assert.isDefined(node.availability.graceSinceMs)
  node.wait(10_000)
  assert.deepInclude(node.availability, { isInitialSyncDone: false, graceSinceMs: undefined })
})

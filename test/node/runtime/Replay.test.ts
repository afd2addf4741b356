/** What a node's journal tells its peers, and its own next process, about the initial sync. */
import { assert, it } from "@effect/vitest"
import * as InitialSync from "../../../src/node/runtime/persistence/InitialSync.ts"
import * as PeerSeen from "../../../src/node/runtime/persistence/PeerSeen.ts"
import * as Cluster from "../../tools/starts/Cluster.ts"

const { begun, done, flag, recordsOf, restore } = InitialSync
const syncEnded = recordsOf(begun, done, 0)
const value = { set: "gossip", kind: "add", at: 0, values: [1] }
const waitingFor = (source: string) => [
  ...recordsOf(begun, { isDone: false, sources: [source] }, 0),
  flag(value, begun)
]

it.each([
  { has: "only the end of its initial sync", records: syncEnded, isDamaged: false, waits: false },
  { has: "only the record of a peer", records: [...syncEnded, PeerSeen.recordAt(0)], isDamaged: false, waits: false },
  { has: "a value", records: [...syncEnded, value], isDamaged: false, waits: true },
  { has: "damage behind the end of its initial sync", records: syncEnded, isDamaged: true, waits: true }
])("if a peer is killed after replaying $has, a joining node waits for it: $waits", ({ isDamaged, records, waits }) => {
  const machines = { joiner: new Cluster.Machine([]), other: new Cluster.Machine(records, isDamaged) }
  const cluster = Cluster.make(machines, 4500, 1, () => undefined)
  cluster.start("joiner")
  cluster.advance(500)
  cluster.start("other")
  cluster.advance(700)
  cluster.kill("other")
  cluster.advance(15_000)
  assert.strictEqual(machines.joiner.state.initialSync?.isDone, !waits)
  cluster.end()
})

it("a joining node notices, even during its journal replay, that the peer it waits for has shut down", () => {
  const machines = { joiner: new Cluster.Machine(waitingFor("job")), job: new Cluster.Machine(undefined) }
  const cluster = Cluster.make(machines, 4500, 1, () => undefined)
  cluster.start("job")
  cluster.advance(3000)
  cluster.ask("job", { type: "broadcast", message: 1 })
  cluster.start("joiner")
  cluster.advance(4000)
  cluster.leave("job")
  cluster.advance(15_000)
  assert.deepStrictEqual(machines.joiner.state.initialSync, done)
  cluster.end()
})

it("a compaction does not end the initial sync, or forget its sources", () => {
  const joiner = new Cluster.Machine(waitingFor("lost"))
  const cluster = Cluster.make({ joiner }, 4500, 1, () => undefined)
  cluster.start("joiner")
  cluster.advance(10_000)
  const compacted = joiner.snapshotSources.flatMap(({ set, snapshot }) =>
    Array.from(snapshot(), (record) => ({ ...record, set }))
  )
  assert.isTrue(Cluster.hasData(compacted))
  assert.deepStrictEqual(compacted.reduce(restore, begun), { isDone: false, sources: ["lost"] })
  cluster.end()
})

it("a new node reports hasData after its first put, but not after an announcement", () => {
  const lone = new Cluster.Machine([])
  const cluster = Cluster.make({ lone }, 4500, 1, () => undefined)
  cluster.start("lone")
  cluster.advance(3000)
  const reported = ["map_announce", "map_put"].map((type) => {
    cluster.ask("lone", { type, key: type, value: 1 })
    cluster.advance(cluster.time.now + 100)
    return [lone.keyCount, lone.state.health?.hasData]
  })
  assert.deepStrictEqual(reported, [
    [1, false],
    [2, true]
  ])
  cluster.end()
})

it("the record that a node has had a peer survives a compaction, and does not end the initial sync", () => {
  const joiner = new Cluster.Machine([flag(PeerSeen.recordAt(0), begun), ...waitingFor("lost")])
  const cluster = Cluster.make({ joiner }, 4500, 1, () => undefined)
  cluster.start("joiner")
  cluster.advance(10_000)
  const compacted = joiner.snapshotSources.flatMap(({ set, snapshot }) =>
    Array.from(snapshot(), (record) => ({ ...record, set }))
  )
  assert.isTrue(compacted.some(PeerSeen.isRecord))
  assert.isFalse(compacted.reduce(restore, begun).isDone)
  cluster.end()
})

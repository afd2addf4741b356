/** Many keys that expire together leave every node current. Removals by clients still count. */
import { assert, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import type { Delta } from "../../../src/service/map/data/Deltas.ts"
import { emptyTable } from "../../../src/service/map/data/Table.ts"
import { tableOf } from "../../../src/service/map/State.ts"
import { assertStayCurrent, formed, stateAt } from "./FormedCluster.ts"
import type { MapCluster } from "./MapCluster.ts"

const count = 3500

/** Three nodes with `count` keys that expire 5 s after this returns, or never. Ten further keys stay. */
const loaded = (expires: boolean) => {
  const cluster = formed(..."abc")
  for (let index = 0; index < count; index++)
    cluster.ask("a", { type: "map_put", key: `block/${index}`, value: 1, ...(expires && { ttl_ms: 6000 }) })
  for (let index = 0; index < 10; index++) cluster.put("a", `stays/${index}`, 1)
  cluster.advance(1000)
  return cluster
}

const heldCounts = (cluster: MapCluster) => [..."abc"].map((name) => tableOf(cluster.node(name).state).keys.slots.size)

it("three nodes stay current while thousands of keys expire together", () => {
  const cluster = loaded(true)
  assertStayCurrent(cluster, 15_000, ..."abc")
  assert.deepStrictEqual(heldCounts(cluster), [10, 10, 10])
})

it("a node that misses the removals of expired keys stays current while it pulls them", () => {
  const cluster = loaded(true)
  cluster.filter = ({ request }) => !JSON.stringify(request).includes('"expired"')
  assertStayCurrent(cluster, 15_000, ..."abc")
  assert.isTrue(cluster.notes.some((note) => note.includes("pulled from")))
  assert.deepStrictEqual(heldCounts(cluster), [10, 10, 10])
})

it("a node that misses the removals of a client is not current while it pulls them, or applies them", () => {
  const cluster = loaded(false)
  cluster.filter = ({ request, to }) => to !== "c" || !JSON.stringify(request).includes('"gone"')
  for (let page = 0; page < 4; page++)
    cluster.ask("a", { type: "map_remove_prefix", prefix: "block/", ...afterOf(cluster) })
  const reasons = new Set<string | undefined>()
  cluster.advance(8000, () => {
    const { size } = tableOf(cluster.node("c").state)
    if (size > 10 && size < count) assert.notStrictEqual(stateAt(cluster, "c"), "current")
    reasons.add(cluster.health("c").readiness?.reason)
  })
  assert.include([...reasons], "applying removals")
  assert.deepStrictEqual([stateAt(cluster, "c"), tableOf(cluster.node("c").state).size], ["current", 10])
})

/** The cursor that skips the keys which `a` has removed and still masks. */
const afterOf = (cluster: MapCluster) => {
  const masked = [...tableOf(cluster.node("a").state).keys.slots.values()].findLast(
    (slot) => "mask" in slot && slot.mask
  )
  return masked === undefined ? {} : { after: masked.key }
}

/** A table with 2,500 versions of one writer. `ttlOf` gives each its time to live. */
const tableWith = (ttlOf: (seq: number) => number | undefined) => {
  const puts = Arr.makeBy(2500, (seq): Delta => {
    const ttl = ttlOf(seq)
    return { put: ["w", seq, seq, `${seq}`], value: seq, ...(ttl !== undefined && { ttl }) }
  })
  return emptyTable.merge(puts, Infinity).replica
}

const all = ["w", 0, 2500] as const

it.each([
  { what: "an expiry that a peer has noticed first", ttlOf: () => 60_000, delta: { expired: [all] }, counts: false },
  { what: "a pulled removal of expired keys", ttlOf: () => 0, delta: { range: all }, counts: false },
  { what: "a pulled removal of keys that are about to expire", ttlOf: () => 500, delta: { range: all }, counts: false },
  { what: "a pulled removal of keys that have an hour left", ttlOf: () => 3.6e6, delta: { range: all }, counts: true },
  { what: "a client's removal", ttlOf: () => undefined, delta: { gone: [all] }, counts: true },
  {
    what: "a pulled removal of one permanent key among expired keys",
    ttlOf: (seq: number) => (seq === 2499 ? undefined : 0),
    delta: { range: all },
    counts: true
  }
])("until it is applied, $what counts against being current: $counts", ({ counts, delta, ttlOf }) => {
  let table = tableWith(ttlOf).merge([delta], Infinity).replica
  assert.isTrue(table.hasPendingRemovals)
  for (; table.hasPendingRemovals; table = table.applyPendingRemovals())
    assert.strictEqual(table.showsRemovedItems, counts)
  assert.deepStrictEqual([table.showsRemovedItems, table.size], [false, 0])
})

it("watchers get an expire for each key of a large expiry that a peer has noticed first", () => {
  const { replica } = tableWith(() => 60_000).merge([{ expired: [all] }], Infinity)
  assert.strictEqual(replica.applyPendingRemovals(Infinity).keys.counts.expiries, 2500)
})

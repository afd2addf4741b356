import { assert, it } from "@effect/vitest"
import { eventsOf } from "../../../src/service/http/handlers/Map.ts"
import { findExcess } from "../../../src/service/http/SlowClients.ts"
import { garbageBytesOf } from "../../../src/service/http/Texts.ts"
import { snapshotOf } from "../../../src/service/map/data/Views.ts"
import { tableOf } from "../../../src/service/map/State.ts"
import type { Advance, View } from "../../../src/service/map/Watchers.ts"
import { LoneMap } from "../map/LoneMap.ts"

const pins = (maxBytes: number, ...times: ReadonlyArray<number>) =>
  times.map((sinceBytes) => ({ sinceBytes, maxBytes }))

it("any number of slow clients stay while little has been replaced", () => {
  assert.isEmpty(findExcess(pins(100, 0, 0, 1, 2), 10, 10))
})

it("clients that keep little stay however much has been replaced", () => {
  assert.isEmpty(findExcess(pins(5, 0, 1), 1000, 10))
})

it("otherwise those go that are furthest behind, and no more than need to", () => {
  assert.deepStrictEqual(findExcess(pins(4, 30, 10, 40, 20), 100, 10), pins(4, 20, 10))
  assert.deepStrictEqual(findExcess(pins(50, 95, 10, 99), 100, 10), pins(50, 10))
})

/** Gives so many keys a value of this length, and returns what a watcher then sees. */
const overwrite = (map: LoneMap, keys: number, length: number): View => {
  for (let key = 0; key < keys; key++) map.ask({ type: "map_put", key: `${key}`, value: "x".repeat(length) })
  return { snapshot: snapshotOf(tableOf(map.state)), current: true }
}

/** Whether a watcher that has not read an advance must go, when there is room for 16 MB of old values. */
const mustGo = (advance: Advance, now: View): boolean => {
  const { pin } = eventsOf(advance, "")
  return findExcess(pin === undefined ? [] : [pin], garbageBytesOf(now.snapshot), 16e6).length > 0
}

it("a watcher that was behind is charged for the values that were replaced before its events were made", () => {
  const map = new LoneMap("watcher")
  const [from, to] = [overwrite(map, 40, 500_000), overwrite(map, 40, 1)]
  assert.isTrue(mustGo({ from, to }, to))
  assert.isFalse(mustGo({ from: undefined, to }, to))
})

it("a watcher that does not read is charged for the map of its events, and for the one before the next change", () => {
  const map = new LoneMap("watcher")
  const first = { from: undefined, to: overwrite(map, 20, 500_000) }
  assert.isFalse(mustGo(first, overwrite(map, 20, 500_000)))
  assert.isTrue(mustGo(first, overwrite(map, 20, 500_000)))
})

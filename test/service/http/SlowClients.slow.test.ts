/** The memory that slow watchers keep alive, with maps of many megabytes. */
import { assert, it } from "@effect/vitest"
import { eventsOf } from "../../../src/service/http/handlers/Map.ts"
import { findExcess } from "../../../src/service/http/SlowClients.ts"
import { garbageBytesOf } from "../../../src/service/http/Texts.ts"
import { snapshotOf } from "../../../src/service/map/data/Views.ts"
import { tableOf } from "../../../src/service/map/State.ts"
import type { Advance, View } from "../../../src/service/map/Watchers.ts"
import { LoneMap } from "../map/LoneMap.ts"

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

it("the memory counted for a lagging watcher includes the old map from which its events were computed", () => {
  const map = new LoneMap("watcher")
  const from = overwrite(map, 40, 500_000)
  const to = overwrite(map, 40, 1)
  assert.isTrue(mustGo({ from, to }, to))
  assert.isFalse(mustGo({ from: undefined, to }, to))
})

it("the memory counted for a stalled watcher includes two old maps: that of its events, and the next one", () => {
  const map = new LoneMap("watcher")
  const first = { from: undefined, to: overwrite(map, 20, 500_000) }
  assert.isFalse(mustGo(first, overwrite(map, 20, 500_000)))
  assert.isTrue(mustGo(first, overwrite(map, 20, 500_000)))
})

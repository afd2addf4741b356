import { assert, it } from "@effect/vitest"
import { LoneMap } from "./LoneMap.ts"

it("one step answers only some of many watches of a large value, and the next steps answer the rest", () => {
  const map = new LoneMap("watches")
  const listed = map.ask({ type: "map_list" })
  if (listed?.type !== "map_list_ok") return assert.fail("the list was refused")
  for (let count = 0; count < 200; count++) map.ask({ type: "map_watch", cursor: listed.cursor, wait_ms: 3000 })
  assert.lengthOf(map.state.watchers, 200)
  map.ask({ type: "map_put", key: "k", value: "x".repeat(50_000) })
  map.step({ _tag: "Tick" })
  assert.isAbove(map.state.watchers.length, 100)
  for (let ms = 0; ms < 10; ms++) {
    map.nowMs++
    map.step({ _tag: "Tick" })
  }
  assert.isEmpty(map.state.watchers)
})

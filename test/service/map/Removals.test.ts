/** What the replies to `map_remove` and `map_withdraw` say about the key. */
import { assert, it } from "@effect/vitest"
import { LoneMap } from "./LoneMap.ts"

const remove = { type: "map_remove", key: "k" } as const
const withdraw = { type: "map_withdraw", key: "k" } as const

it("a removal says whether it has removed a value, and an expired value is none", () => {
  const map = new LoneMap("a")
  map.ask({ type: "map_put", key: "k", value: 1 })
  assert.deepStrictEqual(map.ask(remove), { type: "map_remove_ok", removed: true })
  assert.deepStrictEqual(map.ask(remove), { type: "map_remove_ok", removed: false })
  map.ask({ type: "map_put", key: "k", value: 1, ttl_ms: 10 })
  map.nowMs += 20
  assert.deepStrictEqual(map.ask(remove), { type: "map_remove_ok", removed: false })
})

it("a removal names the node whose announcement stays, and only the first withdrawal ends that announcement", () => {
  const map = new LoneMap("a")
  map.ask({ type: "map_announce", key: "k", value: 1 })
  assert.deepStrictEqual(map.ask(remove), { type: "map_remove_ok", removed: false, announced_at: "n0" })
  assert.deepStrictEqual(map.ask(withdraw), { type: "map_withdraw_ok", removed: true })
  assert.deepStrictEqual(map.ask(withdraw), { type: "map_withdraw_ok", removed: false })
})

import { assert, it } from "@effect/vitest"
import { LoneMap } from "./LoneMap.ts"

it("one step answers only some of many watches of a large value, and the next steps answer the rest", () => {
  const map = new LoneMap("watches")
  const listed = map.ask({ type: "map_list" })
  if (listed?.type !== "map_list_ok") return assert.fail("the list was refused")
  for (let count = 0; count < 200; count++) map.ask({ type: "map_watch", cursor: listed.cursor, wait_ms: 3000 })
  assert.lengthOf(map.state.idlePolls.polls, 200)
  map.ask({ type: "map_put", key: "k", value: "x".repeat(50_000) })
  map.step({ _tag: "Tick" })
  assert.isAbove(map.state.pendingPolls.length, 100)
  for (let ms = 0; ms < 10; ms++) {
    map.nowMs++
    map.step({ _tag: "Tick" })
  }
  assert.isEmpty([...map.state.pendingPolls, ...map.state.idlePolls.polls])
})

/** A map with 200 watches that a large value has woken, of which most have found no room in its step. */
const withBacklog = () => {
  const map = new LoneMap("backlog")
  const listed = map.ask({ type: "map_list" })
  const cursor = listed?.type === "map_list_ok" ? listed.cursor : ""
  for (let count = 0; count < 200; count++) map.ask({ type: "map_watch", cursor, wait_ms: 3000 })
  map.ask({ type: "map_put", key: "k", value: "x".repeat(500_000) })
  map.nowMs++
  return map
}

it("watches that did not fit into a step's output wait for the next tick, and share one reply object", () => {
  const map = withBacklog()
  const { length } = map.state.pendingPolls
  map.ask({ type: "map_put", key: "other", value: 1 })
  assert.lengthOf(map.state.pendingPolls, length)
  const replies = map.replies({ _tag: "Tick" })
  assert.isAbove(replies.length, 1)
  assert.strictEqual(new Set(replies).size, 1)
})

it("at the end of input every pending watch is answered, but only a few replies carry the large value", () => {
  const map = withBacklog()
  const { length } = map.state.pendingPolls
  const texts = map
    .replies({ _tag: "Ended" })
    .map((reply) => (reply.type === "map_watch_ok" ? reply.changes.print() : ""))
  assert.lengthOf(texts, length)
  assert.isBelow(texts.filter((text) => text !== "[]").length, 10)
})

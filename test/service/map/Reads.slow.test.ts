/** A map with many long polls. */
import { assert, it } from "@effect/vitest"
import { LoneMap } from "./LoneMap.ts"

it("a write does not wake the long polls of other prefixes, which still end on a matching change or a timeout", () => {
  const map = new LoneMap("prefixes")
  const listed = map.ask({ type: "map_list" })
  if (listed?.type !== "map_list_ok") return assert.fail("the list was refused")
  for (const prefix of ["a/", "b/long/"]) map.ask({ type: "map_watch", prefix, cursor: listed.cursor, wait_ms: 3000 })
  const { polls } = map.state.idlePolls
  // More than the change log holds.
  for (let count = 0; count < 10_000; count++) map.ask({ type: "map_put", key: `b/${count}`, value: 0 })
  assert.strictEqual(map.state.idlePolls.polls, polls)

  const put = { type: "map_put", key: "b/long/1", value: 1 } as const
  const answers = map.replies({ _tag: "Received", from: "c0", to: "n0", id: 1, isReply: false, message: put })
  const changes = answers.flatMap((answer) =>
    answer.type === "map_watch_ok" ? JSON.parse(answer.changes.print()) : []
  )
  assert.containSubset(changes, [{ type: "put", key: "b/long/1", value: 1 }])
  assert.lengthOf(changes, 1)

  map.nowMs += 2999
  assert.isUndefined(map.step({ _tag: "Tick" }))
  map.nowMs++
  const last = map.step({ _tag: "Tick" })
  assert.isTrue(last?.type === "map_watch_ok" && last.changes.print() === "[]" && last.cursor !== null)
})

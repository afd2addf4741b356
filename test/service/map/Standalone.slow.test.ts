/** The map of a cluster of one, under many writes. */
import { assert, it } from "@effect/vitest"
import { join } from "../../../src/promises.ts"

it("a watcher gets each change of its prefix, however many other keys have changed before", async () => {
  const { close, map } = await join({ standalone: true, inMemory: true })
  const events = map.mirror("mine/")[Symbol.asyncIterator]()
  assert.deepStrictEqual((await events.next()).value, { type: "synced", current: true })
  await Promise.all(Array.from({ length: 9000 }, (_, index) => map.put(`other/${index}`, 0)))
  await map.put("mine/k", 1)
  await map.put("mine/k", 2)
  assert.deepStrictEqual([(await events.next()).value.value, (await events.next()).value.value], [1, 2])
  await close()
})

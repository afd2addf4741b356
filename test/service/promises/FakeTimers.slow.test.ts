/** `join` in an application's test that fakes the timers. */
import { afterEach, expect, it, vi } from "@effect/vitest"
import { join } from "../../../src/promises.ts"

afterEach(() => void vi.useRealTimers())

it("under fake timers that stand still, join rejects with an error that names them", async () => {
  vi.useFakeTimers()
  await expect(join({ standalone: true, inMemory: true })).rejects.toThrow("fake timers")
})

it.each<Parameters<typeof vi.useFakeTimers>[0]>([{ shouldAdvanceTime: true }, { toFake: ["setTimeout", "Date"] }])(
  "a standalone node works under the fake timers %o",
  async (options) => {
    vi.useFakeTimers(options)
    await using node = await join({ standalone: true, inMemory: true })
    await node.map.put("k", 1)
    expect(node.map.getSync("k")).toBe(1)
  }
)

it("join does not take an event loop that blocks for two seconds for fake timers", async () => {
  const joining = join({ standalone: true, inMemory: true })
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2000)
  await expect((await joining).close()).resolves.toBeUndefined()
})

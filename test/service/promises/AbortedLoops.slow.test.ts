/** What a loop keeps in memory after its signal has aborted. */
import { setTimeout } from "node:timers/promises"
import { setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"
import { assert, expect, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import { AbortError, join } from "../../../src/promises.ts"

setFlagsFromString("--expose-gc")
const collectGarbage: () => void = runInNewContext("gc")

const heapMb = async () => {
  await setTimeout(100)
  collectGarbage()
  return process.memoryUsage().heapUsed / 2 ** 20
}

it.each(["watch", "mirror", "learned"] as const)(
  "an aborted %s that takes no further step keeps no values, although the program still holds its iterator",
  async (name) => {
    await using node = await join({ standalone: true, inMemory: true })
    const fill = async (round: number) => {
      for await (const key of Arr.range(1, 50)) await node.map.put(`k${key}`, `${round}`.padEnd(100_000, "x"))
    }
    // The set only grows, so what `learned` could keep is the copy of its first value.
    await node.add(Array.from({ length: 100_000 }, () => ({})))
    await fill(0)
    const beforeMb = await heapMb()
    const loops: Array<AsyncIterator<unknown>> = []
    for await (const round of Arr.range(1, 12)) {
      const controller = new AbortController()
      const { signal } = controller
      const loop = (name === "learned" ? node.learned({ signal }) : node.map[name]("", { signal }))[
        Symbol.asyncIterator
      ]()
      loops.push(loop)
      await loop.next()
      controller.abort()
      await fill(round)
    }
    assert.isBelow((await heapMb()) - beforeMb, 20)
    await Promise.all(loops.map((loop) => expect(loop.next()).rejects.toThrow(AbortError)))
  }
)

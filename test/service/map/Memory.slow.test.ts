/**
 * Many watchers in a program with a small heap.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as ChildProcess from "effect/process/ChildProcess"
import { lib, live, text } from "../../process/Executable.ts"

const prelude = `
const { map, close } = await (await import(process.argv[1])).join({ standalone: true, inMemory: true, maxMemoryMb: 24 })
const large = (round) => ({ round, text: "x".repeat(900_000) })
/** Watches until the test ends. Each call of the result waits for one more change. */
const follow = (prefix) => {
  let onChange
  void (async () => {
    for await (const change of map.watch(prefix)) onChange(change.type)
  })()
  return () => new Promise((resolve) => (onChange = resolve))
}`

it.live.each([
  [
    "all watchers of a large value get it",
    `const watchers = Array.from({ length: 256 }, () => follow(""))
    for (const round of [1, 2, 3]) await Promise.all([...watchers.map((next) => next()), map.put("k", large(round))])`
  ],
  [
    "idle watchers that have received all their events keep no old state of the map in memory",
    `for (let round = 0; round < 12; round++) {
      for (let key = 0; key < 15; key++) await map.put("k" + key, large(round))
      await Promise.all([follow(round + "/")(), map.put(round + "/", 1)])
    }`
  ]
] as const)("%s", ([, script]) =>
  live(
    Effect.gen(function* () {
      const code = `${prelude}\n${script}\nawait close()`
      const args = ["--max-old-space-size=128", "--input-type=module", "-e", code, `${yield* lib}/promises.js`]
      const child = yield* ChildProcess.make(process.execPath, args)
      const stderr = yield* text(child.stderr)
      assert.strictEqual(stderr, "")
      assert.strictEqual(Number(yield* child.exitCode), 0)
    })
  )
)

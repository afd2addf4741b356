import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as ChildProcess from "effect/process/ChildProcess"
import { lib, live, text } from "../../process/Executable.ts"

const program = `
const { add, close, map } = await (await import(process.argv[1])).join({ standalone: true, inMemory: true })
const lookalike = Object.freeze(Object.assign(Object.create(null), { rawJSON: "1" }))
for (const value of [{ id: JSON.rawJSON("1234567890123456789") }, JSON.rawJSON("1"), lookalike]) {
  const writes = await Promise.allSettled([add(value), map.put("k", value), map.announce("a", value)])
  console.log(writes.map(({ status }) => status).join())
}
await close()`

it.live("every write refuses a JSON.rawJSON, and takes an object that only looks like one", () =>
  live(
    Effect.gen(function* () {
      const args = ["--input-type=module", "-e", program, `${yield* lib}/promises.js`]
      const child = yield* ChildProcess.make(process.execPath, args)
      const refused = "rejected,rejected,rejected"
      const taken = "fulfilled,fulfilled,fulfilled"
      assert.deepStrictEqual((yield* text(child.stdout)).trim().split("\n"), [refused, refused, taken])
    })
  )
)

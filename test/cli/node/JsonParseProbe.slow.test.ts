/** The warning about a `JSON.parse` that alters field names. These tests pass on a Node with the bug and without. */
import { writeFileSync } from "node:fs"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../../Mentions.ts"
import { emptyFolder, init, live, run } from "../../process/Executable.ts"
import { serve, standalone } from "../../service/http/Sidecar.ts"

const warningsIn = (log: string) => log.split("\n").filter((line) => line.includes("JSON.parse"))

/** The variables that give any Node a mock of the bug. */
const faultyEnvironment = Effect.map(emptyFolder, (folder) => {
  const mock = String.raw`const { parse } = JSON
    JSON.parse = (text, reviver) => parse(text.replace('"\\n":', '"\\\\":'), reviver)`
  writeFileSync(`${folder}/mock.cjs`, mock)
  return { NODE_OPTIONS: `--require "${folder}/mock.cjs"` }
})

it.live("serve warns of JSON.parse exactly if this Node alters a field name, and the probe itself alters none", () =>
  live(
    Effect.gen(function* () {
      const node = yield* standalone()
      const isAltered = Effect.fnUntraced(function* (value: object) {
        yield* node.put("k", JSON.stringify(value))
        return (yield* node.get("/v1/keys/k")).text.trim() !== JSON.stringify(value)
      })
      assert.isFalse(yield* isAltered({ "\n": 1 }))
      assert.isFalse(yield* isAltered({ id: 1, "\n": 1 }))
      // A garbage collection between two writes can hide the bug, so one value has both names.
      const hasBug = yield* isAltered({ first: { other: 1, "\\": 1 }, second: { other: 1, "\n": 1 } })
      yield* node.signal("SIGTERM")
      assert.lengthOf(warningsIn(yield* node.log), hasBug ? 1 : 0)
    })
  )
)

it.live("with a faulty JSON.parse, serve warns once and runs, while the plain node and a client stay silent", () =>
  live(
    Effect.gen(function* () {
      const env = yield* faultyEnvironment
      const node = yield* serve(["--standalone"], { env })
      const client = yield* run("", { args: ["put", "--url", node.url, "k", "1"], env })
      for (const { exitCode, stderr } of [client, yield* run(init("n1"), { env })]) {
        assert.strictEqual(exitCode, 0)
        assert.isEmpty(warningsIn(stderr))
      }
      yield* node.signal("SIGTERM")
      const warnings = warningsIn(yield* node.log)
      assert.lengthOf(warnings, 1)
      assertMentions(warnings[0], "WARN", "backslash", "update Node")
    })
  )
)

import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertRefused, live, run } from "./Executable.ts"

const asNode24 = 'data:text/javascript,Object.defineProperty(process.versions, "node", { value: "24.20.0" })'

it.live.each([{ args: [] }, { args: ["serve", "--standalone"] }, { args: ["simulate"] }])(
  "on an older Node.js, the executable with the arguments $args names both versions and does not start",
  ({ args }) =>
    live(Effect.map(run("", { args, execArgv: ["--import", asNode24] }), (one) => assertRefused(one, "26", "24.20.0")))
)

it.live("a node does not start on a runtime that lacks the functions of Node.js 26", () =>
  live(
    Effect.gen(function* () {
      const execArgv = ["--import", "data:text/javascript,delete Map.prototype.getOrInsert"]
      const init = { src: "c1", dest: "n1", body: { type: "init", msg_id: 1, node_id: "n1", node_ids: ["n1"] } }
      const { exitCode, stderr, stdout } = yield* run(`${JSON.stringify(init)}\n`, { execArgv })
      assert.include(stderr, "Node.js 26")
      assert.strictEqual(stdout, "")
      assert.notStrictEqual(exitCode, 0)
    })
  )
)

import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertRefused, live, run } from "./Executable.ts"

const asNode24 = 'data:text/javascript,Object.defineProperty(process.versions, "node", { value: "24.20.0" })'

it.live.each([{ args: [] }, { args: ["serve", "--standalone"] }, { args: ["simulate"] }])(
  "on an older Node.js, the executable with the arguments $args names both versions and does not start",
  ({ args }) =>
    live(Effect.map(run("", { args, execArgv: ["--import", asNode24] }), (one) => assertRefused(one, "26", "24.20.0")))
)

const withoutBuiltIns =
  "data:text/javascript,delete Map.prototype.getOrInsert; delete Map.prototype.getOrInsertComputed"

it.live.each([
  { what: "a node", args: [] },
  { what: "a simulation with disks", args: ["simulate", "--nemesis", "crash"] }
])("$what does not start on an engine that lacks the built-ins of Node.js 26", ({ args }) =>
  live(
    Effect.gen(function* () {
      const execArgv = ["--import", withoutBuiltIns]
      const init = { src: "c1", dest: "n1", body: { type: "init", msg_id: 1, node_id: "n1", node_ids: ["n1"] } }
      const { exitCode, stderr, stdout } = yield* run(`${JSON.stringify(init)}\n`, { args, execArgv })
      assert.include(stderr, "Node.js 26")
      assert.strictEqual(stdout, "")
      assert.notStrictEqual(exitCode, 0)
    })
  )
)

import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { execFile } from "node:child_process"
import { emptyFolder, file, live, root } from "./Executable.ts"

const exitCodeOf = (...args: ReadonlyArray<string>) =>
  Effect.callback<unknown>((resume) => {
    execFile(process.execPath, [`${root}/dist/maelstrom-gossip.cjs`, ...args], (error) =>
      resume(Effect.succeed(error?.code ?? 0))
    )
  })

const bin = (twin: string) => ["--bin", `${root}/test/tools/search/nodes/no-retry.${twin}.cjs`]

it.live.each([
  "search -w broadcast --nemesis loss --node-count 2 --time-limit 2 --rate 10",
  "test --virtual-time --shrink -w broadcast --nemesis loss --node-count 2 --time-limit 10"
])("%s shrinks a program's failure to a script that it fails again, and its fixed twin passes", (command) =>
  live(
    Effect.gen(function* () {
      const folder = yield* emptyFolder
      assert.strictEqual(yield* exitCodeOf(...command.split(" "), ...bin("wrong"), "--out", folder), 1)
      assert.lengthOf(JSON.parse(yield* file(folder, "script.json")).requests, 1)
      const replay = (twin: string) =>
        exitCodeOf("test", "--virtual-time", ...bin(twin), "--script", `${folder}/script.json`)
      assert.deepStrictEqual([yield* replay("wrong"), yield* replay("right")], [1, 0])
    })
  )
)

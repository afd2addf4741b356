/** The announcement with `fetch` in docs/service/HTTP.md, at a real node. */
import { writeFileSync } from "node:fs"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { emptyFolder, file, live, root, start } from "../process/Executable.ts"
import { standalone, until } from "../service/http/Sidecar.ts"

/** Collects garbage for each line of input. It answers after a pause, in which finalizers can run. */
const collectOnInput = 'process.stdin.on("data", () => { gc(); setTimeout(console.log, 100, "collected") })'

it.live("the manual's announcement with fetch survives garbage collection, and notices its end", () =>
  live(
    Effect.gen(function* () {
      const folder = yield* emptyFolder
      const { get, send, url } = yield* standalone()
      const [, snippet = ""] =
        /^## Announce$.*?^```js\n(.*?)^```$/ms.exec(yield* file(root, "docs/service/HTTP.md")) ?? []
      assert.include(snippet, "http://localhost:8080")
      writeFileSync(`${folder}/app.mjs`, `${collectOnInput}\n${snippet.replace("http://localhost:8080", url)}`)
      const app = yield* start({ folder, file: "app.mjs", env: { NODE_OPTIONS: "--expose-gc" } })
      yield* until(200, get("/v1/keys/web/host-7"))
      yield* Effect.replicateEffect(Effect.andThen(app.send(""), app.next), 5)
      assert.strictEqual((yield* send("DELETE", "/v1/announcements/web/host-7")).status, 204)
      assert.include(yield* app.nextLog, "ended")
    })
  )
)

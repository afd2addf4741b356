/** A node that finds no peer does not pretend that all is well. */
import { readdirSync } from "node:fs"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { join } from "../../src/promises.ts"
import { assertRefused, emptyFolder, live } from "../process/Executable.ts"
import { client, node, run, server } from "./Servers.ts"

const quoted = '"shop"'

describe.concurrent("a node without peers", () => {
  it.live("nodes that start together found no cluster with quotes in its name, and leave no journal", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const data = yield* emptyFolder
        const starts = [
          ["--node", "a"],
          ["--node", "b", "--data", data]
        ].map((flags) => run(url, "serve", "--cluster", quoted, ...flags))
        for (const result of yield* Effect.all(starts, { concurrency: 2 }))
          assertRefused(result, JSON.stringify(quoted))
        assert.isEmpty(readdirSync(data))
      })
    )
  )

  it.live("a node joins a cluster with quotes in its name if a node of that cluster answers", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const data = yield* emptyFolder
        // A journal without a cluster lets the first node start.
        yield* Effect.promise(async () => {
          await join({ standalone: true, node: "a", data }).then(({ add, close }) => add(1).then(close))
          const a = await join({ servers: url, cluster: quoted, node: "a", data })
          const b = await join({ servers: url, cluster: quoted, node: "'b'", inMemory: true })
          assert.deepStrictEqual(await b.known(), [1])
          await b.close()
          await a.close()
        })
      })
    )
  )

  it.live("serve in memory exits with 1 if it has writes and has never had a peer", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const alone = yield* node(url, "a")
        const { add } = yield* client(url)
        yield* alone.while(add(1, "a"))
        yield* alone.signal("SIGTERM")
        assert.strictEqual(yield* alone.exitCode, 1)
      })
    )
  )
})

/** `watch` on the set, at a node that restarts empty. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { live, start } from "../process/Executable.ts"
import { client, cluster, freePort, node, server } from "./Servers.ts"

it.live.each(["NATS", "HTTP"])("over %s, watch skips no value if its node restarts empty while it is paused", (way) =>
  live(
    Effect.gen(function* () {
      const { url } = yield* server()
      const port = yield* freePort
      const requests = yield* client(url)
      const startWith = Effect.fnUntraced(function* (...values: ReadonlyArray<number>) {
        const started = yield* node(url, "a", "--http-port", `${port}`)
        for (const value of values) yield* requests.add(value, "a")
        yield* requests.known("a")
        return started
      })
      const first = yield* startWith(1, 2)
      const target = way === "NATS" ? ["--nats", url, "--cluster", cluster] : ["--url", `http://127.0.0.1:${port}`]
      const watcher = yield* start({ folder: "dist", args: ["watch", ...target] })
      assert.deepStrictEqual(yield* Effect.replicateEffect(watcher.next, 2), ["1", "2"])

      // The graceful shutdown answers the watcher's long poll, so that none of its requests fails.
      yield* Effect.all([
        Effect.sleep("100 millis"),
        watcher.signal("SIGSTOP"),
        first.signal("SIGTERM"),
        first.exitCode
      ])
      yield* startWith(3, 2, 4)
      yield* watcher.signal("SIGCONT")
      assert.deepStrictEqual(yield* Effect.replicateEffect(watcher.next, 2), ["3", "4"])
    })
  )
)

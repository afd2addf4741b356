/**
 * Python's standard library as a client of the HTTP API.
 */
import { createServer, type RequestListener } from "node:http"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import * as ChildProcess from "effect/process/ChildProcess"
import { serve, standalone } from "../service/http/Sidecar.ts"
import { freePort } from "../nats/Servers.ts"
import { linesOf, live, root, text } from "../process/Executable.ts"

const python = Effect.fnUntraced(function* (url: string, ...args: ReadonlyArray<string>) {
  const env = { GOSSIP_URL: url, no_proxy: "*" }
  const child = yield* ChildProcess.make("python3", ["-B", ...args], { cwd: root, env, extendEnv: true })
  return {
    next: Queue.take(yield* linesOf(child.stdout)),
    stderr: text(child.stderr),
    kill: Effect.andThen(
      Effect.sync(() => process.kill(child.pid, "SIGKILL")),
      Effect.exit(child.exitCode)
    )
  }
})

/** Runs the recipe's watcher against a server that answers in this way. */
const watchAt = Effect.fnUntraced(function* (listener: RequestListener) {
  const server = createServer(listener)
  const port = yield* freePort
  yield* Effect.acquireRelease(
    Effect.callback<void>((resume) => void server.listen(port, "127.0.0.1", () => resume(Effect.void))),
    () => Effect.sync(() => server.close())
  )
  return yield* python(`http://127.0.0.1:${port}`, "docs/examples/map/discovery.py", "watch", "")
})

describe.concurrent("a sidecar for Python", () => {
  it.live("the discovery recipe follows instances that come and are killed, also across a restart of the sidecar", () =>
    live(
      Effect.gen(function* () {
        const { kill, port, url } = yield* standalone()
        const recipe = (...args: ReadonlyArray<string>) => python(url, "docs/examples/map/discovery.py", ...args)
        const { next } = yield* recipe("watch", "web/")
        assert.strictEqual(yield* next, "{}")
        const start = (name: string, expected: string) =>
          Effect.tap(recipe("announce", `web/${name}`, "80"), () =>
            Effect.map(next, (line) => assert.strictEqual(line, expected))
          )
        const a = yield* start("a", '{"web/a": 80}')
        const b = yield* start("b", '{"web/a": 80, "web/b": 80}')
        yield* start("c ü", '{"web/a": 80, "web/b": 80, "web/c \\u00fc": 80}')
        yield* a.kill
        assert.strictEqual(yield* next, '{"web/b": 80, "web/c \\u00fc": 80}')

        yield* kill
        yield* b.kill
        yield* serve(["--standalone"], { port })
        assert.strictEqual(yield* Effect.repeat(next, { while: (line) => line === "{}" }), '{"web/c \\u00fc": 80}')
      })
    )
  )

  it.live("the discovery recipe keeps its last list while the sidecar is not current, also across connections", () =>
    live(
      Effect.gen(function* () {
        const put = (key: string) => ({ type: "put", key, value: 1 })
        const synced = (current: boolean) => ({ type: "synced", current })
        const connections = [
          [put("a"), synced(true), synced(false), { type: "remove", key: "a" }],
          [put("old"), synced(false), { type: "remove", key: "old" }, put("a"), put("b"), synced(true)]
        ]
        const { next } = yield* watchAt((_, response) =>
          response.end((connections.shift() ?? []).map((event) => `data: ${JSON.stringify(event)}\n\n`).join(""))
        )
        assert.deepStrictEqual([yield* next, yield* next], ['{"a": 1}', '{"a": 1, "b": 1}'])
      })
    )
  )

  it.live.each([408, 429, 500, 502, 503, 504])("the discovery recipe tries again after a proxy's %d", (status) =>
    live(
      Effect.gen(function* () {
        let requests = 0
        const { next } = yield* watchAt((_, response) =>
          requests++ === 0
            ? response.writeHead(status).end("<html>")
            : response.end('data: {"type": "synced", "current": true}\n\n')
        )
        assert.strictEqual(yield* next, "{}")
      })
    )
  )

  it.live.each([
    { status: 400, body: '{"detail": "a wrong key"}', says: "a wrong key" },
    { status: 507, body: '{"detail": "no room"}', says: "no room" },
    { status: 403, body: "<html>", says: "HTTP Error 403" }
  ])("the discovery recipe ends on status $status, and says why", ({ body, says, status }) =>
    live(
      Effect.gen(function* () {
        const { stderr } = yield* watchAt((_, response) => response.writeHead(status).end(body))
        assert.include(yield* stderr, `RuntimeError: ${says}`)
      })
    )
  )

  it.live(
    "urllib can put a value with its default content type, and gets status 413 for a body that is too large",
    () =>
      live(
        Effect.gen(function* () {
          const { get, url } = yield* standalone()
          const script = [
            "import os, urllib.error, urllib.request as r",
            "for body in (b'{\"a\": \"b+c\"}', b' ' * 2_000_000):",
            "    try: print(r.urlopen(r.Request(os.environ['GOSSIP_URL'] + '/v1/keys/k', body, method='PUT')).status)",
            "    except urllib.error.HTTPError as error: print(error.code)"
          ]
          const { next } = yield* python(url, "-c", script.join("\n"))
          assert.deepStrictEqual([yield* next, yield* next], ["200", "413"])
          assert.deepStrictEqual((yield* get("/v1/keys/k")).json, { a: "b+c" })
        })
      )
  )
})

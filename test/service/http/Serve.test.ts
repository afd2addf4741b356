/**
 * `serve` with an HTTP port or standalone: its flags, durability and access control.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { isLoopback } from "../../../src/service/http/Access.ts"
import { freePort } from "../../nats/Servers.ts"
import { emptyFolder, live } from "../../process/Executable.ts"
import { assertProblem, serve, standalone, tokenFile } from "./Sidecar.ts"

describe.concurrent("serve --standalone", () => {
  it.live("every write that was answered survives kill -9; announcements and cursors do not", () =>
    live(
      Effect.gen(function* () {
        const data = yield* emptyFolder
        const before = yield* standalone("--data", data)
        yield* before.announce("announced", "1")
        yield* before.put("removed", "1")
        yield* before.send("DELETE", "/v1/keys/removed")
        for (const body of ["1", "2"]) yield* before.send("POST", "/v1/values", { body })
        const { next } = (yield* before.get("/v1/values?limit=1")).json
        const answered: Array<string> = []
        const write = (key: string) => Effect.map(before.put(key, "1"), () => answered.push(key))
        const keys = Array.from({ length: 500 }, (_, index) => `k${index}`)
        yield* Effect.forkChild(Effect.forEach(keys, write, { concurrency: 16 }))
        yield* Effect.repeat(Effect.sleep(1), { until: () => answered.length >= 50 })
        yield* before.kill

        const { get } = yield* standalone("--data", data)
        const { text } = yield* get("/v1/keys")
        for (const key of answered) assert.include(text, `"${key}"`)
        assert.notMatch(text, /announced|removed/)
        assert.deepStrictEqual((yield* get("/v1/values")).json, { values: [1, 2] })
        assertProblem(yield* get(`/v1/values?after=${next}`), 410)
      })
    )
  )

  it.live("a full node answers writes with 507, and counts them, until a key is removed", () =>
    live(
      Effect.gen(function* () {
        const port = yield* freePort
        const { get, put, send } = yield* standalone("--max-memory-mb", "1", "--metrics-port", `${port}`)
        const [x, y] = [`"${"x".repeat(600_000)}"`, `"${"y".repeat(600_000)}"`]
        yield* put("a", x)
        assertProblem(yield* put("b", y), 507, "--max-memory-mb")
        yield* send("DELETE", "/v1/keys/a")
        assert.strictEqual((yield* put("b", y)).status, 200)
        yield* send("POST", "/v1/values", { body: x })
        assertProblem(yield* send("POST", "/v1/values", { body: y }), 507)

        yield* get("/made/up")
        const metrics = yield* Effect.promise(async () => (await fetch(`http://127.0.0.1:${port}/metrics`)).text())
        const valueOf = (...parts: ReadonlyArray<string>) =>
          metrics
            .split("\n")
            .find((line) => parts.every((part) => line.includes(part)))
            ?.split(" ")
            .at(-1)
        const putKey = ['method="PUT"', 'route="/v1/keys/{key}"']
        assert.strictEqual(valueOf("gossip_http_requests_total", ...putKey, 'status="507"'), "1")
        assert.strictEqual(valueOf("gossip_http_requests_total", ...putKey, 'status="200"'), "2")
        assert.strictEqual(valueOf("gossip_http_request_duration_seconds_count", ...putKey), "3")
        assert.strictEqual(valueOf("gossip_http_requests_total", 'route="other"', 'status="404"'), "1")
      })
    )
  )

  it.live("a removal by prefix says how many keys went, and takes all only if it is told to", () =>
    live(
      Effect.gen(function* () {
        const { announce, get, put, send } = yield* standalone()
        for (const key of ["a/1", "a/2", "ab", "b"]) yield* put(key, "1")
        yield* announce("a/held", "1")
        for (const query of ["", "?prefix=", "?prefix=&all=false", "?prefix=a&all=yes"]) {
          assertProblem(yield* send("DELETE", `/v1/keys${query}`), 400, "all")
        }
        assert.deepStrictEqual((yield* send("DELETE", "/v1/keys?prefix=a/")).json, { removed: 2 })
        assert.deepStrictEqual((yield* send("DELETE", "/v1/keys?prefix=&all=true")).json, { removed: 2 })
        assert.deepStrictEqual([...((yield* get("/v1/keys")).text.match(/(?<="key":")[^"]*/g) ?? [])], ["a/held"])
      })
    )
  )
})

describe.concurrent("access to the HTTP port", () => {
  it("only names that cannot lead elsewhere count as loopback", () => {
    const loopback = ["localhost", "LOCALHOST", "127.0.0.1", "127.8.9.10", "::1", "0:0:0:0:0:0:0:1", "::ffff:127.0.0.1"]
    const others = [
      "",
      "0.0.0.0",
      "::",
      "::ffff:10.0.0.1",
      "128.0.0.1",
      "127.0.0.1.example",
      "localhost.example",
      "a.localhost"
    ]
    assert.deepStrictEqual([...loopback, ...others].filter(isLoopback), loopback)
  })

  it.live("a request from a web page, or for another host, neither reads nor writes", () =>
    live(
      Effect.gen(function* () {
        const { get, send } = yield* standalone()
        for (const headers of [
          { origin: "https://shop.example" },
          { origin: "null" },
          { origin: "http://localhost:3000" },
          { "sec-fetch-site": "cross-site" },
          { "sec-fetch-site": "same-site" },
          { host: "rebound.example:8080" },
          { host: "127.0.0.1.example" }
        ]) {
          assertProblem(yield* send("POST", "/v1/values", { body: "1", headers }), 403)
          assertProblem(yield* get("/v1/keys", headers), 403)
          const preflight = yield* send("OPTIONS", "/v1/keys/a", { headers })
          assert.notMatch(Object.keys(preflight.headers).join(), /access-control/)
        }
        for (const headers of [{ host: "localhost:1" }, { host: "[::1]:80" }, { "sec-fetch-site": "none" }]) {
          assert.deepStrictEqual((yield* get("/v1/values", headers)).json, { values: [] })
        }
      })
    )
  )

  it.live("with a token file every request needs the token, under any host name, and the log never has it", () =>
    live(
      Effect.gen(function* () {
        const token = "s3cr3t+/="
        const args = ["--standalone", "--log-level", "all", "--http-token-file", yield* tokenFile(`\uFEFF${token}\r\n`)]
        const { document, get, log, signal } = yield* serve(args, { headers: { authorization: `Bearer ${token}` } })
        for (const authorization of ["", "Bearer", token, `Basic ${token}`, `Bearer ${token}x`, "Bearer s3cr3t"]) {
          assertProblem(yield* get("/v1/keys", { authorization }), 401)
        }
        assertProblem(yield* get("/healthz", { authorization: "" }), 401)
        assert.strictEqual((yield* get("/v1/keys", { authorization: `bearer ${token}`, host: "m1" })).status, 200)
        assertProblem(yield* get("/v1/keys", { origin: "https://shop.example" }), 403)
        assert.deepStrictEqual(document.paths["/v1/keys"]?.get?.security, [{ bearer: [] }])
        yield* signal("SIGTERM")
        assert.notInclude(yield* log, "s3cr3t")
      })
    )
  )
})

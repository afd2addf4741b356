/**
 * Access control at the HTTP port of `serve`.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { isLoopback } from "../../../src/service/http/Access.ts"
import { live } from "../../process/Executable.ts"
import { assertProblem, standalone } from "./Sidecar.ts"

describe.concurrent("access to the HTTP port", () => {
  it("only localhost and loopback addresses count as loopback, not host names that resemble them", () => {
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
})

/** Many random keys, and long pipelines of requests, at the real executable. */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import { keysOf, Node, shared } from "./SharedNode.ts"
import { assertProblem, bare, head, until } from "./Sidecar.ts"

shared("the HTTP API of a standalone node", (it) => {
  it.effect("random keys of awkward characters come back as they were put", () =>
    Effect.gen(function* () {
      const { get, put } = yield* Node
      const parts = [..."/%?#;&=+ .:*$İß", "%2F", "%25", "%2", "25", "🦊"]
      for (let count = 0; count < 150; count++) {
        const key = `random${(yield* Random.shuffle([...parts, ...parts])).slice(0, 6).join("")}`
        yield* put(encodeURIComponent(key), "1")
        assert.strictEqual(keysOf(yield* get(`/v1/keys?limit=1&prefix=${encodeURIComponent(key)}`))[0], key)
      }
    }).pipe(Random.withSeed(1))
  )

  it.effect("a key with unescaped bytes beyond ASCII is refused, and not taken for Latin-1", () =>
    Effect.gen(function* () {
      const { read, socket } = yield* bare((yield* Node).port)
      socket.write(`${head("PUT /v1/keys/é", "Content-Length: 1")}1`)
      assert.match(yield* read(/HTTP\/1.1 \d+/), /^HTTP\/1.1 400/)
    })
  )

  it.effect("pipelined requests take effect in their order, also many, behind a refusal, and after a half-close", () =>
    Effect.gen(function* () {
      const { read, socket } = yield* bare((yield* Node).port)
      const put = (query: string, body: string) =>
        head(`PUT /v1/keys/order${query}`, `Content-Length: ${body.length}`) + body
      const get = head("GET /v1/keys/order")
      const values = Array.from({ length: 700 }, (_, index) => `"v${index}"`)
      const writes = values.map((value) => put("", value) + get).join("")
      socket.end(`${put("?ttl=x", "0")}${writes}${head("DELETE /v1/keys/order")}${get}`)
      const text = yield* read(/"status":404/)
      assert.deepStrictEqual([...(text.match(/"v\d+"/g) ?? [])], values)
      const statuses = [...text.matchAll(/HTTP\/1.1 (\d+)/g)].map(([, status]) => Number(status))
      assert.deepStrictEqual(statuses, [400, ...values.flatMap(() => [200, 200]), 204, 404])
    })
  )

  it.effect("pipelined requests wait while their client does not receive the responses before them", () =>
    Effect.gen(function* () {
      const { get, port, put } = yield* Node
      yield* put("slow/large", `"${"x".repeat(900_000)}"`)
      const { socket, write } = yield* bare(port)
      // More than the kernel buffers.
      const reads = head("GET /v1/keys/slow/large").repeat(40)
      yield* write(`${reads}${head("PUT /v1/keys/slow/last", "Content-Length: 1")}1`)
      yield* Effect.replicateEffect(get("/healthz"), 50)
      assertProblem(yield* get("/v1/keys/slow/last"), 404)
      socket.resume()
      yield* until(200, get("/v1/keys/slow/last"))
    })
  )
})

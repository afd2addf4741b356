/**
 * What the HTTP server does about quiet clients, in real time. Stalls.test.ts has those that do not read.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { live } from "../../process/Executable.ts"
import { bare, head, standalone } from "./Sidecar.ts"

it.live("an unfinished request gets 408, while idle event streams stay open and get keep-alive comments", () =>
  live(
    Effect.gen(function* () {
      const { announce, get, port, put } = yield* standalone()
      const quiet = yield* bare(port)
      const unfinished = yield* bare(port)
      yield* quiet.write(head("GET /v1/watch?prefix=quiet"))
      yield* unfinished.write(head("PUT /v1/keys/unfinished", "Content-Length: 9"))
      yield* announce("held", "1")
      assert.match(yield* unfinished.read(/}$/), /^HTTP\/1.1 408 /)
      yield* put("quiet", "1")
      assert.match(yield* quiet.read(/event: put/), /event: synced.*^: .*event: put/ms)
      assert.strictEqual((yield* get("/v1/keys/held")).status, 200)
    })
  )
)

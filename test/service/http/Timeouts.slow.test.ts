/**
 * What the HTTP server does about quiet and slow clients, in real time.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { limits } from "../../../src/service/http/Limits.ts"
import { live } from "../../process/Executable.ts"
import { bare, head, standalone } from "./Sidecar.ts"

it.live(
  "a watcher that does not read and a request that never ends are dropped; quiet streams get comments and stay",
  () =>
    live(
      Effect.gen(function* () {
        const { announce, get, port, put } = yield* standalone()
        const [stalled, quiet, unfinished] = [yield* bare(port), yield* bare(port), yield* bare(port)]
        yield* stalled.write(head("GET /v1/watch?prefix=large"))
        yield* quiet.write(head("GET /v1/watch?prefix=quiet"))
        yield* unfinished.write(head("PUT /v1/keys/unfinished", "Content-Length: 9"))
        yield* announce("held", "1")
        // More than the kernel buffers.
        for (let index = 0; index < 30; index++) yield* put(`large${index}`, `"${"x".repeat(999_000)}"`)
        // Reading would count as progress, so a write finds out whether the connection was reset.
        const probe = Effect.delay(stalled.write("\r\n"), 2 * limits.sendTimeoutMs + 2000)
        yield* Effect.repeat(Effect.andThen(probe, Effect.sleep(100)), { until: () => stalled.socket.destroyed })
        assert.match(yield* unfinished.read(/}$/), /^HTTP\/1.1 408 /)
        yield* put("quiet", "1")
        assert.match(yield* quiet.read(/event: put/), /event: synced.*^: .*event: put/ms)
        assert.strictEqual((yield* get("/v1/keys/held")).status, 200)
      })
    )
)

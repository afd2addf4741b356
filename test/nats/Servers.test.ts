import * as NodeSocketServer from "@effect/platform-node/NodeSocketServer"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { freePort } from "./Servers.ts"

describe("the ports of test servers", () => {
  it.live("a free port stays free while other ports are reserved, and while the kernel assigns ephemeral ones", () =>
    Effect.gen(function* () {
      const count = 250
      const listen = (port: number) => NodeSocketServer.make({ host: "127.0.0.1", port })
      const ports = yield* Effect.replicateEffect(freePort, count)
      yield* Effect.replicateEffect(listen(0), count)
      const taken = yield* Effect.filter(ports, (port) => Effect.isFailure(listen(port)))
      assert.deepStrictEqual(taken, [])
    })
  )
})

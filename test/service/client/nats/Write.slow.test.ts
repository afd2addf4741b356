/** `remove --prefix` with thousands of keys. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Write from "../../../../src/service/client/nats/Write.ts"
import { PublishDenied } from "../../../../src/service/nats/NatsError.ts"
import { StubCluster } from "./Stub.ts"
import { begin, finish } from "./Writing.ts"

describe("the commands that write a key", () => {
  it.effect.each([false, true])("a prefix with many keys is removed (map_remove_prefix is denied: %s)", (isDenied) =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      const { a, b } = cluster.nodes
      const keys = Array.from({ length: 1500 }, (_, index) => `k/${index}`)
      for (const key of keys) a.put(key, 1)
      a.ask({ type: "map_announce", key: "k/announced", value: 1 })
      b.pull(a)
      let requests = 0
      cluster.intercept = (_, { type }) => {
        requests++
        return isDenied && type === "map_remove_prefix" ? new PublishDenied({ message: "denied" }) : undefined
      }
      const removing = yield* begin(cluster, Write.removePrefix(cluster.client, "a", "k/"))
      assert.isUndefined(removing.pollUnsafe())
      b.pull(a)
      assert.strictEqual((yield* finish(removing)).count, keys.length)
      assert.isEmpty(keys.flatMap((key) => [...a.values(key), ...b.values(key)]))
      assert.deepStrictEqual(a.values("k/announced"), [1])
      if (!isDenied) assert.isBelow(requests, 50)
    })
  )
})

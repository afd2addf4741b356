/** `remove` over NATS first reads the key at all nodes, and the key may change before the removal. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Write from "../../../../src/service/client/nats/Write.ts"
import { StubCluster } from "./Stub.ts"
import { begin, finish } from "./Writing.ts"

it.effect("remove reports a value that was put after its reads, and that it has removed", () =>
  Effect.gen(function* () {
    const cluster = new StubCluster()
    const { a } = cluster.nodes
    // The reads find only an expired version: no value, but something to remove.
    a.put("k", 1, 10)
    a.nowMs += 20
    cluster.intercept = (_, { type }) => {
      if (type === "map_remove") a.put("k", 2)
    }
    const removing = yield* begin(cluster, Write.remove(cluster.client, "a", "k"))
    const { wasThere } = yield* finish(removing)
    assert.isEmpty(a.values("k"))
    assert.isTrue(wasThere)
  })
)

import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import * as Stream from "effect/Stream"
import * as NatsClient from "../../../../src/service/client/nats/NatsClient.ts"
import { StubCluster } from "./Stub.ts"

it.effect("a client looks a key up at the node that has listed it", () =>
  Effect.gen(function* () {
    const [cluster, asked] = [new StubCluster(), new Set<string>()]
    cluster.intercept = (name) => void asked.add(name)
    const client = NatsClient.make(cluster.client, undefined, 1000)
    yield* Stream.runDrain(client.list(""))
    for (let count = 0; count < 20; count++) yield* client.get("k")
    assert.strictEqual(asked.size, 1)
  }).pipe(Random.withSeed(1))
)

/** Over NATS, announcements need no leases, because every heartbeat that names the map also has its revision. */
import { assert, it } from "@effect/vitest"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import type { Health } from "../../../src/node/runtime/cluster/Link.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"
import { connected } from "../../node/gossip/transitions/ScriptedNode.ts"

it.effect.each([true, false])("a node's first health has the revision of its map (connected: %s)", (isConnected) =>
  Effect.gen(function* () {
    const first = yield* Deferred.make<readonly [Health, ReadonlyArray<string>]>()
    const transport = Transport.of({
      members: Stream.succeed({ self: "a", nodes: ["a"], link: { ...connected, isConnected } }),
      incoming: Stream.never,
      send: () => Effect.void,
      onHealth: (health, components) => void Deferred.doneUnsafe(first, Effect.succeed([health, components] as const))
    })
    yield* Effect.forkChild(Effect.provideService(Node.run(ReplicatedMap.layer), Transport, transport))
    const [{ revisions }, components] = yield* Deferred.await(first)
    assert.include(components, "map")
    assert.match(revisions?.["map"] ?? "", /^\w+ 0$/)
  })
)

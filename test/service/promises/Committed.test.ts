/** What a synchronous read sees of a write that nothing waits for, such as a peer's, while its commit is slow. */
import { assert, it } from "@effect/vitest"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Latch from "effect/Latch"
import * as Layer from "effect/Layer"
import * as Queue from "effect/Queue"
import * as Ref from "effect/Ref"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as Journal from "../../../src/node/runtime/persistence/Journal.ts"
import * as State from "../../../src/node/runtime/step/State.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import * as Views from "../../../src/service/map/data/Views.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"
import * as Committed from "../../../src/service/promises/Committed.ts"

const link = { isConnected: true, connects: 1, isDiscovered: true, hasLostPeers: false, all: "all", maxBytes: 1e6 }

const publishOf = (key: string, seq: number): string => {
  const values = [{ put: ["a".repeat(14), seq, 1, key], value: 1 }]
  const message = { type: "gossip", messages: values, meeting: 0, wait: 0 }
  return JSON.stringify({ src: "b", dest: "a", body: { type: "gossip_map", message } })
}

it.effect("a synchronous read shows a peer's write as soon as it is committed, and not before", () =>
  Effect.gen(function* () {
    const state = yield* Ref.make(State.initial)
    const lines = yield* Queue.unbounded<string>()
    const disk = yield* Latch.make(true)
    const { follow, wrap } = Committed.make(state)
    const started = yield* Deferred.make<() => Views.Snapshot>()
    const parts = Layer.provide(
      Layer.effectDiscard(Effect.forkScoped(Deferred.into(follow, started))),
      ReplicatedMap.layer
    )
    yield* Node.runIn(state, parts).pipe(
      Effect.provideService(Transport, {
        members: Stream.succeed({ self: "a", nodes: ["a"], link }),
        incoming: Stream.fromQueue(lines),
        send: () => Effect.void,
        batches: true
      }),
      Effect.provideService(Journal.Journal, wrap({ ...Journal.none, synced: disk.await })),
      Effect.forkScoped
    )
    const read = yield* Deferred.await(started)
    const shown = () => [...Views.scan(read(), "")].map(([key]) => key)
    yield* TestClock.adjust(100)
    yield* Queue.offer(lines, publishOf("fast", 0))
    yield* TestClock.adjust(1)
    assert.deepStrictEqual(shown(), ["fast"])
    yield* disk.close
    yield* Queue.offer(lines, publishOf("slow", 1))
    yield* TestClock.adjust(500)
    assert.deepStrictEqual(shown(), ["fast"])
    yield* disk.open
    yield* TestClock.adjust(1)
    assert.deepStrictEqual(shown(), ["fast", "slow"])
  })
)

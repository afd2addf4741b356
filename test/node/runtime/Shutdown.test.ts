/** How long a node goes on reading after it is interrupted. */
import { assert, it } from "@effect/vitest"
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Fiber from "effect/Fiber"
import * as Layer from "effect/Layer"
import * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import * as Journal from "../../../src/node/runtime/persistence/Journal.ts"
import { connected } from "../gossip/transitions/ScriptedNode.ts"
import { message } from "./Cluster.ts"
import { runNode, slowDisk, yieldToOthers } from "./SlowDisk.ts"

it.effect.each([
  { hasDisk: true, peerHasDisk: false, farewell: 450, stopMs: 400 },
  { hasDisk: true, peerHasDisk: undefined, farewell: 450, stopMs: 400 },
  { hasDisk: true, peerHasDisk: false, farewell: 350, stopMs: 350 },
  { hasDisk: true, peerHasDisk: true, farewell: 450, stopMs: 0 },
  { hasDisk: false, peerHasDisk: false, farewell: 450, stopMs: 0 }
])(
  "with a disk: $hasDisk, a peer with a disk: $peerHasDisk and a grace period of $farewell ms, a node stores for $stopMs ms",
  ({ farewell, hasDisk, peerHasDisk, stopMs }) =>
    Effect.gen(function* () {
      const { journal, records } = slowDisk()
      const link = { ...connected, peers: new Map([["n2", { process: "first", isDurable: peerHasDisk }]]) }
      const members = Stream.concat(Stream.make({ self: "n1", nodes: ["n1", "n2"], link }), Stream.never)
      const scope = yield* Scope.make()
      const keeper = hasDisk ? { ...journal, synced: Effect.void } : Journal.none
      const { write } = yield* Scope.provide(runNode(keeper, Layer.empty, { farewell, members }), scope)
      yield* yieldToOthers
      const stopped = yield* Effect.forkChild(Effect.andThen(Scope.close(scope, Exit.void), Clock.currentTimeMillis))
      yield* yieldToOthers
      yield* TestClock.adjust(300)
      yield* write(message({ type: "gossip", messages: ["late"], meeting: 0, wait: 0 }, "n2"))
      yield* TestClock.adjust(1000)
      assert.strictEqual(yield* Fiber.join(stopped), stopMs)
      assert.strictEqual(JSON.stringify(records).includes("late"), stopMs > 0)
    })
)

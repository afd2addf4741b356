/** What a node waits for when its input ends. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Layer from "effect/Layer"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Output from "../../../src/node/runtime/parts/Output.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import { init, message } from "./Cluster.ts"
import { yieldToOthers } from "./SlowDisk.ts"

const Ping = Message.union(Message.body("ping", {}))
const { call } = Output.of<typeof Ping.Type>()

/**
 * Runs a node on these requests, and returns its component's inputs. The component calls a dead peer at each request,
 * and every 500 ms. A failed call moves its next tick to 10 ms later. The handler of `wait` waits for the first tick.
 */
const inputsUntilEnd = Effect.fnUntraced(function* (types: Array<string>, timeoutsMs: Array<number> = []) {
  const inputs: Array<string> = []
  const pinger = Component.register({
    name: "pinger",
    requests: Ping,
    sends: Ping,
    returns: Ping,
    initial: { dueMs: 5000, calls: 0 },
    due: ({ dueMs }) => dueMs,
    step: ({ calls }, { _tag }, { now }) => {
      inputs.push(_tag)
      if (_tag === "Returned" || _tag === "Ended") return [{ dueMs: now + 10, calls }, []]
      return [
        { dueMs: now + 500, calls: calls + 1 },
        [call("n2", { type: "ping" }, { timeout: timeoutsMs[calls] ?? 1000 })]
      ]
    }
  })
  const waiter = Effect.map(pinger, ({ changes }) =>
    Handler.layer({
      request: Message.body("wait", {}),
      handle: () => Effect.uninterruptible(Stream.runDrain(Stream.takeUntil(changes, () => inputs.includes("Tick"))))
    })
  )
  const lines = [init(2), ...types.map((type) => message({ type }))].map((one) => JSON.stringify(one))
  const node = yield* Node.run(Layer.unwrap(waiter)).pipe(
    Effect.provideService(Transport, { incoming: Stream.fromArray(lines), send: () => Effect.void }),
    Effect.forkDetach
  )
  yield* Effect.repeat(Effect.andThen(yieldToOthers, TestClock.adjust(50)), { times: 40 })
  assert.deepStrictEqual(node.pollUnsafe(), Exit.void)
  return inputs
})

it.effect("at the end of the input, pending calls return, and their results do not restart the timer", () =>
  Effect.gen(function* () {
    const inputs = yield* inputsUntilEnd(["ping", "ping"], [200, 1000])
    assert.deepStrictEqual(inputs, ["Received", "Received", "Returned", "Returned", "Ended"])
  })
)

it.effect.each([Infinity, 100])("the timer runs until the last handler has ended (reply deadline: %d ms)", (ms) =>
  Effect.gen(function* () {
    const inputs = yield* Effect.provideService(inputsUntilEnd(["ping", "wait"]), Node.LatestReply, ms)
    assert.deepStrictEqual(inputs, ["Received", "Tick", "Returned", "Returned", "Ended"])
  })
)

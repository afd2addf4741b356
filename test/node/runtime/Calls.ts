/** A node whose pending calls a test can see, and a call to make. */
import { assert } from "@effect/vitest"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as HashMap from "effect/HashMap"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import * as Schema from "effect/Schema"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Rpc from "../../../src/node/runtime/loop/Rpc.ts"
import * as State from "../../../src/node/runtime/step/State.ts"
import { TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import { body } from "../../../src/node/protocol/Message.ts"
import { init, message } from "./Cluster.ts"

export const Read = body("read", { key: Schema.String })
export const ReadOk = body("read_ok", { value: Schema.Json })

export const read = (key: string) => Rpc.call("seq-kv", { type: "read", key }, { sends: Read, reply: ReadOk })

/** Gives a test access to a node's pending calls and its `Rpc` service. */
class Internals extends Context.Service<
  Internals,
  {
    readonly calls: Effect.Effect<number>
    readonly run: <A, E>(effect: Effect.Effect<A, E, Rpc.Rpc>) => Effect.Effect<A, E>
  }
>()("test/Inside") {}

/** An awake node, with access to its internals. */
export const awake = Effect.gen(function* () {
  let internals: Internals["Service"] | undefined
  const part = Layer.effectDiscard(
    Effect.gen(function* () {
      const state = yield* State.NodeState
      const services = yield* Effect.context<Rpc.Rpc>()
      internals = {
        calls: Effect.map(Ref.get(state), ({ calls }) => HashMap.size(calls)),
        run: Effect.provideContext(services)
      }
    })
  )
  const node = Context.get(
    yield* Layer.build(
      TestNode.layer(Layer.merge(part, Handler.layer({ request: body("wake", {}), handle: () => Effect.void })), {
        seed: 1
      })
    ),
    TestNode
  )
  yield* node.lines(init(2), message({ type: "wake" }))
  return { ...node, ...(internals ?? assert.fail("the part was not built")) }
})

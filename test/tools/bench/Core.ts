/**
 * The pure core of a gossip node, without its loop: its parts and its initial state.
 */
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Random from "effect/Random"
import * as Ref from "effect/Ref"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import { Registry } from "../../../src/node/runtime/contract/Registry.ts"
import { NodeState } from "../../../src/node/runtime/step/State.ts"
import * as Step from "../../../src/node/runtime/step/Step.ts"
import { printer } from "../../../src/node/protocol/Wire.ts"

/** The core of a new node. */
export const make = Effect.gen(function* () {
  const parts = yield* Effect.flatMap(Registry, ({ resolved }) => resolved)
  const random = yield* Random.Random
  const initial = yield* Effect.flatMap(NodeState, Ref.get)
  /** The environment of a step at this time in ms. */
  const env = (now: number): Step.StepEnv => ({ parts, now, random })
  return { initial, parts, env }
}).pipe(Effect.provide(Layer.provideMerge(Gossip.layer, Node.layerProvided(NodeState.layer())), { local: true }))

const encoder = new TextEncoder()

/** A node that handles lines and returns the bytes that it would write. */
export const makeNode = Effect.map(make, ({ env, initial }) => {
  let state = initial
  return (lines: ReadonlyArray<string>): Uint8Array => {
    const [next, turn] = Step.step(state, { _tag: "Lines", lines }, env(0))
    state = next
    const print = printer()
    let text = ""
    for (const message of turn.messages) text += `${print(message)}\n`
    return encoder.encode(text)
  }
})

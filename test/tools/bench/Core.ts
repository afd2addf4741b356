/**
 * The pure core of a gossip node, without its loop: its parts and its initial state.
 */
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Random from "effect/Random"
import * as Ref from "effect/Ref"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as Node from "../../../src/node/runtime/Node.ts"
import { Registry } from "../../../src/node/runtime/Registry.ts"
import { NodeState } from "../../../src/node/runtime/State.ts"
import type { StepEnv } from "../../../src/node/runtime/Step.ts"

/** The core of a new node. */
export const make = Effect.gen(function* () {
  const parts = yield* Effect.flatMap(Registry, ({ resolved }) => resolved)
  const random = yield* Random.Random
  const initial = yield* Effect.flatMap(NodeState, Ref.get)
  /** The environment of a step at this time in ms. */
  const env = (now: number): StepEnv => ({ parts, now, random })
  return { initial, parts, env }
}).pipe(Effect.provide(Layer.provideMerge(Gossip.layer, Node.layerProvided(NodeState.layer())), { local: true }))

/**
 * What a layer may do while the node is being built, before the replay of the journal, and after the node has stopped.
 */
import { assert, it } from "@effect/vitest"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import type * as Scope from "effect/Scope"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { LocalNode } from "../../../src/node/api/LocalNode.ts"
import { InitOk } from "../../../src/node/protocol/Message.ts"
import type { RawBody } from "../../../src/node/protocol/Wire.ts"
import type * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as Rpc from "../../../src/node/runtime/loop/Rpc.ts"
import * as Journal from "../../../src/node/runtime/persistence/Journal.ts"
import * as State from "../../../src/node/runtime/step/State.ts"
import { assertMentions } from "../../Mentions.ts"
import { defectOf, init, lines, message, runIn } from "./Cluster.ts"
import { runNode, slowDisk, yieldToOthers } from "./SlowDisk.ts"

const stored = () => slowDisk([{ set: "gossip", kind: "add", at: 1, values: [7] }]).journal
const known = Gossip.use((gossip) => gossip.known)
const add = Gossip.use((gossip) => gossip.add(1))

it.effect.each<[string, Effect.Effect<unknown, never, Gossip | LocalNode>, unknown]>([
  ["Gossip.known", known, [7]],
  ["LocalNode.has", LocalNode.use(({ has }) => has(7)), true]
])("in a forked fiber, %s waits for the replay, even if the fiber starts during the build", ([, read, expected]) =>
  Effect.gen(function* () {
    const result = yield* Deferred.make<unknown>()
    const slowLayer = Layer.effectDiscard(Effect.andThen(Effect.forkScoped(Deferred.into(read, result)), yieldToOthers))
    const { write } = yield* runNode(stored(), Layer.provide(slowLayer, Gossip.layer))
    yield* Effect.andThen(yieldToOthers, yieldToOthers)
    assert.isFalse(yield* Deferred.isDone(result))
    yield* write(init(1))
    assert.deepStrictEqual(yield* Deferred.await(result), expected)
  })
)

/** Runs a gossip node to the end of its input. `work` runs while its layers are built. */
const runWith = <E>(
  work: Effect.Effect<unknown, E, Gossip | Node.Provided | Scope.Scope>,
  ...input: Array<RawBody>
) => {
  const parts = Layer.provide(Layer.merge(Layer.effectDiscard(Effect.orDie(work)), Layer.empty), Gossip.layer)
  return defectOf(runIn(Ref.makeUnsafe(State.initial), parts, lines(init(1), ...input.map((one) => message(one)))))
}

it.effect("a layer that reads Gossip.known while it is being built fails if, and only if, there is a journal", () =>
  Effect.gen(function* () {
    assert.isUndefined(yield* runWith(known))
    assertMentions(
      yield* Effect.provideService(runWith(known), Journal.Journal, stored()),
      "replayed",
      "Effect.forkScoped"
    )
  })
)

it.effect.each<[string, Effect.Effect<unknown, Error, Gossip | Rpc.Rpc>]>([
  ["broadcast", add],
  ["a call of n2", Rpc.Rpc.use(({ ask }) => ask("n2", { type: "hi" }, 1))],
  ["a message to n2", Rpc.send("n2", { type: "init_ok" }, { sends: InitOk })]
])("a layer that waits for %s while it is being built fails instead of hanging", ([caller, work]) =>
  Effect.gen(function* () {
    assertMentions(yield* runWith(work), caller, "Effect.forkScoped")
    assert.isUndefined(yield* runWith(Effect.forkScoped(work), { type: "read" }))
  })
)

it.effect.each([{ input: [] }, { input: [{ type: "read" }] }])(
  "after the input $input, a finalizer may read, but its write is a defect",
  ({ input }) =>
    Effect.gen(function* () {
      assert.isUndefined(
        yield* runWith(
          Effect.addFinalizer(() => known),
          ...input
        )
      )
      assertMentions(
        yield* runWith(
          Effect.addFinalizer(() => Effect.orDie(add)),
          ...input
        ),
        "broadcast",
        "finalizer",
        "Ended"
      )
    })
)

/**
 * A request for any node, when the queue group and the node `a` answer in different ways.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Result from "effect/Result"
import * as TestClock from "effect/testing/TestClock"
import { BroadcastOk } from "../../../../src/node/protocol/Broadcast.ts"
import { Abort, NotSupported } from "../../../../src/node/runtime/contract/CallError.ts"
import * as AnyNode from "../../../../src/service/client/nats/AnyNode.ts"
import type { Failure } from "../../../../src/service/client/nats/Nodes.ts"
import { PublishDenied } from "../../../../src/service/nats/NatsError.ts"
import type { Requests } from "../../../../src/service/nats/Requests.ts"

type Address = "@any" | "@all" | "a"

const called = { dest: "shop", request: "broadcast", text: "no" }
const denied = new PublishDenied({ message: "denied" })
const notSupported = new NotSupported(called)
const refused = new Abort(called)
const slow = Effect.sleep("900 millis")

/** The error, if there is one, and the addresses that were asked. The request must end within a second. */
const ask = Effect.fnUntraced(function* (
  answers: Partial<Record<Address, Effect.Effect<void, Failure>>>,
  how: typeof AnyNode.askOnce = AnyNode.ask
) {
  const asked: Array<Address> = []
  const send = (to: Address) =>
    Effect.suspend(() => {
      asked.push(to)
      return answers[to] ?? Effect.void
    })
  const replies = [
    { node: "starting", ready: false },
    { node: "a", ready: true }
  ]
  const requests = {
    ask: (node: Address | undefined) => Effect.as(send(node ?? "@any"), { node: "a" }),
    askAll: () => Effect.as(send("@all"), { replies, errors: [] })
  } as unknown as Requests
  const call = { request: { type: "broadcast", message: 1 }, reply: BroadcastOk }
  const fiber = yield* Effect.forkChild(Effect.result(how(requests, call)))
  yield* TestClock.adjust("1 second")
  assert.isDefined(fiber.pollUnsafe())
  const result = yield* Fiber.join(fiber)
  return { error: Result.isFailure(result) ? result.failure : undefined, asked }
})

const all: ReadonlyArray<Address> = ["@any", "@all", "a"]

it.effect.each<readonly [string, Parameters<typeof ask>[0], Failure | undefined, ReadonlyArray<Address>]>([
  ["is sent once if the queue group answers", {}, undefined, ["@any"]],
  ["is not repeated after a node's refusal", { "@any": refused }, refused, ["@any"]],
  ["goes to a ready node if the first hangs", { "@any": Effect.never }, undefined, all],
  ["ends with the refusal of the second node if the first hangs", { "@any": Effect.never, a: refused }, refused, all],
  ["goes to a ready node if the first has no handler", { "@any": notSupported }, undefined, all],
  ["goes to a ready node if the queue group may not be asked", { "@any": denied }, undefined, all],
  ["waits for a slow node that has no status", { "@any": slow, "@all": notSupported }, undefined, ["@any", "@all"]],
  ["waits for a slow node if no other may be asked", { "@any": slow, a: denied }, undefined, all],
  ["fails as the queue group did", { "@any": notSupported, "@all": denied }, notSupported, ["@any", "@all"]]
])("a request for any node %s", ([, answers, error, asked]) =>
  Effect.map(ask(answers), (found) => assert.deepStrictEqual(found, { error, asked: [...asked] }))
)

it.effect.each<readonly [string, Parameters<typeof ask>[0], ReadonlyArray<Address>]>([
  ["goes once to the node that has sent its status, however slow that is", { a: slow }, ["@any", "a"]],
  ["avoids a node that hangs", { "@any": Effect.never }, [...all, "a"]],
  ["goes to the queue group if no node may be asked by name", { a: denied }, ["@any", "a", "@any"]]
])("a request whose handler should run once %s", ([, answers, asked]) =>
  Effect.map(ask(answers, AnyNode.askOnce), (found) =>
    assert.deepStrictEqual(found, { error: undefined, asked: [...asked] })
  )
)

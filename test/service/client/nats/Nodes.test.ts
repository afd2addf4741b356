/**
 * For which members a command waits.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { NotSupported } from "../../../../src/node/runtime/contract/CallError.ts"
import * as NatsClient from "../../../../src/service/client/nats/NatsClient.ts"
import * as Nodes from "../../../../src/service/client/nats/Nodes.ts"
import type { Answers, Requests } from "../../../../src/service/nats/Requests.ts"

const status = (node: string, silent?: ReadonlyArray<string>) => ({
  node,
  nodes: ["a", "b", "c"],
  silent,
  current: true,
  ready: true,
  map: {}
})

/** Requests whose only answers these are. Waiting for more is a defect. */
const answering = (answers: Answers<object>) =>
  ({
    askAll: (_: unknown, areEnough: (some: Answers<object>) => boolean) =>
      areEnough(answers) ? Effect.succeed(answers) : Effect.die("it waits for more answers")
  }) as unknown as Requests

it.effect("a member that one node knows to be silent is not waited for, and is named as not having answered", () =>
  Effect.gen(function* () {
    const requests = answering({ replies: [status("a"), status("b", ["c"])], errors: [] })
    const { ready, unanswered } = yield* Nodes.findAll(requests)
    assert.deepStrictEqual([ready.toSorted(), unanswered], [["a", "b"], ["c"]])
    assert.deepStrictEqual((yield* NatsClient.make(requests, undefined, 1000).survey).unanswered, ["c"])
  })
)

it("the members that are not known to be silent are waited for", () => {
  assert.isFalse(Nodes.isComplete({ replies: [{ node: "a", nodes: ["a", "b", "c"], silent: ["c"] }], errors: [] }))
})

it.effect(
  "a client counts an unresponsive member as unanswered, not as the node that does not support gossip_status",
  () =>
    Effect.gen(function* () {
      const errors = [new NotSupported({ dest: "shop", request: "gossip_status", text: "" })]
      const { ready, unanswered } = yield* Nodes.findAll(answering({ replies: [status("a", ["c"])], errors }))
      assert.deepStrictEqual([ready, unanswered], [["a", "b"], ["c"]])
    })
)

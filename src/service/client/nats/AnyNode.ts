/**
 * Asks any node of a cluster, by a hedged request.
 *
 * The request goes to the queue group, which needs no extra NATS permission or handler. But the NATS server may route
 * it to a hung node, even minutes after the cluster has declared that node dead. So if no reply comes soon, the request
 * is also sent to a node that has just answered a status request.
 */
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Struct from "effect/Struct"
import { GossipStatusOk } from "../../../node/api/Status.ts"
import type * as Message from "../../../node/protocol/Message.ts"
import type { Call, Requests } from "../../nats/Requests.ts"
import { type Failure, isComplete } from "./Nodes.ts"

/** The request for a node's status, of which it reads only what is needed to choose a node. */
export const getStatus = {
  request: { type: "gossip_status" },
  reply: Schema.Struct(
    Struct.pick(GossipStatusOk.fields, ["type", "node", "nodes", "silent", "current", "ready", "reason"])
  )
}

/** A healthy node answers well within this time, so that the second request is rare. */
const hedgeDelay = "500 millis"

/** The first node that says that it is ready, or else any that answers. */
const findResponsive = ({ askAll }: Requests): Effect.Effect<string | undefined, Failure> =>
  Effect.map(
    askAll(getStatus, (answers) => answers.replies.some(({ ready }) => ready) || isComplete(answers)),
    ({ replies }) => (replies.find(({ ready }) => ready) ?? replies[0])?.node
  )

/** Whether a failure is due to the node or the route to it, so that the request may succeed at another node. */
const isOfRoute = ({ _tag }: Failure): boolean =>
  _tag === "NatsError" || _tag === "NotSupported" || _tag === "TemporarilyUnavailable"

/**
 * Succeeds with a node's answer, even if that is an error, and fails if the request has reached no node that handles
 * it.
 */
const toAnswer = <A>(asked: Effect.Effect<A, Failure>): Effect.Effect<Result.Result<A, Failure>, Failure> =>
  Effect.matchEffect(asked, {
    onSuccess: (reply) => Effect.succeed(Result.succeed(reply)),
    onFailure: (error) => (isOfRoute(error) ? Effect.fail(error) : Effect.succeed(Result.fail(error)))
  })

/**
 * Sends a request that is cheap to handle twice. The first answer counts. If there is none, the error is that of the
 * queue group.
 */
export const ask = Effect.fnUntraced(function* <Reply extends Message.Tagged>(
  requests: Requests,
  call: Call<Reply>
): Effect.fn.Return<Reply, Failure> {
  const first = yield* Effect.forkChild(toAnswer(requests.ask(undefined, call)))
  const hedge = Effect.flip(Fiber.join(first)).pipe(
    Effect.timeoutOption(hedgeDelay),
    Effect.andThen(findResponsive(requests)),
    Effect.flatMap((node) => toAnswer(requests.ask(node, call)))
  )
  const answer = yield* Effect.catch(Effect.race(Fiber.join(first), hedge), () => Fiber.join(first))
  return yield* Effect.ensuring(Effect.fromResult(answer), Fiber.interrupt(first))
})

/**
 * Sends a request whose handler may be slow, and should run once. Only a status request is hedged, to choose a
 * responsive node, and the real request then goes to that node. It falls back to the queue group if the status request
 * is refused, or if the chosen node is unreachable or cannot handle the request.
 */
export const askOnce = <Reply extends Message.Tagged>(
  requests: Requests,
  call: Call<Reply>
): Effect.Effect<Reply, Failure> =>
  Effect.matchEffect(ask(requests, getStatus), {
    onSuccess: ({ node }) =>
      Effect.catchIf(requests.ask(node, { ...call, isFollowUp: true }), isOfRoute, () => requests.ask(undefined, call)),
    onFailure: (error) => (error._tag === "NatsError" ? Effect.fail(error) : requests.ask(undefined, call))
  })

/** A client's requests to a cluster on NATS: to one node, to any node, or to all. */
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Schedule from "effect/Schedule"
import * as CallError from "../../node/runtime/contract/CallError.ts"
import { byteLength, print } from "../../node/protocol/JsonText.ts"
import type { BodySchema, NodeId, Tagged, WireBody } from "../../node/protocol/Message.ts"
import { envelope } from "../../node/protocol/Wire.ts"
import type { Connection } from "./Connection.ts"
import * as Codec from "./Codec.ts"
import { NatsError, NoResponders, PublishDenied } from "./NatsError.ts"
import * as Subjects from "./Subjects.ts"

/** A request, and the schema of its reply. */
export interface Call<Reply extends Tagged> {
  readonly request: WireBody
  readonly reply: BodySchema<Reply>
  /**
   * Whether the request must reach the process that answered an earlier request. If that process has ended, the request
   * fails at once, rather than waiting for the node to restart. Default: false.
   */
  readonly isFollowUp?: boolean
  /**
   * Whether the request is a read that a starting node may delay until it knows whether its cluster is new. Such a read
   * gets a longer timeout. Default: false.
   */
  readonly mayBeHeld?: boolean
}

/** The replies to a request that was sent to all nodes. */
export interface Answers<Reply> {
  readonly replies: ReadonlyArray<Reply>
  /** The error replies. They do not say which node sent them. */
  readonly errors: ReadonlyArray<CallError.CallError>
}

const requestTimeout = "5 seconds"

/** The timeout of a read with `mayBeHeld`. It is longer than the 6 s for which a starting node may delay a read. */
const heldReadTimeout = "8 seconds"

/** Retries for five seconds while nobody subscribes: a node may have just been started. */
const untilSubscribed = {
  while: (error: NatsError) => error instanceof NoResponders,
  schedule: Schedule.spaced("100 millis"),
  times: 50
}

/**
 * Retries a request to any node. The NATS server may have picked a node that has just died or is paused, and a retry is
 * likely to reach another node.
 */
const failover = { while: (error: NatsError) => !(error instanceof NoResponders), times: 2 }

/** Makes the request functions for a cluster, with `self` as the sender. */
export const make = (connection: Connection, cluster: string, self: NodeId) => {
  const decode = <Reply extends Tagged>(node: NodeId, { reply, request }: Call<Reply>, payload: Uint8Array) => {
    const called = { dest: node, request: request.type }
    const line = Codec.toLine(payload, node, self, false)
    const body = Result.getOrUndefined(envelope(typeof line === "string" ? line : ""))?.body ?? {}
    const answer = { _tag: "Answer", from: node, to: self, id: 0, body, flaw: undefined } as const
    return Result.flatMap(CallError.read(called, answer), (raw) => CallError.decode(called, reply, raw))
  }
  const noAnswer =
    (node: NodeId | undefined) =>
    (error: NatsError): NatsError => {
      const message =
        node === undefined
          ? `no node of the cluster ${cluster} answers: ${error.message}`
          : `the node ${node} of the cluster ${cluster} does not answer: ${error.message}`
      if (error instanceof PublishDenied) return new PublishDenied({ message })
      return error instanceof NoResponders ? new NoResponders({ message }) : new NatsError({ message })
    }
  return {
    /** Sends a request to the given node, or to any one node if `node` is undefined. */
    ask: Effect.fnUntraced(function* <Reply extends Tagged>(node: NodeId | undefined, call: Call<Reply>) {
      const subject =
        node === undefined ? Subjects.toGroup(cluster, Subjects.anyNode, self) : Subjects.to(cluster, node, self)
      const text = print(call.request)
      const bytes = byteLength(text)
      if (bytes > connection.maxBytes()) {
        const reason = `the request has ${bytes} bytes, and the server's max_payload is ${connection.maxBytes()}`
        return yield* new CallError.MalformedRequest({
          dest: node ?? cluster,
          request: call.request.type,
          text: reason
        })
      }
      const once = connection.request(subject, text, call.mayBeHeld ? heldReadTimeout : requestTimeout)
      const sent = node === undefined ? Effect.retry(once, failover) : once
      const payload = yield* Effect.mapError(
        call.isFollowUp ? sent : Effect.retry(sent, untilSubscribed),
        noAnswer(node)
      )
      return yield* Effect.fromResult(decode(node ?? cluster, call, payload))
    }),
    /**
     * Sends a request to all nodes, and collects answers until `areEnough` accepts them, or for a few seconds. It fails
     * if all answers are errors.
     */
    askAll: Effect.fnUntraced(function* <Reply extends Tagged>(
      call: Call<Reply>,
      areEnough: (answers: Answers<Reply>) => boolean
    ) {
      const subject = Subjects.toGroup(cluster, Subjects.allNodes, self)
      const decodeAll = (payloads: ReadonlyArray<Uint8Array>): Answers<Reply> => {
        const results = payloads.map((payload) => decode(cluster, call, payload))
        return { replies: Arr.getSuccesses(results), errors: Arr.getFailures(results) }
      }
      const payloads = yield* connection
        .requestAll(subject, print(call.request), (some) => {
          const answers = decodeAll(some)
          return answers.replies.length > 0 && areEnough(answers)
        })
        .pipe(Effect.retry(untilSubscribed), Effect.mapError(noAnswer(undefined)))
      const answers = decodeAll(payloads)
      const [error] = answers.errors
      return answers.replies.length === 0 && error !== undefined ? yield* error : answers
    })
  }
}

/** Sends requests to the nodes of a cluster. */
export type Requests = ReturnType<typeof make>

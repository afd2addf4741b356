/**
 * Clients of a cluster on NATS: they ask a node, any node, or all.
 */
import type * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Schedule from "effect/Schedule"
import * as CallError from "../../node/CallError.ts"
import { print } from "../../protocol/JsonText.ts"
import type { BodySchema, NodeId, Tagged, WireBody } from "../../protocol/Message.ts"
import { envelope } from "../../protocol/Wire.ts"
import { Alone, type Connection, NatsError } from "./Connection.ts"
import * as Letters from "./Letters.ts"
import * as Subjects from "./Subjects.ts"

/** What is asked, and the schema of the answer. */
export interface Question<Reply extends Tagged> {
  readonly request: WireBody
  readonly reply: BodySchema<Reply>
  /** Whether it is for the process that has answered before. If that is gone, nobody waits for another one of its name. */
  readonly isFollowUp?: boolean
}

/** How long a client waits for an answer. */
const patience: Duration.Input = "5 seconds"

/** How often a client looks whether somebody is there by now, for as long as that: a node may have just been started. */
const looking = {
  while: (error: NatsError) => error instanceof Alone,
  schedule: Schedule.spaced("100 millis"),
  times: 50
}

/** Of several nodes, the server may ask one that has just died, or was stopped. Then another one is likely to answer the next time. */
const others = { while: (error: NatsError) => !(error instanceof Alone), times: 2 }

/** Makes what asks the nodes of a cluster, under the name of this client. */
export const make = (connection: Connection, cluster: string, self: NodeId) => {
  const decode = <Reply extends Tagged>(node: NodeId, { reply, request }: Question<Reply>, payload: Uint8Array) => {
    const called = { dest: node, request: request.type }
    const line = Letters.line(payload, node, self, false)
    const body = Result.getOrUndefined(envelope(typeof line === "string" ? line : ""))?.body ?? {}
    const answer = { _tag: "Answer", from: node, to: self, id: 0, body, flaw: undefined } as const
    return Result.flatMap(CallError.read(called, answer), (raw) => CallError.decode(called, reply, raw))
  }
  /** Asks until somebody is there, and says who has not answered. */
  const patiently =
    (who: string, isFollowUp = false) =>
    <A>(question: Effect.Effect<A, NatsError>) =>
      question.pipe(
        Effect.retry(isFollowUp ? { times: 0 } : looking),
        Effect.mapError(({ message }) => new NatsError({ message: `${who}: ${message}` }))
      )
  return {
    /** Asks a node, or any if none is named. */
    ask: Effect.fnUntraced(function* <Reply extends Tagged>(node: NodeId | undefined, question: Question<Reply>) {
      const subject =
        node === undefined ? Subjects.toSome(cluster, Subjects.anyNode, self) : Subjects.to(cluster, node, self)
      const who =
        node === undefined
          ? `no node of the cluster ${cluster} answers`
          : `the node ${node} of the cluster ${cluster} does not answer`
      const asking = connection.request(subject, print(question.request), patience)
      const answer = node === undefined ? Effect.retry(asking, others) : asking
      const payload = yield* patiently(who, question.isFollowUp)(answer)
      return yield* Effect.fromResult(decode(node ?? cluster, question, payload))
    }),
    /** Asks all nodes, and waits until their answers are enough, or for a few seconds. */
    askAll: Effect.fnUntraced(function* <Reply extends Tagged>(
      question: Question<Reply>,
      areEnough: (replies: ReadonlyArray<Reply>) => boolean
    ) {
      const subject = Subjects.toSome(cluster, Subjects.allNodes, self)
      const read = (payloads: ReadonlyArray<Uint8Array>) =>
        Result.all(payloads.map((payload) => decode(cluster, question, payload)))
      const payloads = yield* patiently(`no node of the cluster ${cluster} answers`)(
        connection.requestAll(subject, print(question.request), (some) =>
          Result.match(read(some), { onFailure: () => true, onSuccess: areEnough })
        )
      )
      return yield* Effect.fromResult(read(payloads))
    })
  }
}

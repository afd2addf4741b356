/**
 * The transport of a node on the simulated broker. It runs the real membership, `Presence`, as `NatsTransport` does.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import { constVoid } from "effect/Function"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { type OutputClosed, Transport } from "../../../node/runtime/transport/Transport.ts"
import type { Message } from "../../../service/nats/ConnectionShape.ts"
import * as FailureTimeout from "../../../service/nats/FailureTimeout.ts"
import * as Presence from "../../../service/nats/Presence.ts"
import * as Subjects from "../../../service/nats/Subjects.ts"
import type { BrokerClient } from "./BrokerClient.ts"
import type { BrokerSetup } from "./BrokerSetup.ts"
import { acceptPrinted } from "../../../node/runtime/transport/PlainData.ts"

const cluster = "simulated"

/** How long a node may take for each phase of a graceful shutdown, as over NATS. */
const farewell = "450 millis"

/** Options for the transport of one process. */
export interface Options {
  readonly self: NodeId
  readonly client: BrokerClient
  /** Whether a name is that of a node. Clients and services do not use the broker. */
  readonly isNode: (name: NodeId) => boolean
  /** The node's transport over the world's network. */
  readonly direct: Transport["Service"]
  /** Fails when the process is killed. */
  readonly killed: Deferred.Deferred<never, OutputClosed>
  readonly setup: BrokerSetup
  /** How long peers wait for a heartbeat before they declare this node dead. The default is the same as in `serve`. */
  readonly failureTimeoutMs: number | undefined
}

/** Makes the transport. The node sends its leave message when the scope closes. */
export const make = Effect.fnUntraced(function* (options: Options) {
  const { client, direct, failureTimeoutMs = FailureTimeout.defaultMs, isNode, killed, self, setup } = options
  const { connection } = client
  const scope = yield* Effect.scope
  const presence = yield* Effect.raceFirst(
    Effect.tap(Effect.orDie(Presence.make(connection, cluster, self, failureTimeoutMs)), client.awaitReplay),
    Deferred.await(killed)
  )
  // These subscriptions receive only membership messages. All other messages arrive through `direct`.
  const intercept = (message: Message): void => void presence.intercept(message)
  const join = Effect.gen(function* () {
    connection.subscribe(Subjects.wildcard(cluster, self), intercept)
    connection.subscribe(Subjects.groupWildcard(cluster, Subjects.allNodes), intercept)
    yield* Scope.provide(presence.join(constVoid), scope)
    setup.reach("joined")
    return direct.incoming
  })
  return Transport.of({
    members: Stream.tap(presence.members, ({ link, nodes }) => {
      // As the list of an `init`, so that a node that changes `env.nodes` throws.
      Object.freeze(nodes)
      return link?.isDiscovered ? Effect.sync(() => setup.reach("discovered")) : Effect.void
    }),
    incoming: Stream.unwrap(join),
    send: acceptPrinted((messages) =>
      Effect.suspend(() => {
        if (Deferred.isDoneUnsafe(killed)) return Effect.void
        const copies = messages.flatMap((message) =>
          message.dest === Subjects.allAddress || isNode(message.dest)
            ? client.receiversOf(Subjects.route(cluster, message.dest, self)).map((dest) => ({ ...message, dest }))
            : [message]
        )
        return direct.send(copies)
      })
    ),
    closed: Effect.raceFirst(Deferred.await(killed), Effect.orDie(presence.nameTaken)),
    onHealth: (health, components) => {
      presence.onHealth(health, components)
      if (health.initialSync?.isDone !== false) setup.reach("synced")
    },
    onStoredData: presence.onStoredData,
    batches: true,
    farewell
  })
})

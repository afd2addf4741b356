/**
 * A simulated broker: it gives nodes a link and a membership, as NATS does, on top of the network of their world.
 *
 * A publish becomes one message to each other member, so network faults apply to each copy separately. All members learn at once
 * that a node has joined or left. A node that crashes or is cut off stays a member, and the link never reports a disconnect: a node
 * must detect every loss by itself.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import type { Link } from "../../node/runtime/Link.ts"
import type { Identity } from "../../node/runtime/State.ts"
import { OutputClosed, type Transport } from "../../node/runtime/Transport.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import type { Gate } from "./Time.ts"

/** The address of all nodes. No node may have this name, because it has white space. */
export const all: NodeId = " all"

const link: Link = {
  isConnected: true,
  connects: 1,
  isDiscovered: true,
  hasLostPeers: false,
  legacyPeers: new Set(),
  all,
  maxBytes: 1024 * 1024
}

/** How long a node may take for each phase of a graceful shutdown, as over NATS. */
const farewell = "450 millis"

/** The connection of one process. */
export interface Connection {
  /** Its transport. A node on it shuts down gracefully when it is interrupted. */
  readonly transport: (direct: Transport["Service"]) => Effect.Effect<Transport["Service"]>
  /** Ends the node at once instead: it sends nothing more, and fails with `OutputClosed`. */
  readonly close: () => void
}

/** The broker of a cluster. At first, all its nodes are members. */
export class Broker {
  readonly #nodes: ReadonlyArray<NodeId>
  /** In the order of all nodes. */
  #members: ReadonlyArray<NodeId>
  /** For each connected process, tells it the present members. */
  readonly #subscribers = new Map<NodeId, () => void>()

  constructor(nodes: ReadonlyArray<NodeId>) {
    this.#nodes = nodes
    this.#members = nodes
  }

  /** Connects a new process of a node, which joins unless it is a member. News of members pass through the gate. */
  connect(self: NodeId, gate: Gate): Connection {
    if (this.#members !== this.#nodes && !this.#members.includes(self)) {
      const members = new Set([...this.#members, self])
      this.#setMembers(this.#nodes.filter((node) => members.has(node)))
    }
    const closed = Deferred.makeUnsafe<void, OutputClosed>()
    const peers = () => this.#members.filter((node) => node !== self)
    return {
      transport: (direct) =>
        Effect.map(Queue.unbounded<Identity>(), (identities) => {
          const notify = () => void Queue.offerUnsafe(identities, { self, nodes: this.#members, link })
          this.#subscribers.set(self, () => gate(notify))
          notify()
          return {
            incoming: direct.incoming,
            send: (messages) =>
              Deferred.isDoneUnsafe(closed)
                ? Effect.void
                : direct.send(
                    messages.flatMap((one) => (one.dest === all ? peers().map((dest) => ({ ...one, dest })) : [one]))
                  ),
            members: Stream.fromQueue(identities),
            closed: Deferred.await(closed),
            batches: true,
            farewell
          }
        }),
      close: () => {
        this.#subscribers.delete(self)
        Deferred.doneUnsafe(closed, Effect.fail(new OutputClosed({ cause: "the process was killed" })))
      }
    }
  }

  /** Ends the membership of a node that has shut down. */
  remove(node: NodeId): void {
    this.#setMembers(this.#members.filter((member) => member !== node))
  }

  #setMembers(members: ReadonlyArray<NodeId>): void {
    this.#members = members
    for (const notify of this.#subscribers.values()) notify()
  }
}

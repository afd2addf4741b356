/**
 * Watches for replies that arrive after their clients have timed out. Such a reply shows that its node is working off a
 * backlog.
 */
import type { NodeId } from "../../node/protocol/Message.ts"
import type { RawBody } from "../../node/protocol/Wire.ts"
import type { Operation, Transmission } from "../history/History.ts"
import { bodyOf } from "../history/Transmissions.ts"

/** The late replies of one run. */
export class LateReplies {
  /** When a request of the workload last got a late reply. */
  lastAt = -Infinity
  /** The clients whose request during the workload has timed out and has had no reply since, each with its node. */
  readonly #awaited = new Map<NodeId, NodeId>()
  /** For each client whose probe has timed out, the reply that arrived after the timeout, if any. */
  readonly #toProbes = new Map<NodeId, RawBody | undefined>()

  /** A request of the workload has timed out. */
  onTimeout({ client, node }: Operation): void {
    this.#awaited.set(client, node)
  }

  /** A probe or a read of the epilogue has timed out. */
  onProbeTimeout({ client }: Operation): void {
    this.#toProbes.set(client, undefined)
  }

  /** A message has been delivered. */
  onDeliver(message: Transmission, at: number): void {
    if (this.#awaited.delete(message.dest)) this.lastAt = at
    const body = this.#toProbes.has(message.dest) ? bodyOf(message) : undefined
    if (body?.["in_reply_to"] !== undefined) this.#toProbes.set(message.dest, body)
  }

  /** Whether a request to one of these nodes has timed out, and has had no reply since. */
  awaitsAny(nodes: ReadonlyArray<NodeId>): boolean {
    return !new Set(this.#awaited.values()).isDisjointFrom(new Set(nodes))
  }

  /** Whether any probe or read of the epilogue has got a late reply. */
  hasAnyToProbes(): boolean {
    return this.#toProbes.values().some((reply) => reply !== undefined)
  }

  /** The reply that the client of a probe got after its timeout, if any. */
  toProbe(client: NodeId): RawBody | undefined {
    return this.#toProbes.get(client)
  }
}

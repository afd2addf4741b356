/** A program's view of its own node: connection, readiness and contents. */
import * as Clock from "effect/Clock"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import { hasCaughtUp } from "../runtime/step/Availability.ts"
import * as AvailabilityNow from "../runtime/transport/AvailabilityNow.ts"
import * as Readiness from "../runtime/transport/Readiness.ts"
import { running, Self } from "../runtime/parts/Self.ts"
import { availability, NodeState } from "../runtime/step/State.ts"
import type { NodeId } from "../protocol/Message.ts"
import { areValues, type Value } from "../protocol/Value.ts"
import { asGSet } from "../gossip/data/GSet.ts"
import type { State } from "../gossip/State.ts"
import { lagMs, mapIn, unconfirmedCount } from "./Replicas.ts"

/**
 * The status of the local node.
 *
 * @category models
 * @since 0.3.0
 */
export interface Status {
  /** Its name. */
  readonly node: NodeId
  /** All nodes of the cluster as far as it knows, itself included. */
  readonly members: ReadonlyArray<NodeId>
  readonly connected: boolean
  /** Whether its answers are up to date: it has caught up with its cluster, and is at most 10 s behind the peers that it hears. */
  readonly current: boolean
  /** Why it is not current; undefined if it is. */
  readonly reason: string | undefined
  /**
   * The same as a name, on which programs may branch.
   *
   * @since 0.4.0
   */
  readonly state?: Readiness.Readiness["state"]
  /**
   * Whether it has ever had its cluster's data. Until then, a key or a value that it lacks may well exist.
   *
   * @since 0.7.0
   */
  readonly initialSyncDone?: boolean
  /** How many values it knows. */
  readonly values: number
  /** How many live keys its map has; 0 if it has no map. */
  readonly keys: number
  /** How many writes to the set and the map may not have reached another node, and for how long the oldest of these has been waiting. */
  readonly unconfirmed: number
  readonly lagMs: number
  /** How much of the heap its values take, and how much they may take before `add` is refused. */
  readonly memoryBytes: number
  readonly maxMemoryBytes: number
  /** How much of the heap its map takes, which has the same limit. */
  readonly mapMemoryBytes: number
}

/**
 * This node, as a program in it sees it. The layers of `Gossip` provide it. Under Maelstrom a node is always connected and current.
 *
 * @category services
 * @since 0.3.0
 */
export class LocalNode extends Context.Service<
  LocalNode,
  {
    /** Whether the node knows a value that is equal to this one as JSON. */
    readonly has: (value: Value) => Effect.Effect<boolean>
    /** Waits until the node is awake. */
    readonly status: Effect.Effect<Status>
    /** Waits until the node is connected and has caught up. One that has lost all its peers is ready, though not current. */
    readonly ready: Effect.Effect<void>
  }
>()("maelstrom-gossip/gossip/LocalNode") {}

/** The service for the component with this state. */
export const layer = (getState: Effect.Effect<State>): Layer.Layer<LocalNode, never, NodeState | Self> =>
  Layer.effect(
    LocalNode,
    Effect.gen(function* () {
      const self = yield* Self
      const ref = yield* NodeState
      const status = Effect.gen(function* () {
        const { nowMs } = yield* running(self, "LocalNode.status")
        const node = yield* Ref.get(ref)
        const { identity, time } = node
        const { isInitialSyncDone, readiness } = availability(node, nowMs?.(), yield* Clock.currentTimeMillis)
        const map = mapIn(node)?.store
        // Read after the readiness, because this waits for the fsync of everything that the readiness covers.
        const state = yield* getState
        return {
          node: identity?.self ?? "",
          members: [...(identity?.nodes ?? [])],
          connected: identity?.link?.isConnected ?? true,
          current: Readiness.isCurrent(readiness),
          reason: readiness.reason,
          state: readiness.state,
          initialSyncDone: isInitialSyncDone,
          values: state.store.size,
          keys: map?.size ?? 0,
          unconfirmed: unconfirmedCount(node),
          lagMs: lagMs(node, nowMs?.() ?? time),
          memoryBytes: state.store.heapBytes,
          maxMemoryBytes: state.options.maxHeapBytes,
          mapMemoryBytes: map?.heapBytes ?? 0
        }
      })
      return {
        has: (value) => Effect.map(getState, ({ store }) => areValues([value]) && asGSet(store).has(value)),
        status,
        ready: Effect.andThen(AvailabilityNow.until(self, ref, hasCaughtUp), Effect.asVoid(status))
      }
    })
  )

/** A program's view of its own node: connection, readiness and contents. */
import * as Clock from "effect/Clock"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import { hasCaughtUp } from "../runtime/cluster/Availability.ts"
import * as AvailabilityNow from "../runtime/loop/AvailabilityNow.ts"
import * as Readiness from "../runtime/cluster/Readiness.ts"
import { running, Self } from "../runtime/loop/Self.ts"
import { availability, NodeState } from "../runtime/step/State.ts"
import type { NodeId } from "../protocol/Message.ts"
import { areValues, type Value } from "../protocol/Value.ts"
import { asGSet } from "../gossip/data/GSet.ts"
import type { State } from "../replication/State.ts"
import type { InitialSyncWait } from "./InitialSyncWait.ts"
import { lagMs, mapIn, setIn, unconfirmedCount } from "./Replicas.ts"
import * as Placement from "../runtime/setup/Placement.ts"
import { Journal } from "../runtime/persistence/Journal.ts"

/**
 * The status of the local node.
 *
 * @category models
 * @since 0.3.0
 */
export interface Status {
  /** The node's name. */
  readonly node: NodeId
  /** All nodes of the cluster that this node knows of, itself included. */
  readonly members: ReadonlyArray<NodeId>
  readonly connected: boolean
  /**
   * Whether the node's answers are up to date: it has caught up with its cluster, and is at most 10 s behind the peers
   * from which it receives messages.
   */
  readonly current: boolean
  /** Why the node is not up to date, as a text for people. Undefined if `current` is true. */
  readonly reason: string | undefined
  /**
   * The node's state as a name on which programs may branch, such as `current` or `catching-up`.
   *
   * @since 0.4.0
   */
  readonly state?: Readiness.Readiness["state"]
  /**
   * Whether the node has finished its initial sync, in which it first copies its cluster's data. Until then, a key or a
   * value that the node lacks may well exist at other nodes.
   *
   * @since 0.7.0
   */
  readonly initialSyncDone?: boolean
  /** How many values the node's set has. */
  readonly values: number
  /** How many live keys the node's map has; 0 if the node has no map. */
  readonly keys: number
  /** How many writes to the set and the map may not have reached another node. */
  readonly unconfirmed: number
  /** For how long the oldest of the `unconfirmed` writes has been waiting, in ms; 0 if there is none. */
  readonly lagMs: number
  /** How many bytes of the heap the values of the set take. */
  readonly memoryBytes: number
  /** The limit for `memoryBytes`. `add` refuses a new value that would exceed it. */
  readonly maxMemoryBytes: number
  /** How many bytes of the heap the map takes. The map has a limit of its own, which is also `maxMemoryBytes`. */
  readonly mapMemoryBytes: number
}

/**
 * Lets a program inspect the node that it runs in. The layers of `Gossip` provide this service. Under Maelstrom, a node
 * always reports `connected` and `current` as true.
 *
 * @category services
 * @since 0.3.0
 */
export class LocalNode extends Context.Service<
  LocalNode,
  {
    /**
     * Whether the node knows a value that is equal to this one as JSON. If the node lacks the value during its initial
     * sync, `has` waits for the sync.
     */
    readonly has: (value: Value) => Effect.Effect<boolean>
    /** The node's status. Waits until the node is awake, that is, has handled its first message other than `init`. */
    readonly status: Effect.Effect<Status>
    /**
     * Waits until the node is connected and has caught up with its cluster. It also completes at a node that had caught
     * up and has since lost contact with all its peers, although such a node reports `current: false`.
     */
    readonly ready: Effect.Effect<void>
  }
>()("maelstrom-gossip/gossip/LocalNode") {}

/** Provides `LocalNode`. `getState` reads the state of the node's set. */
export const layer = (
  getState: Effect.Effect<State>,
  initialSync: InitialSyncWait
): Layer.Layer<LocalNode, never, NodeState | Self> =>
  Layer.effect(
    LocalNode,
    Effect.gen(function* () {
      const self = yield* Self
      const ref = yield* NodeState
      const journal = yield* Placement.bindLate(Journal)
      const awaitDisk = Effect.suspend(() => AvailabilityNow.awaitSyncedOrStalled(self, ref, journal()))
      const status = Effect.gen(function* () {
        const { nowMs } = yield* running(self, "LocalNode.status")
        const node = yield* Ref.get(ref)
        const { identity } = node
        const found = availability(node, nowMs(), yield* Clock.currentTimeMillis)
        const map = mapIn(node)?.gossip.store
        const state = yield* Effect.orDie(Effect.fromNullishOr(setIn(node)))
        // The wait comes after the state was read, so that the data on which the reported readiness rests is on disk.
        const readiness = (yield* awaitDisk) === "stalled" ? Readiness.diskStalled : found.readiness
        return {
          node: identity?.self ?? "",
          members: [...(identity?.nodes ?? [])],
          connected: identity?.link?.isConnected ?? true,
          current: Readiness.isCurrent(readiness),
          reason: readiness.reason,
          state: readiness.state,
          initialSyncDone: found.isInitialSyncDone,
          values: state.gossip.store.size,
          keys: map?.size ?? 0,
          unconfirmed: unconfirmedCount(node),
          lagMs: lagMs(node, nowMs()),
          memoryBytes: state.gossip.store.heapBytes,
          maxMemoryBytes: state.options.maxHeapBytes,
          mapMemoryBytes: map?.heapBytes ?? 0
        }
      })
      return {
        has: (value) => {
          const lookup = Effect.map(getState, ({ gossip: { store } }) => areValues([value]) && asGSet(store).has(value))
          return initialSync.unlessFound("LocalNode.has", lookup, (isFound) => isFound)
        },
        status,
        ready: Effect.gen(function* () {
          yield* AvailabilityNow.until(self, ref, (found) => hasCaughtUp(found) && found.isDiskStalled !== true)
          yield* running(self, "LocalNode.ready")
          yield* getState
        })
      }
    })
  )

/**
 * The registry of a node's parts: the components and handlers that layers have registered, with the message types that
 * each handles.
 *
 * A {@link Part} is a component or a handler as the node sees it. The types of its state and its messages are hidden
 * inside its functions. {@link resolve} assigns each message type to a part, and builds a single decoder for all
 * message types.
 *
 * @module
 * @since 0.1.0
 */
import * as Context from "effect/Context"
import * as Data from "effect/Data"
import type * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import type * as Random from "effect/Random"
import * as Ref from "effect/Ref"
import type * as Result from "effect/Result"
import type { Line } from "../../protocol/Lines.ts"
import { type BodySchema, Init, type NodeId, type Tagged, type WireBody } from "../../protocol/Message.ts"
import type * as Wire from "../../protocol/Wire.ts"
import type { CallError } from "./CallError.ts"
import { refuse } from "../diagnostics/InvalidSetup.ts"
import type { InitialSync } from "../persistence/InitialSync.ts"
import type { JournalRecord } from "../persistence/Journal.ts"
import type { Health, Link } from "../cluster/Link.ts"
import type { Output } from "./Output.ts"
import { ReaderFactory } from "./ReaderFactory.ts"
import type { RequestError } from "./RequestError.ts"
import type { Slices } from "./Slices.ts"

/**
 * The environment of a component step: everything it may read besides its state and its input.
 *
 * @category models
 * @since 0.1.0
 */
export interface Env {
  /** This node. */
  readonly self: NodeId
  /** All nodes of the cluster, this one included. */
  readonly nodes: ReadonlyArray<NodeId>
  /**
   * Monotonic time, in ms since the epoch: the wall clock at the node's start, plus the time elapsed since. It never
   * jumps.
   */
  readonly now: number
  /**
   * The wall clock, in ms since the epoch. It jumps when it is set, so use it to agree on a time with other nodes,
   * never for timeouts. Default, as when a test calls a step directly: `now`.
   */
  readonly wall?: number
  /** The source of randomness: the `Random` that was provided to this part's layer, or else the node's `Random`. */
  readonly random: Random.Random
  /**
   * Randomness for ids that must never repeat, not even after the process was restored from a snapshot of its memory.
   * It comes from the operating system, and is slow. In a test, or if the whole node was given a `Random`, it is
   * seeded, but differently for each node and each restart. Default, as when a test calls a step directly: `random`.
   *
   * @since 0.5.0
   */
  readonly entropy?: Random.Random
  /**
   * Whether more messages of the same chunk follow this one. If so, a component may defer its sends to batch them,
   * until its next tick at the latest. Absent or false if none follow, or if the transport has not enabled `batches`. A
   * handler has no ticks, and never gets this field.
   */
  readonly more?: boolean
  /**
   * The state of the connection to the other nodes. It is present only if the transport tracks the cluster's membership
   * itself, as the NATS transport does.
   *
   * @since 0.3.0
   */
  readonly link?: Link | undefined
  /**
   * Set only at a membership update: the progress of the node's initial sync, in which it first copies its cluster's
   * data. Default: the initial sync is not done, and the node knows of no peer with data.
   *
   * @since 0.7.0
   */
  readonly initialSync?: InitialSync | undefined
  /**
   * Set only at a membership update: whether the node has ever had a peer. With a journal, that includes the time
   * before its last restart. Default: false.
   *
   * @since 0.13.0
   */
  readonly hasHadPeer?: boolean | undefined
}

/**
 * The timer fired: the time that the component's `due` returned has come.
 *
 * @category models
 * @since 0.1.0
 */
export interface Tick {
  readonly _tag: "Tick"
}

/**
 * The input of the node has ended: this is the component's last step.
 *
 * @category models
 * @since 0.1.0
 */
export interface Ended {
  readonly _tag: "Ended"
}

/**
 * The work of a handler: an Effect that returns what is to be sent.
 *
 * @category models
 * @since 0.1.0
 */
export interface Work {
  readonly _tag: "Work"
  readonly effect: Effect.Effect<ReadonlyArray<Output<WireBody>>, RequestError>
}

/**
 * An outgoing call of a part, with the continuation that handles its result.
 *
 * @category models
 * @since 0.1.0
 */
export interface Calling {
  readonly _tag: "Call"
  /** The name of the calling part. */
  readonly name: string
  readonly to: NodeId
  readonly body: WireBody
  readonly timeout: Duration.Input
  /**
   * Decodes a reply as `step` does. The node calls it first, to tell an exception of the reply's schema from an
   * exception of the step. If it throws, `step` gets `BadReply` instead of the reply. Default: no such check.
   *
   * @since 0.8.8
   */
  readonly decode?: (reply: Wire.RawBody) => Result.Result<Tagged, CallError>
  readonly step: (slices: Slices, result: Result.Result<Wire.RawBody, CallError>, env: Env) => Stepped
}

/**
 * The synchronous result of an input: the next slices, and the outputs.
 *
 * @category models
 * @since 0.1.0
 */
export interface Stepped {
  readonly _tag: "Stepped"
  readonly slices: Slices
  readonly outputs: ReadonlyArray<Output<WireBody> | Calling>
}

/**
 * The result of handling a message: a synchronous step, or work to run in its own fiber.
 *
 * @category models
 * @since 0.1.0
 */
export type Outcome = Stepped | Work

/**
 * Persistence: which part of a state is journaled, if the node has a disk, and how it is restored.
 *
 * @category models
 * @since 0.4.0
 */
export interface Persistence<State> {
  /**
   * Returns the journal records that turn `before` into `after`.
   *
   * **Unless `perStep` is true, `before` and `after` may be many messages apart.** The node handles all messages that
   * arrive together, and then calls `added` once, if the component's state has changed. So the records must cover the
   * whole difference.
   *
   * **Only a single record is atomic.** A crash may keep the first records of a call, and lose the rest. So put changes
   * that belong together, such as a debit and its credit, into one record.
   *
   * If `added` throws, the whole node step has no effect, with all its messages, and the node fails with the
   * exception. If that step came from `tell` or `ask`, the caller gets the exception instead, and the node keeps
   * running.
   */
  readonly added: (before: State, after: State) => ReadonlyArray<JournalRecord>
  /**
   * Whether `added` is called after each component step that has changed the state, and not once after a node step,
   * which may cover many messages. `before` and `after` are then exactly one input apart. A component needs this if it
   * journals events, and its state has only the latest event.
   *
   * A burst of 1,000 writes then costs 1,000 calls and their records, although they still share one fsync. So do not
   * set it if `added` compares or journals a large state as a whole.
   *
   * @since 0.8.10
   */
  readonly perStep: boolean
  /** Replays one record into the state. Throws on an unknown kind of record. */
  readonly restore: (state: State, record: JournalRecord) => State
  /**
   * An optional faster way to replay many records, for a component that can do better than one `restore` per record. It
   * returns a builder, whose `add` gets each record. Default: `restore` is called for each record.
   *
   * @since 0.5.0
   */
  readonly beginReplay?: (state: State) => {
    readonly add: (record: JournalRecord) => void
    /**
     * Does long work for `finish` in slices. It is iterated after the last `add`, and the node answers health probes
     * between two elements.
     *
     * @since 0.11.0
     */
    readonly prepare?: () => Iterable<unknown>
    /** Returns the state with all records that were added. It is called once, after the last `add`. */
    readonly finish: (state: State) => State
  }
  /**
   * Returns the state with its persistent part reset to what it is in the component's `initial`. The two must agree,
   * because a replay may begin with either: a process begins with `initial`, whereas a simulated restart and the replay
   * of a snapshot begin with the result of `without`. For example, if `initial` has a balance of 100 and the records
   * are deltas, `without` must reset the balance to 100, and a snapshot must hold the difference from 100.
   */
  readonly without: (state: State) => State
  /**
   * Returns records from which `restore` rebuilds the state, starting from the result of `without`. If a component has
   * both `snapshot` and `liveBytes`, compaction replaces the component's records in the journal by this snapshot. The
   * journal reads the snapshot piece by piece while the node keeps running, so use a generator, and keep each
   * record below about 100 kB. Default: compaction keeps all records of the component.
   *
   * @since 0.3.0
   */
  readonly snapshot?: (state: State) => Iterable<JournalRecord>
  /**
   * About how many bytes the `snapshot` has as JSON. Compaction keeps the journal within twice that size, plus 1 MB.
   * This function is called for every group commit, so keep a running sum in the state.
   *
   * @since 0.3.0
   */
  readonly liveBytes?: (state: State) => number
}

/**
 * A component or a handler as the node sees it.
 *
 * @category models
 * @since 0.1.0
 */
export interface Part {
  readonly name: string
  /** The schema of each type of message that it handles. */
  readonly requests: { readonly [type: string]: BodySchema }
  /** Whether it replaces other parts for these types. */
  readonly override: boolean
  /**
   * The message types that this part may share with a component that has the same schema object for them. That
   * component then gets each such message first and answers it. This part gets the message second, and its reply to
   * that message is dropped. Default: none.
   *
   * @since 0.4.0
   */
  readonly shares?: ReadonlyArray<string>
  /**
   * Whether a part with `override` takes the types in `shares` away from this part. Default: false.
   *
   * @since 0.9.0
   */
  readonly isOverridable?: boolean
  /**
   * The message types that this part only observes, if another part handles them: see `Component.observes`. Default:
   * none.
   *
   * @since 0.10.0
   */
  readonly observes?: ReadonlyArray<string>
  /**
   * Handles a message. Declared as a method so that a part may narrow the request type: it only receives messages that
   * one of its own schemas decoded.
   */
  receive(slices: Slices, received: Wire.Received<Tagged>, env: Env): Outcome
  /**
   * Lifecycle hooks: ticks, membership updates, shutdown and health. Undefined for handlers, which only answer
   * requests.
   */
  readonly hooks:
    | {
        /** The time of its next tick, in ms of `Env.now`; undefined for none until its state changes. */
        readonly due: (slices: Slices, awake: number) => number | undefined
        readonly step: (slices: Slices, input: Tick | Ended, env: Env) => Stepped
        /** Handles a membership update. Default: nothing. */
        readonly members?: (slices: Slices, env: Env) => Stepped
        /** Handles the start of a graceful shutdown. Default: nothing. */
        readonly drain?: (slices: Slices, env: Env, isDurable: boolean) => Stepped
        /** Its readiness and delivery status. Default: up to date, with nothing to deliver. */
        readonly health?: (slices: Slices) => Health
      }
    | undefined
  /** Which part of its state is journaled, if the node has a disk. Default: nothing. */
  readonly persistence?: Persistence<Slices>
  /** The invariants that a node step has violated, one sentence each. Expensive, so only the simulator calls it. */
  readonly violations: (before: Slices, after: Slices) => ReadonlyArray<string>
  /**
   * How the simulator looks at its state. Default: it does not.
   *
   * @since 0.11.0
   */
  readonly inspection?: Inspection
}

/**
 * A component's `describe` and `clusterViolations`. They are declared as methods so that a component may narrow the
 * type of the state: they only receive states that its own `stateIn` returned.
 *
 * @category models
 * @since 0.11.0
 */
export interface Inspection {
  stateIn(slices: Slices): unknown
  describe?(this: void, state: unknown): string
  clusterViolations?(this: void, states: ReadonlyMap<NodeId, unknown>): ReadonlyArray<string>
}

/** The node answers `init` itself, so no part may handle this type. */
const initType = "init"

/**
 * Two parts handle the same type of message, and either both or neither of them has `override`. The node does not
 * start.
 *
 * @category errors
 * @since 0.1.0
 */
export class DuplicateHandler extends Data.TaggedError("DuplicateHandler")<{
  readonly type: string
  readonly names: ReadonlyArray<string>
}> {
  override get message(): string {
    return this.type === initType
      ? `${this.names.join()}: messages of type "${initType}" are answered by the node itself; remove the handler`
      : `two handlers for messages of type "${this.type}" (${this.names.join(", ")}): remove one, or declare one with override: true`
  }
}

/**
 * Two components have the same name, so they would share one state. The node does not start.
 *
 * @category errors
 * @since 0.1.0
 */
export class DuplicateName extends Data.TaggedError("DuplicateName")<{ readonly component: string }> {
  override get message(): string {
    return `two components are named "${this.component}": give one of them another name`
  }
}

/**
 * Why a set of parts cannot form a node.
 *
 * @category errors
 * @since 0.1.0
 */
export type Conflict = DuplicateHandler | DuplicateName

/**
 * The parts of a node, with each message type assigned to one of them.
 *
 * @category models
 * @since 0.1.0
 */
export interface Resolved {
  readonly parts: ReadonlyArray<Part>
  /** The part that handles each type. */
  readonly byType: ReadonlyMap<string, Part>
  /**
   * The components that observe a type which another part handles. Each reads the line with its own schema.
   *
   * @since 0.10.0
   */
  readonly observers: ReadonlyArray<{ readonly type: string; readonly part: Part; readonly read: Resolved["read"] }>
  /** Reads a line as the reply to a call, as `init`, or as a message that a part handles. */
  readonly read: (line: Line) => Wire.Reading
}

/**
 * Combines two parts that share a message type. Each message goes to `first`, which answers it, and then to `second`.
 */
const chain = (first: Part, second: Part): Part => ({
  ...first,
  receive: (slices, received, env) => {
    const before = first.receive(slices, received, env)
    if (before._tag === "Work") return before
    const after = second.receive(before.slices, received, env)
    if (after._tag === "Work") return before
    // The second part's reply to this message is dropped. Its replies to earlier requests, such as a long poll, are
    // kept.
    const others = after.outputs.filter((output) => output._tag !== "Reply" || output.received !== undefined)
    return { ...after, outputs: [...before.outputs, ...others] }
  }
})

const notHandled = "does not handle that type: add its schema to `requests`"

/** Why a part could not get the messages that it shares with their `owner`. Undefined if it can. */
const findSharingProblem = (part: Part, type: string, owner: Part | undefined): string | undefined => {
  if (!Object.hasOwn(part.requests, type)) return notHandled
  if (owner === undefined) return undefined
  if (owner.hooks === undefined) return `would get none, because of the ${owner.name}: only components can share a type`
  return owner.requests[type] === part.requests[type]
    ? undefined
    : `would get none, because "${owner.name}" has another schema for that type: let both use the same schema object`
}

const assignTypes = (
  parts: ReadonlyArray<Part>,
  makeReader: typeof Wire.reader
): Effect.Effect<Pick<Resolved, "byType" | "observers">, Conflict> => {
  const plain = new Map<string, Part>()
  const overrides = new Map<string, Part>()
  const names = new Set<string>()
  for (const part of parts) {
    if (part.hooks !== undefined && names.has(part.name))
      return Effect.fail(new DuplicateName({ component: part.name }))
    names.add(part.name)
    const byType = part.override ? overrides : plain
    const notOwned = new Set([...(part.shares ?? []), ...(part.observes ?? [])])
    for (const type of Object.keys(part.requests).filter((one) => !notOwned.has(one))) {
      const other = byType.get(type)
      if (type === initType) return Effect.fail(new DuplicateHandler({ type, names: [part.name] }))
      if (other !== undefined) return Effect.fail(new DuplicateHandler({ type, names: [other.name, part.name] }))
      byType.set(type, part)
    }
  }
  const owners = new Map([...plain, ...overrides])
  for (const part of parts) {
    for (const type of part.shares ?? []) {
      if (part.isOverridable === true && overrides.has(type)) continue
      const owner = owners.get(type)
      const problem = findSharingProblem(part, type, owner)
      if (problem !== undefined) {
        const hint = part.isOverridable === true ? `. To take "${type}" away from it, add \`override: true\`` : ""
        return refuse(`the component "${part.name}" has "${type}" in \`shares\`, but ${problem}${hint}`)
      }
      owners.set(type, owner === undefined ? part : chain(owner, part))
    }
  }
  const observers: Array<Resolved["observers"][number]> = []
  for (const part of parts) {
    for (const type of part.observes ?? []) {
      if (!Object.hasOwn(part.requests, type)) {
        return refuse(`the component "${part.name}" has "${type}" in \`observes\`, but ${notHandled}`)
      }
      if (!owners.has(type)) owners.set(type, part)
      else if (!overrides.has(type)) observers.push({ type, part, read: makeReader(part.requests) })
    }
  }
  return Effect.succeed({ byType: owners, observers })
}

/**
 * Assigns each message type to a part, or fails with a {@link Conflict}.
 *
 * @category constructors
 * @since 0.1.0
 */
export const resolve = (parts: ReadonlyArray<Part>): Effect.Effect<Resolved, Conflict> =>
  Effect.gen(function* () {
    const makeReader = yield* ReaderFactory
    const { byType, observers } = yield* assignTypes(parts, makeReader)
    const requests = [...byType].flatMap(([type, part]) => {
      const schema = part.requests[type]
      return schema === undefined ? [] : [[type, schema] as const]
    })
    return { parts, byType, observers, read: makeReader(Object.fromEntries([[initType, Init], ...requests])) }
  })

/**
 * The parts of a node: layers register them, the node reads them when it starts.
 *
 * @category services
 * @since 0.1.0
 */
export class Registry extends Context.Service<
  Registry,
  {
    readonly register: (part: Part) => Effect.Effect<void>
    readonly resolved: Effect.Effect<Resolved, Conflict>
  }
>()("maelstrom-gossip/node/Registry") {
  /** An empty registry. */
  static readonly layer = Layer.effect(
    Registry,
    Effect.map(Ref.make<ReadonlyArray<Part>>([]), (parts) => ({
      register: (part) => Ref.update(parts, (all) => [...all, part]),
      resolved: Effect.flatMap(Ref.get(parts), resolve)
    }))
  )
}

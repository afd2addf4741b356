/**
 * Runs the pure membership protocol (see membership/) on a connection: sends and receives its messages, runs its
 * timers, and pings the NATS server. It reports every change of the members or of the connection.
 */
import * as Clock from "effect/Clock"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import { constFalse, constVoid } from "effect/Function"
import * as Latch from "effect/Latch"
import * as Metric from "effect/Metric"
import * as Queue from "effect/Queue"
import * as Random from "effect/Random"
import * as Result from "effect/Result"
import type * as Schema from "effect/Schema"
import type * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import * as Issue from "../../node/protocol/Issue.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import * as ConditionLog from "../../node/runtime/diagnostics/ConditionLog.ts"
import * as Journal from "../../node/runtime/persistence/Journal.ts"
import { type Health, readinessOf } from "../../node/runtime/cluster/Link.ts"
import { isCurrent, isReady } from "../../node/runtime/cluster/Readiness.ts"
import type { Identity } from "../../node/runtime/step/State.ts"
import type { Connection, Message } from "./ConnectionShape.ts"
import * as MemberLog from "./MemberLog.ts"
import * as Discovery from "./membership/Discovery.ts"
import * as Disks from "./membership/Disks.ts"
import { isViewStale, roundDueMs } from "./membership/FailureDetector.ts"
import * as Members from "./membership/Members.ts"
import * as Membership from "./membership/Membership.ts"
import * as Messages from "./membership/Messages.ts"
import { type Output, send, type Transition } from "./membership/State.ts"
import { summarize } from "./membership/Summary.ts"
import { NameTaken, type NatsError } from "./NatsError.ts"
import * as Subjects from "./Subjects.ts"

/**
 * How long to wait before a change of the members is reported. More changes are likely to follow: when a NATS server is
 * back, the nodes return one by one.
 */
const debounce = "100 millis"

const leaveTimeout = "300 millis"

/** The minimum time between two warnings about heartbeats that cannot be decoded. */
const warningIntervalMs = 60_000

const receivedCount = Metric.counter("gossip_membership_messages", {
  description: "Heartbeats and other messages that the membership has received",
  incremental: true
})

const decoder = new TextDecoder()

/**
 * The first bytes of a heartbeat, the only membership message that is sent to a single node. An application's message
 * may begin with the same bytes, so a match still has to be decoded.
 */
const heartbeatPrefix = new TextEncoder().encode('{"type":"here",')

/**
 * With a stalled disk, a node must look like a paused process. A heartbeat would keep its announcements alive at its
 * peers, while their withdrawals wait for the disk. So it sends only messages that do not keep it a member. That
 * includes the claim to its name, which goes only to another process with the same name.
 */
const isSentDuringStall = ({ type }: Messages.Message, isToOwnName: boolean): boolean =>
  type === "gone" || type === "starting" || isToOwnName

/** A node's membership in its cluster. */
export interface Presence {
  /** Emits the members and the state of the link: once at the start, and again after each change. */
  readonly members: Stream.Stream<Identity>
  /** Fails if another process has this node's name. */
  readonly nameTaken: Effect.Effect<never, NatsError>
  /**
   * Makes this node a member until the scope closes. `onServing` is called with whether the node should serve the
   * requests that are addressed to any node. It should if it is ready, or if no other node is ready. The node waits
   * until the NATS server has read its leave message, unless `isServerFrozen`.
   */
  readonly join: (
    onServing: (isServing: boolean) => void,
    isServerFrozen?: () => boolean
  ) => Effect.Effect<void, never, Scope.Scope>
  /** Sets what this node's heartbeats say about it. */
  readonly onHealth: (health: Health, components: ReadonlyArray<string>) => void
  /** Tells all nodes that this one, which has not joined yet, has data in its journal. */
  readonly onStoredData: () => void
  /** Handles a message on the node's own subject if it is a membership message, and returns whether it was one. */
  readonly intercept: (message: Message) => boolean
  /**
   * The size limit of a message to one node, or to all. If the receiver is on a NATS leaf server with a smaller
   * `max_payload`, a larger message would end that leaf server's connection.
   */
  readonly maxBytesTo: (dest: NodeId) => number
}

/**
 * A timer that runs `action` whenever the time that `dueMs` returns has come. Call `onChange` when that time may have
 * become earlier.
 */
const makeTimer = (nowMs: () => number, dueMs: () => number, action: Effect.Effect<void>) => {
  const moved = Latch.makeUnsafe()
  let sleepsUntilMs = -Infinity
  const once = Effect.suspend(() => {
    moved.closeUnsafe()
    sleepsUntilMs = dueMs()
    const delayMs = sleepsUntilMs - nowMs()
    return delayMs > 0 ? Effect.raceFirst(Effect.sleep(Math.ceil(delayMs)), moved.await) : action
  })
  const onChange = (): void => {
    if (dueMs() < sleepsUntilMs) moved.openUnsafe()
  }
  return { run: Effect.forever(once), onChange }
}

/**
 * Waits until another process of this node's name would have answered the node's greeting. If this process is paused
 * during the sleep, the second flush makes sure that the answer is read before the check ends.
 */
export const checkName = ({ flush }: Connection): Effect.Effect<void> =>
  flush.pipe(Effect.andThen(Effect.sleep(debounce)), Effect.andThen(flush))

/**
 * Makes the presence of a node, and fails if another node has its name. Peers do not add the node to their members
 * until `join` is called.
 */
export const make = Effect.fnUntraced(function* (
  connection: Connection,
  cluster: string,
  self: NodeId,
  failureTimeoutMs: number
): Effect.fn.Return<Presence, NatsError, Scope.Scope> {
  const clock = yield* Clock.Clock
  const context = yield* Effect.context<never>()
  const nowMs = () => Number(clock.monotonicTimeNanosUnsafe()) / 1e6
  const process = `${clock.currentTimeMillisUnsafe()} ${yield* Random.nextInt}`
  const nameTaken = yield* Deferred.make<never, NatsError>()
  const changed = yield* Queue.sliding<void>(1)
  const linkChanged = yield* Queue.sliding<void>(1)
  const logChange = yield* MemberLog.make
  const undecodableLog = ConditionLog.make()
  /** The peer whose heartbeat could not be decoded last. */
  let ignoredPeer: NodeId | undefined
  receivedCount.updateUnsafe(0, context)
  let state = Membership.initial(
    self,
    { process, current: false, components: [], timeout_ms: failureTimeoutMs },
    nowMs()
  )
  let summary = summarize(state, nowMs())
  let hasJoined = false
  let hasStoredData = false
  let connects = 0
  let isDiskStalled = false
  let onServing: (isServing: boolean) => void = constVoid

  const isOnline = (): boolean => hasJoined && connection.isConnected() && connects === connection.connects()
  const runsTimers = (): boolean => isOnline() && !isDiskStalled

  const perform = (output: Output): void => {
    if (output._tag === "Change") return logChange(output.peer, output.change)
    if (output._tag === "NameTaken") {
      const message = `the cluster ${cluster} has a node named ${self} already: give this one another name, with --node`
      return void Deferred.doneUnsafe(nameTaken, new NameTaken({ message }))
    }
    const { message, to } = output
    if (isDiskStalled && !isSentDuringStall(message, to === self)) return
    const subject =
      to === undefined ? Subjects.toGroup(cluster, Subjects.members, self) : Subjects.to(cluster, to, self)
    // If nobody subscribes to the `who`, the NATS server reports that on this reply subject.
    const reply = message.type === "who" ? Subjects.probe(cluster, self) : undefined
    connection.publish(subject, JSON.stringify(message), reply)
  }
  const sayStarting = (): void => perform(send(undefined, { type: "starting", process, has_data: hasStoredData }))
  const updateServing = (): void => {
    const { hasReadyPeer, isDiscovered, nodes } = summary
    onServing(state.own.current || ((isDiscovered || nodes.length > 1) && !hasReadyPeer))
  }
  const apply = ([next, outputs]: Transition): void => {
    const before = state
    state = next
    outputs.forEach(perform)
    if (next.contacts !== before.contacts) connection.expectHeartbeats(Members.size(next.members) > 1)
    const hasDiskNews = Disks.mayExist(next) !== Disks.mayExist(before)
    // A node that believes that it is alone may shut down without handing over its writes. So its first peer, and the
    // greeting of a node with a disk, are reported at once, without the debounce.
    const wasAlone = before.discovery === undefined && Members.size(before.members) === 1
    const isUrgent = wasAlone && (Members.size(next.members) > 1 || hasDiskNews)
    const hasChanged =
      next.epoch !== before.epoch ||
      next.members !== before.members ||
      hasDiskNews ||
      (next.discovery !== before.discovery &&
        Discovery.awaited(next.discovery, next.members).join() !== summary.awaited.join())
    if (isUrgent || (next.discovery === undefined) !== (before.discovery === undefined))
      Queue.offerUnsafe(linkChanged, undefined)
    else if (hasChanged || isViewStale(next, nowMs()) !== summary.isViewStale) Queue.offerUnsafe(changed, undefined)
    heartbeats.onChange()
    rounds.onChange()
  }
  const describe = (changes: Partial<Messages.Description>): void =>
    apply([Membership.describe(state, changes, nowMs()), []])

  const heartbeats = makeTimer(
    nowMs,
    () => (runsTimers() ? Membership.tickDueMs(state) : Infinity),
    Effect.sync(() => apply(Membership.onTick(state, nowMs())))
  )
  const rounds = makeTimer(
    nowMs,
    () => (runsTimers() ? roundDueMs(state) : Infinity),
    Effect.gen(function* () {
      const beganMs = nowMs()
      const session = connects
      yield* connection.flush
      // `flush` also returns when the session ends. The round must not count then.
      if (runsTimers() && connects === session) apply(Membership.onRound(state, beganMs, nowMs()))
    })
  )

  /** Returns whether the payload was a heartbeat. Others may be an application's, or of a later version. */
  const onUndecodable = (from: NodeId, text: string, { issue }: Schema.SchemaError): boolean => {
    if (!Messages.hasHeartbeat(text)) return false
    const problem = `cannot decode the heartbeat of ${from} (${Issue.format(issue)}), and so ignores that peer`
    const warning = `this node ${problem}: it may run an older version, and need an upgrade`
    Effect.runForkWith(context)(undecodableLog.warn(warning, { intervalMs: warningIntervalMs }))
    ignoredPeer = from
    return true
  }

  const onMessage = ({ payload, subject }: Message): boolean => {
    const from = Subjects.senderOf(subject)
    if (from === undefined) return false
    const text = decoder.decode(payload)
    const decoded = Messages.decode(text)
    if (Result.isFailure(decoded)) return onUndecodable(from, text, decoded.failure)
    const message = decoded.success
    receivedCount.updateUnsafe(1, context)
    if (from === ignoredPeer && Messages.hasHeartbeat(text)) {
      Effect.runForkWith(context)(undecodableLog.end(`this node can decode the heartbeats of ${from} again`))
      ignoredPeer = undefined
    }
    // Leave messages are handled even before the node joins: a source of the initial sync that is recorded in the
    // journal may leave while the journal is being replayed.
    if (hasJoined || from === self || message.type === "gone")
      apply(Membership.onMessage(state, from, message, nowMs()))
    else if (message.type === "who") sayStarting()
    // A new node that hears of nobody with data concludes that its cluster is empty. So a stalled node with data
    // answers it as during the replay of the journal.
    const isNewNode = message.type === "who" && message.from?.initial_sync_done === false
    if (isDiskStalled && isNewNode && state.own.has_data === true && state.own.initial_sync_done === true)
      perform(send(undefined, { type: "starting", process, has_data: true }))
    return true
  }

  const onConnectionChange = Effect.suspend(() => {
    if (connection.maxBytes() !== state.own.max_bytes) describe({ max_bytes: connection.maxBytes() })
    if (connection.isConnected() && connects !== connection.connects()) {
      connects = connection.connects()
      if (hasJoined) apply(Membership.onConnect(state, nowMs()))
      else {
        perform(send(undefined, { type: "who", ask: Math.floor(nowMs()) }))
        sayStarting()
      }
    }
    return Queue.offer(linkChanged, undefined)
  })

  const unsubscribe = connection.subscribe(Subjects.groupWildcard(cluster, Subjects.members), onMessage)
  // The node subscribes to its own subjects only when it joins. The name check needs one of them earlier: the subject
  // on which another process of the same name answers.
  const endNameCheck = connection.subscribe(Subjects.to(cluster, self, self), onMessage)
  connection.subscribe(Subjects.probe(cluster, self), ({ isNoResponders }) => {
    if (isNoResponders && hasJoined) apply(Membership.onNoResponders(state, nowMs()))
  })
  yield* onConnectionChange
  yield* Effect.forkScoped(Stream.runForEach(connection.changes, () => onConnectionChange))
  // A node whose name is taken fails here, before it opens a journal or joins.
  yield* Effect.raceAllFirst([checkName(connection), Deferred.await(nameTaken), connection.refused])

  const identity = Effect.sync((): Identity => {
    summary = summarize(state, nowMs())
    updateServing()
    const { nodes, ...ofMembers } = summary
    // Before it joins, a node does not subscribe to its own subjects.
    const ofConnection = {
      isConnected: isOnline(),
      connects: hasJoined ? connects : 0,
      maxBytes: connection.maxBytes()
    }
    return { self, nodes, link: { ...ofConnection, ...ofMembers, all: Subjects.allAddress } }
  })
  const debounced = Effect.forever(
    Effect.gen(function* () {
      yield* Queue.take(changed)
      yield* Effect.sleep(debounce)
      yield* Queue.clear(changed)
      yield* Queue.offer(linkChanged, undefined)
    })
  )

  return {
    members: Stream.concat(
      Stream.fromEffect(identity),
      Stream.fromEffectRepeat(Effect.andThen(Queue.take(linkChanged), identity))
    ),
    nameTaken: Deferred.await(nameTaken),
    join: Effect.fnUntraced(function* (listener, isServerFrozen = constFalse) {
      // The journal is looked up here, because the node calls `join` with its journal in context. The transport may
      // have been made outside that context.
      const durable = (yield* Journal.Journal) !== Journal.none
      describe({ durable })
      hasJoined = true
      onServing = listener
      endNameCheck()
      yield* Effect.addFinalizer(() => {
        const { has_data = false, initial_sync_done = false } = state.own
        perform(send(undefined, { type: "gone", process, initial_sync_done, has_data, durable }))
        // Stop the heartbeats: after the leave message, peers would only answer them with challenges.
        hasJoined = false
        unsubscribe()
        return isServerFrozen() ? Effect.void : Effect.timeoutOption(connection.flush, leaveTimeout)
      })
      if (isOnline()) apply(Membership.onConnect(state, nowMs()))
      for (const loop of [heartbeats.run, rounds.run, debounced])
        yield* Effect.forkScoped(loop, { startImmediately: true })
      yield* Queue.offer(linkChanged, undefined)
    }),
    onHealth: (health, components) => {
      const { hasData: has_data = true, revisions = {} } = health
      const current = isReady(readinessOf(health))
      const stale = current && !isCurrent(readinessOf(health))
      const initial_sync_done = health.initialSync?.isDone !== false
      const { own } = state
      const isSame =
        own.current === current &&
        own.stale === stale &&
        own.initial_sync_done === initial_sync_done &&
        own.has_data === has_data &&
        own.components === components &&
        components.every((name) => own.revisions?.[name] === revisions[name])
      const wasStalled = isDiskStalled
      isDiskStalled = health.isDiskStalled === true
      if (isSame && isDiskStalled === wasStalled) return
      describe({ current, stale, initial_sync_done, has_data, components, revisions })
      // The peers may have declared this node dead during the stall, and nodes that have joined have never heard of it.
      if (wasStalled && runsTimers()) apply(Membership.onConnect(state, nowMs()))
      updateServing()
    },
    onStoredData: () => {
      hasStoredData = true
      sayStarting()
    },
    intercept: (message) => {
      const { payload, reply } = message
      const mayBeOurs = heartbeatPrefix.every((byte, at) => payload[at] === byte)
      return reply === undefined && mayBeOurs && onMessage(message)
    },
    maxBytesTo: (dest) =>
      Math.min(
        connection.maxBytes(),
        dest === Subjects.allAddress
          ? summary.sharedMaxBytes
          : (Members.get(state.members, dest)?.max_bytes ?? Infinity)
      )
  }
})

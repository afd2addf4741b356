/**
 * Runs the membership protocol (see membership/) on a connection: its messages, its timers and its pings. It reports every change of the
 * members or of the connection.
 */
import * as Clock from "effect/Clock"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as FiberHandle from "effect/FiberHandle"
import { constVoid } from "effect/Function"
import * as Latch from "effect/Latch"
import * as Option from "effect/Option"
import * as Queue from "effect/Queue"
import * as Random from "effect/Random"
import type * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import type { NodeId } from "../../node/protocol/Message.ts"
import { type Health, readinessOf } from "../../node/runtime/Link.ts"
import { isReady } from "../../node/runtime/Readiness.ts"
import type { Identity } from "../../node/runtime/State.ts"
import type { Connection, Message } from "./ConnectionShape.ts"
import * as Discovery from "./membership/Discovery.ts"
import * as Members from "./membership/Members.ts"
import * as Membership from "./membership/Membership.ts"
import * as Messages from "./membership/Messages.ts"
import { summarize } from "./membership/Summary.ts"
import { NatsError } from "./NatsError.ts"
import * as Subjects from "./Subjects.ts"

/** After one change of members, others are likely to follow: when a server is back, nodes return one by one. */
const debounce = "100 millis"

const goodbyeTimeout = "300 millis"

/** Ages that differ by less than this may differ only by latency. */
const ageToleranceMs = 2000

const decoder = new TextDecoder()

/** How the payloads begin that the protocol sends to single nodes. */
const directPrefixes = ['{"type":"here",', '{"type":"probe"}'].map((text) => new TextEncoder().encode(text))

/** A node's membership in its cluster. */
export interface Presence {
  /** The members and the state of the link: at once, and after each change. */
  readonly members: Stream.Stream<Identity>
  /** Fails if another process has this node's name. */
  readonly nameTaken: Effect.Effect<never, NatsError>
  /**
   * Makes this node a member until the scope closes. `onServing` is called with whether it should serve requests
   * addressed to any node: it should if it has caught up, or if no other node has.
   */
  readonly join: (onServing: (isServing: boolean) => void) => Effect.Effect<void, never, Scope.Scope>
  /** Sets what this node's heartbeats say about it. */
  readonly onHealth: (health: Health, components: ReadonlyArray<string>) => void
  /** Takes a message on the node's own subject if it belongs to the membership, and says whether it did. */
  readonly intercept: (message: Message) => boolean
  /** The size limit of a message to a node, or to all. A larger one would end the connection of a leaf server on its way. */
  readonly maxBytesTo: (dest: NodeId) => number
}

/** Runs `action` whenever the time that `dueMs` returns has come. `onChange` is to be called when that time may have moved closer. */
const makeTimer = (nowMs: () => number, dueMs: () => number, action: Effect.Effect<void>) => {
  const moved = Latch.makeUnsafe()
  let sleepsUntilMs = -Infinity
  const once = Effect.suspend(() => {
    moved.closeUnsafe()
    sleepsUntilMs = dueMs()
    const delayMs = sleepsUntilMs - nowMs()
    return delayMs > 0 ? Effect.raceFirst(Effect.sleep(Math.ceil(delayMs)), moved.await) : action
  })
  return { run: Effect.forever(once), onChange: () => void (dueMs() < sleepsUntilMs && moved.openUnsafe()) }
}

/** Starts discovery, and checks that no other node has this name. Peers do not learn of this node until it joins. */
export const make = Effect.fnUntraced(function* (
  connection: Connection,
  cluster: string,
  self: NodeId
): Effect.fn.Return<Presence, NatsError, Scope.Scope> {
  const clock = yield* Clock.Clock
  const nowMs = () => Number(clock.monotonicTimeNanosUnsafe()) / 1e6
  const process = `${clock.currentTimeMillisUnsafe()} ${yield* Random.nextInt}`
  const nameTaken = yield* Deferred.make<never, NatsError>()
  const changed = yield* Queue.sliding<void>(1)
  const linkChanged = yield* Queue.sliding<void>(1)
  const discoverer = yield* FiberHandle.make<void, never>()
  const runDiscoverer = yield* FiberHandle.runtime(discoverer)()
  let membership = Membership.join(self, { process, current: false, components: [] }, nowMs())
  let summary = summarize(membership)
  let discovery = Discovery.start(nowMs())
  let [hasJoined, isDiscovered, connects] = [false, false, 0]
  let onServing: (isServing: boolean) => void = constVoid

  const isOnline = (): boolean => hasJoined && connection.isConnected() && connects === connection.connects()

  const publish = ({ message, to }: Membership.Outgoing): void => {
    const subject =
      to === undefined ? Subjects.toGroup(cluster, Subjects.members, self) : Subjects.to(cluster, to, self)
    // The server answers at this subject if nobody subscribes.
    const reply = message.type === "who" ? Subjects.probe(cluster, self) : undefined
    if (reply !== undefined) discovery = { ...discovery, askedMs: nowMs() }
    connection.publish(subject, JSON.stringify(message), reply)
  }
  const updateServing = (): void => {
    const knowsOthers = isDiscovered || summary.nodes.length > 1 || Discovery.hadNoResponders(discovery)
    const othersServe = summary.hasCurrentPeer || summary.legacyPeers.size > 0
    onServing(membership.own.current === true || (knowsOthers && !othersServe))
  }
  const apply = ([next, outgoing]: Membership.Transition): void => {
    const before = membership
    membership = next
    outgoing.forEach(publish)
    if (next.contacts !== before.contacts) connection.expectHeartbeats(Members.size(next.members) > 1)
    if (next.epoch !== before.epoch || next.members !== before.members) {
      // A node that takes itself for alone closes without handing over its writes, so its first peer is not debounced.
      const isFirstPeer = isDiscovered && Members.size(before.members) === 1 && Members.size(next.members) > 1
      Queue.offerUnsafe(isFirstPeer ? linkChanged : changed, undefined)
    }
    heartbeats.onChange()
    rounds.onChange()
    // The first peer that an isolated node hears again is not all of them.
    if (before.isIsolated && !next.isIsolated && isOnline()) {
      restartDiscovery()
      introduce()
    }
  }

  const heartbeats = makeTimer(
    nowMs,
    () => (isOnline() ? Membership.tickDueMs(membership) : Infinity),
    Effect.sync(() => apply(Membership.onTick(membership, nowMs())))
  )
  const rounds = makeTimer(
    nowMs,
    () => (isOnline() ? Membership.roundDueMs(membership) : Infinity),
    Effect.gen(function* () {
      const [beganMs, session] = [nowMs(), connects]
      yield* connection.flush
      // The flush also ends when the session does.
      if (isOnline() && connects === session) apply(Membership.onRound(membership, beganMs, nowMs()))
    })
  )

  /** Resolves a name conflict: the younger of the two processes leaves. Wall clocks only break ties between ages. */
  const onNameConflict = ({ age, process: other }: Messages.Here): void => {
    if (other === process) return
    const olderByMs = age === undefined ? 0 : nowMs() - membership.joinedMs - age
    if (hasJoined && (Math.abs(olderByMs) > ageToleranceMs ? olderByMs > 0 : other > process)) {
      return apply([Membership.broadcastHeartbeat(membership, nowMs()), []])
    }
    const message = `the cluster ${cluster} has a node named ${self} already: give this one another name, with --node`
    Deferred.doneUnsafe(nameTaken, new NatsError({ message }))
  }
  const onOwnName = (message: Messages.Message): void => {
    if (message.type === "here") onNameConflict(message)
    else if (message.type === "who" && message.from !== undefined) onNameConflict(message.from)
    else if (message.type === "who" && hasJoined) apply([Membership.broadcastHeartbeat(membership, nowMs()), []])
  }
  const onMessage = ({ payload, subject }: Message): void => {
    const from = Subjects.senderOf(subject)
    const message = Option.getOrUndefined(Messages.decode(decoder.decode(payload)))
    if (from === undefined || message === undefined) return
    if (from === self) return onOwnName(message)
    if (message.type === "starting") discovery = Discovery.onStarting(discovery, from, nowMs())
    if (!isDiscovered && message.type === "here" && message.current === true && message.view !== undefined) {
      discovery = { ...discovery, clusterSize: message.view[0] }
    }
    if (hasJoined) apply(Membership.onMessage(membership, from, message, nowMs()))
    else if (message.type === "who") publish({ to: undefined, message: { type: "starting" } })
  }

  const discover = Effect.gen(function* () {
    const memberCount = (): number => Members.size(membership.members)
    const awaitsStart = (): boolean =>
      Discovery.awaitsStart(discovery, (node) => Members.get(membership.members, node) !== undefined, nowMs())
    while (
      awaitsStart() ||
      !Discovery.isComplete(discovery, memberCount(), Membership.answeredCount(membership), nowMs())
    ) {
      yield* Effect.sleep(Discovery.askIntervalMs / 5)
      const isWaiting = memberCount() === 1 || awaitsStart()
      if (isWaiting && nowMs() - discovery.askedMs >= Discovery.askIntervalMs)
        publish(Membership.who(membership, nowMs()))
    }
    isDiscovered = true
    yield* Queue.offer(linkChanged, undefined)
  })
  const restartDiscovery = (): void => {
    discovery = Discovery.start(nowMs())
    isDiscovered = false
  }
  const introduce = (): void => {
    discovery = { ...discovery, beganMs: nowMs() }
    apply(Membership.onConnect(membership, nowMs()))
    runDiscoverer(discover)
  }

  const describe = (changes: Partial<Messages.Description>): void =>
    apply([Membership.describe(membership, changes, nowMs()), []])

  const onConnectionChange = Effect.gen(function* () {
    if (connection.maxBytes() !== membership.own.max_bytes) describe({ max_bytes: connection.maxBytes() })
    if (!connection.isConnected()) yield* FiberHandle.clear(discoverer)
    else if (connects !== connection.connects()) {
      connects = connection.connects()
      restartDiscovery()
      if (hasJoined) introduce()
      else publish({ to: undefined, message: { type: "who", starting: true } })
    }
    yield* Queue.offer(linkChanged, undefined)
  })

  const unsubscribe = connection.subscribe(Subjects.groupWildcard(cluster, Subjects.members), onMessage)
  connection.subscribe(Subjects.probe(cluster, self), ({ isNoResponders }) => {
    if (isNoResponders) discovery = Discovery.onNoResponders(discovery)
    updateServing()
  })
  yield* onConnectionChange
  yield* Effect.forkScoped(Stream.runForEach(connection.changes, () => onConnectionChange))
  yield* connection.flush
  // A node whose name is taken fails here, before it opens a journal or announces itself.
  yield* Effect.timeoutOption(Effect.raceFirst(Deferred.await(nameTaken), connection.refused), debounce)

  const identity = Effect.sync((): Identity => {
    summary = summarize(membership)
    updateServing()
    const { nodes, ...ofMembers } = summary
    return {
      self,
      nodes,
      link: {
        // Before it joins, a node does not subscribe to its own subjects.
        isConnected: isOnline(),
        connects: hasJoined ? connects : 0,
        isDiscovered,
        all: Subjects.allAddress,
        maxBytes: connection.maxBytes(),
        ...ofMembers
      }
    }
  })
  const debounced = Queue.take(changed).pipe(
    Effect.andThen(Effect.sleep(debounce)),
    Effect.andThen(Queue.clear(changed)),
    Effect.andThen(Queue.offer(linkChanged, undefined)),
    Effect.forever
  )

  return {
    members: Stream.concat(
      Stream.fromEffect(identity),
      Stream.fromEffectRepeat(Effect.andThen(Queue.take(linkChanged), identity))
    ),
    nameTaken: Deferred.await(nameTaken),
    join: Effect.fnUntraced(function* (listener) {
      membership = Membership.join(self, membership.own, nowMs())
      hasJoined = true
      onServing = listener
      yield* Effect.addFinalizer(() => {
        publish({ to: undefined, message: { type: "gone", process } })
        // A heartbeat after the goodbye would make this node a member again.
        hasJoined = false
        unsubscribe()
        return Effect.andThen(FiberHandle.clear(discoverer), Effect.timeoutOption(connection.flush, goodbyeTimeout))
      })
      for (const loop of [heartbeats.run, rounds.run, debounced])
        yield* Effect.forkScoped(loop, { startImmediately: true })
      if (isOnline()) introduce()
      yield* Queue.offer(linkChanged, undefined)
    }),
    onHealth: (health, components) => {
      const { revisions = {} } = health
      const current = isReady(readinessOf(health))
      const { own } = membership
      const isSame =
        own.current === current &&
        own.components === components &&
        components.every((name) => own.revisions?.[name] === revisions[name])
      if (isSame) return
      describe({ current, components, revisions })
      updateServing()
    },
    intercept: (message) => {
      const { payload, reply } = message
      const isOurs =
        reply === undefined && directPrefixes.some((prefix) => prefix.every((byte, at) => payload[at] === byte))
      if (isOurs && hasJoined) onMessage(message)
      return isOurs
    },
    maxBytesTo: (dest) =>
      Math.min(
        connection.maxBytes(),
        dest === Subjects.allAddress
          ? summary.sharedMaxBytes
          : (Members.get(membership.members, dest)?.max_bytes ?? Infinity)
      )
  }
})

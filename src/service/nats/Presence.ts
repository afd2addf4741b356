/**
 * Runs membership over NATS: sends this node's heartbeats, receives those of its peers, and reports every change of
 * members or connection.
 */
import * as Clock from "effect/Clock"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as FiberHandle from "effect/FiberHandle"
import { constVoid } from "effect/Function"
import * as Option from "effect/Option"
import * as Queue from "effect/Queue"
import * as Random from "effect/Random"
import * as Schema from "effect/Schema"
import type * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import type { Identity } from "../../node/runtime/State.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import { type Connection, type Message, NatsError } from "./Connection.ts"
import * as Discovery from "./Discovery.ts"
import * as Membership from "./Membership.ts"
import * as Subjects from "./Subjects.ts"

/** What a node publishes on the membership subject. */
const MembershipMessage = Schema.Union([
  /** A heartbeat. */
  Schema.Struct({
    type: Schema.tag("here"),
    process: Schema.String,
    current: Schema.optionalKey(Schema.Boolean),
    components: Schema.optionalKey(Schema.Array(Schema.String)),
    /** How long the process has been a member, in ms. */
    age: Schema.optionalKey(Schema.Finite)
  }),
  /** Answers a request for a heartbeat while the node replays its journal. */
  Schema.Struct({ type: Schema.tag("starting") }),
  /** A goodbye. */
  Schema.Struct({ type: Schema.tag("gone"), process: Schema.String }),
  /** Asks all nodes for a heartbeat. */
  Schema.Struct({ type: Schema.tag("who") })
]).pipe(Schema.toTaggedUnion("type"))
type MembershipMessage = typeof MembershipMessage.Type

const decodeMembershipMessage = Schema.decodeUnknownOption(Schema.fromJsonString(MembershipMessage))
const decoder = new TextDecoder()

/** After one change of members, others are likely to follow: when a server is back, nodes return one by one. */
const debounce = "100 millis"

/** All requests for a heartbeat within this time are answered by a single one. */
const minHeartbeatSpacing = "50 millis"

const goodbyeTimeout = "300 millis"

/** Ages that differ by less than this may differ only by latency. */
const ageToleranceMs = 2000

type Description = Required<Pick<Membership.Heartbeat, "components" | "current">>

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
  readonly describe: (description: Description) => void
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
  const heartbeatWanted = yield* Queue.sliding<void>(1)
  const discoverer = yield* FiberHandle.make<void, never>()
  let membership = Membership.empty(nowMs())
  let discovery = Discovery.start(nowMs())
  let isDiscovered = false
  let description: Description = { current: false, components: [] }
  let joinedMs: number | undefined
  let onServing: (isServing: boolean) => void = constVoid

  const updateServing = (): void => {
    const knowsOthers = isDiscovered || membership.peers.size > 0 || Discovery.hadNoResponders(discovery)
    const othersServe = Membership.hasCurrentPeer(membership) || Membership.legacyPeers(membership).size > 0
    onServing(description.current || (knowsOthers && !othersServe))
  }
  const updateMembership = (next: Membership.Membership): void => {
    if (next.version !== membership.version) Queue.offerUnsafe(changed, undefined)
    // A node that takes itself for alone closes without handing over its writes, so its first peer is not debounced.
    if (isDiscovered && membership.peers.size === 0 && next.peers.size > 0) Queue.offerUnsafe(linkChanged, undefined)
    membership = next
    updateServing()
  }
  const publish = (message: MembershipMessage, reply?: string): void =>
    void connection.publish(Subjects.toGroup(cluster, Subjects.members, self), JSON.stringify(message), reply)
  const sendHeartbeat = Effect.sync(() =>
    publish({ type: "here", process, ...description, age: Math.round(nowMs() - (joinedMs ?? 0)) })
  )
  const ask = (): void => {
    discovery = { ...discovery, askedMs: nowMs() }
    publish({ type: "who" }, Subjects.probe(cluster, self))
  }

  /** Resolves a name conflict: the younger of the two processes leaves. Wall clocks only break ties between ages. */
  const onNameConflict = (other: string, ageMs: number | undefined): void => {
    if (other === process) return
    if (joinedMs !== undefined) {
      const olderByMs = ageMs === undefined ? 0 : nowMs() - joinedMs - ageMs
      if (Math.abs(olderByMs) > ageToleranceMs ? olderByMs > 0 : other > process) return
    }
    const message = `the cluster ${cluster} has a node named ${self} already: give this one another name, with --node`
    Deferred.doneUnsafe(nameTaken, new NatsError({ message }))
  }
  const onMembershipMessage = ({ payload, subject }: Message): void => {
    const from = Subjects.senderOf(subject)
    const message = decodeMembershipMessage(decoder.decode(payload))
    if (from === undefined || Option.isNone(message)) return
    MembershipMessage.match(message.value, {
      here: (heartbeat) =>
        from === self
          ? onNameConflict(heartbeat.process, heartbeat.age)
          : updateMembership(Membership.onHeartbeat(membership, from, heartbeat, nowMs())),
      gone: (goodbye) => updateMembership(Membership.onGoodbye(membership, from, goodbye.process)),
      starting: () => {
        if (from !== self) discovery = Discovery.onStarting(discovery, from, nowMs())
      },
      who: () =>
        joinedMs === undefined ? publish({ type: "starting" }) : void Queue.offerUnsafe(heartbeatWanted, undefined)
    })
  }

  const discover = Effect.gen(function* () {
    discovery = Discovery.start(nowMs())
    isDiscovered = false
    ask()
    const awaitsStart = (): boolean => Discovery.awaitsStart(discovery, membership.peers, nowMs())
    while (awaitsStart() || !Discovery.isComplete(discovery, membership.peers.size > 0, nowMs())) {
      yield* Effect.sleep(Discovery.askIntervalMs / 5)
      const isWaiting = membership.peers.size === 0 || awaitsStart()
      if (isWaiting && nowMs() - discovery.askedMs >= Discovery.askIntervalMs) ask()
    }
    isDiscovered = true
    updateServing()
    yield* Queue.offer(linkChanged, undefined)
  })

  let connects = 0
  const onConnectionChange = Effect.gen(function* () {
    if (!connection.isConnected()) yield* FiberHandle.clear(discoverer)
    else if (connects !== connection.connects()) {
      connects = connection.connects()
      updateMembership(Membership.resetTimeouts(membership, nowMs()))
      yield* Queue.offer(heartbeatWanted, undefined)
      yield* FiberHandle.run(discoverer, discover, { startImmediately: true })
    }
    yield* Queue.offer(linkChanged, undefined)
  })

  connection.subscribe(Subjects.groupWildcard(cluster, Subjects.members), onMembershipMessage)
  connection.subscribe(Subjects.probe(cluster, self), ({ isNoResponders }) => {
    if (isNoResponders) discovery = Discovery.onNoResponders(discovery)
    updateServing()
  })
  yield* onConnectionChange
  yield* Effect.forkScoped(Stream.runForEach(connection.changes, () => onConnectionChange))
  yield* connection.flush
  // A node whose name is taken fails here, before it opens a journal or announces itself.
  yield* Effect.timeoutOption(Effect.raceFirst(Deferred.await(nameTaken), connection.refused), debounce)

  const heartbeats = Effect.suspend(() => {
    // While disconnected no heartbeats can arrive, so no peer may time out.
    if (connection.isConnected()) updateMembership(Membership.expire(membership, nowMs()))
    return Effect.andThen(sendHeartbeat, Effect.sleep(Membership.heartbeatIntervalMs(membership)))
  })
  const answers = Queue.take(heartbeatWanted).pipe(
    Effect.andThen(sendHeartbeat),
    Effect.andThen(Effect.sleep(minHeartbeatSpacing))
  )

  const identity = Effect.sync((): Identity => ({
    self,
    nodes: Membership.nodes(membership, self),
    link: {
      // Before it joins, a node does not subscribe to its own subjects.
      isConnected: joinedMs !== undefined && connection.isConnected() && connects === connection.connects(),
      connects: joinedMs === undefined ? 0 : connects,
      isDiscovered,
      hasLostPeers: membership.lost.length > 0,
      hasCurrentPeer: Membership.hasCurrentPeer(membership),
      legacyPeers: Membership.legacyPeers(membership),
      peersWithout: Membership.peersWithout(membership, description.components),
      all: Subjects.allAddress,
      maxBytes: connection.maxBytes()
    }
  }))
  const debounced = Queue.take(changed).pipe(
    Effect.andThen(Effect.sleep(debounce)),
    Effect.andThen(Queue.clear(changed)),
    Effect.andThen(Queue.offer(linkChanged, undefined))
  )

  return {
    members: Stream.concat(
      Stream.fromEffect(identity),
      Stream.fromEffectRepeat(Effect.andThen(Queue.take(linkChanged), identity))
    ),
    nameTaken: Deferred.await(nameTaken),
    join: Effect.fnUntraced(function* (listener) {
      joinedMs = nowMs()
      onServing = listener
      updateServing()
      yield* Effect.addFinalizer(() => {
        publish({ type: "gone", process })
        return Effect.timeoutOption(connection.flush, goodbyeTimeout)
      })
      yield* Queue.clear(heartbeatWanted)
      for (const loop of [heartbeats, answers, debounced]) {
        yield* Effect.forkScoped(Effect.forever(loop), { startImmediately: true })
      }
      yield* Queue.offer(linkChanged, undefined)
    }),
    describe: (next) => {
      const hasChanged = next.current !== description.current
      description = next
      if (!hasChanged) return
      updateServing()
      Queue.offerUnsafe(heartbeatWanted, undefined)
    }
  }
})

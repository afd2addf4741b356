/**
 * The reconnect loop: dials a server, restores the subscriptions, and starts over when the session ends. It never gives
 * up, not even if the password is refused, because an operator may be in the middle of changing that password.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Latch from "effect/Latch"
import * as PubSub from "effect/PubSub"
import * as Queue from "effect/Queue"
import * as Random from "effect/Random"
import type * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import * as ConditionLog from "../../node/runtime/diagnostics/ConditionLog.ts"
import * as Dialer from "./Dialer.ts"
import * as Endpoints from "./Endpoints.ts"
import * as Failover from "./Failover.ts"
import * as Keepalive from "./Keepalive.ts"
import { type NatsError, reasonOf } from "./NatsError.ts"
import type { Session, Subscription } from "./Session.ts"

const defaultMaxBytes = 1024 * 1024

/**
 * The minimum time between two sessions, so that a server that accepts and then drops each session is not dialled in a
 * tight loop.
 */
const minSessionSpacing = "250 millis"

/** The current session. */
export interface Active {
  readonly session: Session
  readonly keepalive: Keepalive.Keepalive
}

/** What the reconnect loop shares with the methods of a connection. */
export interface State {
  active: Active | undefined
  maxBytes: number
  connects: number
  /** Logs each failure once, as `describe` gives it. Before the first outage, `open` reports the failures instead. */
  readonly outage: ConditionLog.ConditionLog
  /** Each subscription, with the function that cancels it in the current session. */
  readonly subscriptions: Map<Subscription, () => void>
  /** Open while there is a session. */
  readonly connected: Latch.Latch
  readonly changes: PubSub.PubSub<void>
  readonly refusal: Deferred.Deferred<never, NatsError>
}

/** The state before the first session. */
export const makeState: Effect.Effect<State> = Effect.gen(function* () {
  return {
    active: undefined,
    maxBytes: defaultMaxBytes,
    connects: 0,
    outage: ConditionLog.make(),
    subscriptions: new Map(),
    connected: yield* Latch.make(),
    changes: yield* PubSub.sliding<void>({ capacity: 1, replay: 1 }),
    refusal: yield* Deferred.make<never, NatsError>()
  }
})

/** A failed attempt to connect. */
export interface Failure {
  readonly endpoint: Endpoints.Endpoint
  readonly reason: string
  /** Whether the reason says more than that the server is unreachable. */
  readonly hasKnownCause: boolean
  /** Whether the cause is a file, a password or a certificate. Waiting is unlikely to help. */
  readonly isMisconfiguration: boolean
  /** Whether the server has given a reason that may pass, such as its connection limit. */
  readonly isTransientServerError: boolean
}

/** A failure as a line of the log. */
export const describe = ({ endpoint, reason }: Failure): string =>
  `cannot connect to NATS at ${endpoint.address} (${reason})`

/** Makes a session the active one, and runs it until it ends or the keepalive finds its link dead. */
const runSession = Effect.fnUntraced(function* (
  state: State,
  session: Session,
  canFailOver: () => boolean,
  onInfo: Effect.Effect<unknown>
) {
  const keepalive = Keepalive.make(session, canFailOver)
  const notify = PubSub.publish(state.changes, undefined)
  // Send the subscriptions before any publish, so that no reply can arrive before its subscription exists.
  for (const subscription of state.subscriptions.keys()) {
    state.subscriptions.set(subscription, session.subscribe(subscription))
  }
  state.active = { session, keepalive }
  state.maxBytes = session.info().maxBytes
  state.connects++
  yield* Effect.addFinalizer(() =>
    Effect.suspend(() => {
      state.active = undefined
      return Effect.andThen(state.connected.close, notify)
    })
  )
  yield* state.connected.open
  yield* Effect.forkScoped(Effect.andThen(Effect.promise(session.ping), notify))
  yield* Effect.forkScoped(Effect.andThen(keepalive.untilDead, Effect.promise(session.close)))
  let hasLoggedError = false
  yield* Stream.runForEach(Stream.orDie(Stream.fromAsyncIterable(session.events(), reasonOf)), (event) => {
    if (event._tag === "Info") {
      const before = state.maxBytes
      state.maxBytes = session.info().maxBytes
      return Effect.andThen(onInfo, state.maxBytes === before ? Effect.void : notify)
    }
    // Log only the first error of a session, because further errors are likely the same. A denied subscription is not
    // logged, because `Connection.refused` reports it.
    if (hasLoggedError || Deferred.isDoneUnsafe(state.refusal)) return Effect.void
    hasLoggedError = true
    return Effect.logWarning(`the NATS server says: ${reasonOf(event.error)}`)
  })
})

/** Keeps a session up until it is interrupted. `attempt` connects once, and closes its session with the scope. */
export const run = Effect.fnUntraced(function* (
  state: State,
  configured: ReadonlyArray<Endpoints.Endpoint>,
  attempt: (endpoint: Endpoints.Endpoint) => Effect.Effect<Session, Failure, Scope.Scope>,
  checksFailover: boolean
) {
  let endpoints = yield* Random.shuffle(configured)
  const failoverLog = ConditionLog.make()
  const logOnce = (failure: Failure) => {
    const text = describe(failure)
    // An unreachable server is not logged, because the warning about the outage says as much.
    return state.outage.holds() && failure.hasKnownCause ? state.outage.warn(text, { oncePer: text }) : Effect.void
  }
  const connectOnce = Effect.gen(function* () {
    const [endpoint, session] = yield* Dialer.dial(endpoints, (one) =>
      Effect.map(Effect.tapError(attempt(one), logOnce), (opened) => [one, opened] as const)
    )
    const spacing = yield* Effect.forkChild(Effect.sleep(minSessionSpacing))
    yield* state.outage.end(`connected to NATS at ${endpoint.address}`)
    const known = () => Endpoints.withAdvertised(configured, endpoint, session.info().advertised, endpoints)
    const infos = yield* Queue.sliding<void>(1)
    if (checksFailover && configured.length === 1) {
      yield* Effect.forkScoped(Failover.monitor(failoverLog, session, () => known().slice(1), Stream.fromQueue(infos)))
    }
    yield* runSession(state, session, () => known().length > 1, Queue.offer(infos, undefined))
    const next = yield* Random.shuffle(known())
    // The server that was just lost is the least likely to answer.
    endpoints = next.toSorted((a, b) => Number(a.address === endpoint.address) - Number(b.address === endpoint.address))
    return spacing
  })
  for (;;) {
    const spacing = yield* Effect.scoped(connectOnce)
    yield* state.outage.warn("there is no connection to NATS until a server is back")
    yield* Fiber.join(spacing)
  }
})

/**
 * A connection to NATS that survives the failure of a server: when a session ends, it dials again and restores the
 * subscriptions.
 */
import * as Deferred from "effect/Deferred"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import { constVoid } from "effect/Function"
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import type * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import * as RunningTime from "../../node/runtime/environment/RunningTime.ts"
import type { Connection } from "./ConnectionShape.ts"
import * as Endpoints from "./Endpoints.ts"
import { AccessDenied, NatsError, NoResponders, PublishDenied, reasonOf } from "./NatsError.ts"
import type { Options } from "./Options.ts"
import * as Reconnect from "./Reconnect.ts"
import type { Message, Session, Subscription } from "./Session.ts"

export { NatsError, reasonOf } from "./NatsError.ts"
export type { Options } from "./Options.ts"
export type { Connection, Message } from "./ConnectionShape.ts"

/** Loads NATS's client. */
export const client = Effect.tryPromise({
  try: async () => {
    const { hasKnownCause, host, isMisconfiguration, isTransientServerError, load, open } = await import("./Client.ts")
    // A missing package must fail here. In an attempt to connect, it would be retried like an outage.
    await load()
    return { hasKnownCause, host, isMisconfiguration, isTransientServerError, open }
  },
  catch: (error) =>
    new NatsError({
      message:
        Predicate.hasProperty(error, "code") && String(error.code).endsWith("MODULE_NOT_FOUND")
          ? "the NATS client is missing: npm install @nats-io/transport-node"
          : `the NATS client cannot be loaded (${reasonOf(error)})`
    })
})

const requestAllTimeoutMs = 3000

const timedOut = "the request timed out"

const isNoResponders = (error: unknown): boolean =>
  Predicate.isError(error) && (error.name === "NoResponders" || isNoResponders(error.cause))

const isPublishDenied = (error: unknown): boolean =>
  Predicate.isError(error) &&
  ((Predicate.hasProperty(error, "operation") && error.operation === "publish") || isPublishDenied(error.cause))

const requestError = (error: unknown): NatsError => {
  if (isNoResponders(error)) return new NoResponders({ message: "no responders (nothing subscribes to its subject)" })
  if (isPublishDenied(error)) return new PublishDenied({ message: reasonOf(error) })
  const isTimeout = Predicate.isError(error) && error.name === "TimeoutError"
  return new NatsError({ message: isTimeout ? timedOut : reasonOf(error) })
}

const subscribe = (
  { active, refusal, subscriptions }: Reconnect.State,
  subject: string,
  onMessage: (message: Message) => void,
  queue: string | undefined
): (() => void) => {
  const subscription: Subscription = {
    subject,
    queue,
    onMessage: (message) => {
      try {
        onMessage(message)
      } catch (thrown) {
        // An exception would silently end the client's read loop while the process lives on.
        Deferred.doneUnsafe(refusal, Effect.die(thrown))
      }
    },
    onDenied: (error) => {
      const message = `the NATS server does not let this process listen to ${subject} (${reasonOf(error)})`
      Deferred.doneUnsafe(refusal, new AccessDenied({ message }))
    }
  }
  subscriptions.set(subscription, active?.session.subscribe(subscription) ?? constVoid)
  return () => {
    subscriptions.get(subscription)?.()
    subscriptions.delete(subscription)
  }
}

/** Sends a request in the current session. If there is none, it waits up to `timeout` for the next session. */
const withSession = <A>(
  state: Reconnect.State,
  timeout: Duration.Input,
  request: (session: Session) => Promise<A>
): Effect.Effect<A, NatsError> =>
  Effect.suspend(() => {
    const { active } = state
    if (active === undefined) {
      const orElse = () => new NatsError({ message: "there is no connection to NATS" })
      const connected = Effect.timeoutOrElse(state.connected.await, { duration: timeout, orElse })
      return Effect.andThen(connected, withSession(state, timeout, request))
    }
    const reply = request(active.session)
    active.keepalive.onSend()
    // If the fiber is interrupted, the promise must not become an unhandled rejection.
    reply.catch(constVoid)
    return Effect.tryPromise({ try: () => reply, catch: requestError })
  })

const fromState = (state: Reconnect.State): Connection => ({
  maxBytes: () => state.maxBytes,
  isConnected: () => state.active !== undefined,
  connects: () => state.connects,
  changes: Stream.fromPubSub(state.changes),
  publish: (subject, payload, reply) => {
    const { active } = state
    if (active === undefined) return false
    // A reply subject is untrusted input, and may be invalid.
    const sent = Result.try(() => active.session.publish(subject, payload, reply))
    active.keepalive.onSend()
    return Result.isSuccess(sent)
  },
  subscribe: (subject, onMessage, queue) => subscribe(state, subject, onMessage, queue),
  request: (subject, payload, timeout) =>
    withSession(state, timeout, (session) => session.request(subject, payload, Duration.toMillis(timeout))),
  requestAll: (subject, payload, areEnough) =>
    withSession(state, requestAllTimeoutMs, async (session) => {
      const replies: Array<Uint8Array> = []
      for await (const reply of session.requestMany(subject, payload, requestAllTimeoutMs)) {
        replies.push(reply)
        if (areEnough(replies)) break
      }
      return replies
    }).pipe(
      Effect.filterOrFail(
        ({ length }) => length > 0,
        () => new NatsError({ message: timedOut })
      )
    ),
  flush: Effect.suspend(() => (state.active === undefined ? Effect.void : Effect.promise(state.active.session.ping))),
  expectHeartbeats: (areExpected) => state.active?.keepalive.expectHeartbeats(areExpected),
  refused: Deferred.await(state.refusal)
})

/** How long `open` waits for a server when `waitForServer` is false. */
const startTimeoutMs = 1000

/**
 * An attempt that failed while this process was paused for more than `minMs` says nothing about the server, so the
 * failure is ignored. That exception ends once `open` has run for `excusedMs`, not counting pauses.
 */
const pause = { minMs: 500, excusedMs: 5000 }

/** How a connection begins. */
interface Startup {
  /** Whether `open` fails if no server answers. Default: true. */
  readonly waitForServer?: boolean | undefined
  /**
   * Whether a connection with a single URL dials the advertised servers, to warn if it could fail over to none of them.
   * Default: true.
   */
  readonly checksFailover?: boolean
}

/**
 * Connects, and closes the connection with the scope. It fails if the first attempt at every server has failed.
 *
 * With `waitForServer: false` it returns within about a second, and goes on connecting in the background. It then fails
 * only if it has found a misconfiguration within that second: an invalid URL, an unreadable file, or a refused password
 * or certificate.
 */
export const open = Effect.fnUntraced(function* (
  options: Options,
  { checksFailover = true, waitForServer = true }: Startup = {}
): Effect.fn.Return<Connection, NatsError, Scope.Scope> {
  const endpoints = yield* Effect.fromResult(Endpoints.parse(options))
  const Client = yield* client
  const state = yield* Reconnect.makeState
  const failures = new Map<Endpoints.Endpoint, Reconnect.Failure>()
  /**
   * The failures of single addresses of a host name. If one address refuses the password and the next is silent, the
   * attempt outlasts `startTimeoutMs`, and only this list has the refusal.
   */
  const addressFailures: Array<Reconnect.Failure> = []
  const allFailed = yield* Deferred.make<void>()
  const stopwatch = yield* RunningTime.makeStopwatch
  const attempt = Effect.fnUntraced(function* (endpoint: Endpoints.Endpoint) {
    const pausedMs = stopwatch.pausedMs()
    const onFailure = (failure: Reconnect.Failure) => {
      const isExcused = stopwatch.pausedMs() - pausedMs > pause.minMs && stopwatch.runningMs() < pause.excusedMs
      if (state.connects === 0 && !isExcused) failures.set(endpoint, failure)
      return failures.size === endpoints.length ? Deferred.succeed(allFailed, undefined) : Effect.void
    }
    const toFailure = (error: unknown): Reconnect.Failure => ({
      endpoint,
      reason: reasonOf(error),
      hasKnownCause: Client.hasKnownCause(error),
      isMisconfiguration: Client.isMisconfiguration(error),
      isTransientServerError: Client.isTransientServerError(error)
    })
    const onAddressError = (error: unknown): void => {
      if (!state.outage.holds()) addressFailures.push(toFailure(error))
    }
    const opened = Effect.tryPromise({
      try: (signal) => Client.open(endpoint, options, signal, onAddressError),
      catch: toFailure
    })
    return yield* Effect.tapError(
      Effect.acquireRelease(opened, (session) => Effect.promise(session.close), { interruptible: true }),
      onFailure
    )
  })
  const loop = yield* Effect.forkScoped(
    Effect.catchDefect(Reconnect.run(state, endpoints, attempt, checksFailover), (defect) =>
      Deferred.die(state.refusal, defect)
    )
  )
  yield* Effect.raceAllFirst([
    state.connected.await,
    Deferred.await(allFailed),
    Deferred.await(state.refusal),
    stopwatch.run(waitForServer ? Infinity : startTimeoutMs)
  ])
  if (state.connects > 0) return fromState(state)
  // An attempt that has ended has already chosen among the errors of its addresses.
  const all = [...failures.values(), ...addressFailures.filter(({ endpoint }) => !failures.has(endpoint))]
  const failure =
    all.find(({ isMisconfiguration }) => isMisconfiguration) ??
    all.find(({ isTransientServerError }) => isTransientServerError) ??
    all[0]
  const message = `cannot connect to NATS at ${Endpoints.describe(options.servers)} (${failure?.reason ?? "timed out"})`
  if (waitForServer || failure?.isMisconfiguration) {
    yield* Fiber.interrupt(loop)
    return yield* failure?.isMisconfiguration ? new AccessDenied({ message }) : new NatsError({ message })
  }
  yield* state.outage.warn(`${message}; retrying in the background`, {
    oncePer: failure && Reconnect.describe(failure)
  })
  return fromState(state)
})

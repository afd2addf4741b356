/**
 * The processes of a benchmark. Each listens on loopback only and ends with its scope. One that exits earlier fails the run.
 */
import type * as NodeServices from "@effect/platform-node/NodeServices"
import * as Context from "effect/Context"
import * as Data from "effect/Data"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Schedule from "effect/Schedule"
import type * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import * as ChildProcess from "effect/process/ChildProcess"
import { freePort, server } from "../../nats/Servers.ts"
import { emptyFolder, file } from "../../process/Executable.ts"

export const loopback = "127.0.0.1"

/** A run has no result. */
export class RunFailed extends Data.TaggedError("RunFailed")<{ readonly message: string }> {}

/** Awaits a promise. `what` goes before the reason if it rejects. */
export const attempt = <A>(what: string, promise: () => Promise<A>) =>
  Effect.tryPromise({ try: promise, catch: (error) => new RunFailed({ message: `${what}: ${String(error)}` }) })

/** Fails when a process of the run exits too early. */
class EarlyExit extends Context.Service<EarlyExit, Deferred.Deferred<never, RunFailed>>()("bench/EarlyExit") {}

/** A part of a run. */
export type Run<A> = Effect.Effect<A, Error, EarlyExit | NodeServices.NodeServices | Scope.Scope>

/** Carries out a run, and ends its processes. */
export const supervise = Effect.fnUntraced(function* <A>(run: Run<A>) {
  const earlyExit = yield* Deferred.make<never, RunFailed>()
  return yield* Effect.raceFirst(Effect.provideService(run, EarlyExit, earlyExit), Deferred.await(earlyExit))
}, Effect.scoped)

const logTailLength = 2000

/** The shell's `NATS_*`, `ETCD_*` or `OTEL_*` would change what is measured. `NODE_OPTIONS=--cpu-prof` profiles the nodes. */
const env = { PATH: process.env["PATH"], NODE_OPTIONS: process.env["NODE_OPTIONS"] }

interface Options {
  /** Gets each line of standard output. */
  readonly onLine?: ((line: string) => void) | undefined
  /** Default: SIGTERM. */
  readonly killSignal?: "SIGKILL"
}

/** Starts a process and returns its pid. */
export const start = Effect.fnUntraced(function* (
  command: string,
  args: ReadonlyArray<string>,
  { killSignal, onLine }: Options = {}
) {
  const earlyExit = yield* EarlyExit
  const child = yield* ChildProcess.make(command, args, { env, killSignal, forceKillAfter: "3 seconds" })
  yield* Stream.splitLines(Stream.decodeText(child.stdout)).pipe(
    Stream.runForEach((line) => Effect.sync(() => onLine?.(line))),
    Effect.forkScoped
  )
  yield* Stream.decodeText(child.stderr).pipe(
    Stream.runFold(
      () => "",
      (tail, text) => (tail + text).slice(-logTailLength)
    ),
    Effect.flatMap((tail) =>
      Deferred.fail(earlyExit, new RunFailed({ message: `${command} ${args.join(" ")} has exited:\n${tail}` }))
    ),
    Effect.forkScoped
  )
  return Number(child.pid)
})

/** Distinct free ports. */
export const freePorts = (count: number) => Effect.replicateEffect(freePort, count)

/** Starts a `nats-server` with monitoring. */
export const natsServer = Effect.fnUntraced(function* (...args: ReadonlyArray<string>) {
  const folder = yield* emptyFolder
  const monitorPort = yield* freePort
  const { url } = yield* server("--pid", `${folder}/pid`, "--http_port", String(monitorPort), ...args)
  const pid = Number(yield* poll(file(folder, "pid"), (text) => text !== ""))
  return { url, pid, monitorUrl: `http://${loopback}:${monitorPort}` }
})

/** The body of a page. The connection is closed at once, so that it does not count as traffic of the system. */
export const httpGet = (url: string) =>
  attempt(url, async () => (await fetch(url, { headers: { connection: "close" } })).text())

const pollInterval = Schedule.spaced("100 millis")

/** Repeats a query until it succeeds and its result passes. The caller sets the deadline. */
export const poll = <A, E, R>(query: Effect.Effect<A, E, R>, until: (result: A) => boolean = () => true) =>
  query.pipe(
    Effect.filterOrFail(until),
    Effect.retry(pollInterval),
    // The schedule has no end.
    Effect.orDie
  )

/** Fails a wait that takes too long. */
export const within =
  (seconds: number, waitedFor: string) =>
  <A, E, R>(wait: Effect.Effect<A, E, R>) =>
    Effect.timeoutOrElse(wait, {
      duration: seconds * 1000,
      orElse: () => Effect.fail(new RunFailed({ message: `waited ${seconds} s for ${waitedFor}` }))
    })

export const concurrently = { concurrency: "unbounded" } as const

/** 0 to `count` - 1. */
export const indices = (count: number) => Array.from({ length: count }, (_, index) => index)

/** The item whose turn it is. */
export const roundRobin = <A>(items: ReadonlyArray<A>, turn: number): A => {
  const item = items[turn % items.length]
  if (item === undefined) throw new RangeError("there are no items to take turns")
  return item
}

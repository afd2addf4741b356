/**
 * Real NATS servers and real nodes, all on this machine's loopback. Everything ends with the scope of its test.
 */
import { connect, createServer, type Socket } from "node:net"
import type * as Cause from "effect/Cause"
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import * as Queue from "effect/Queue"
import * as Schedule from "effect/Schedule"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as ChildProcess from "effect/process/ChildProcess"
import type { ChildProcessHandle } from "effect/process/ChildProcessSpawner"
import { GossipStatusOk } from "../../src/gossip/Status.ts"
import { BroadcastOk } from "../../src/protocol/Broadcast.ts"
import * as Message from "../../src/protocol/Message.ts"
import { type Value, Values } from "../../src/protocol/Value.ts"
import * as Requests from "../../src/transport/nats/Requests.ts"
import * as Connection from "../../src/transport/nats/Connection.ts"
import { linesOf, run as runExecutable, spawn } from "../process/Executable.ts"

const address = "127.0.0.1"

/** A port that nobody uses. */
export const freePort = Effect.callback<number>((resume) => {
  const server = createServer()
  server.listen(0, address, () => {
    const found = server.address()
    server.close(() => resume(Effect.succeed(typeof found === "object" && found !== null ? found.port : 0)))
  })
})

/** Tries again for as long as a busy machine may take. */
export const patiently = Schedule.max([Schedule.spaced("50 millis"), Schedule.recurs(2400)])

/** A node is not where a test waits for it to be. */
export class NotYet extends Data.TaggedError("NotYet")<{ readonly message: string }> {}

/** A process has ended that should have gone on. The message is its log. */
class Ended extends Data.TaggedError("Ended")<{ readonly message: string }> {}

/** Does something for as long as a process runs. */
const untilEnd =
  <Failure>(child: ChildProcessHandle, log: Queue.Dequeue<string, Cause.Done | Failure>) =>
  <A, E, R>(effect: Effect.Effect<A, E, R>) =>
    Effect.raceFirst(
      effect,
      Effect.flatMap(child.exitCode, () =>
        Effect.flatMap(Queue.clear(log), (lines) => Effect.fail(new Ended({ message: lines.join("\n") })))
      )
    )

/** Starts a server. It can be killed and started again at the same address. */
export const server = Effect.fnUntraced(function* (...args: ReadonlyArray<string>) {
  const port = yield* freePort
  const url = `nats://${address}:${port}`
  const begin = Effect.gen(function* () {
    const child = yield* ChildProcess.make("nats-server", ["-a", address, "-p", String(port), ...args], {
      forceKillAfter: "1 second"
    })
    const log = yield* linesOf(child.stderr)
    // It listens once somebody can connect.
    yield* Effect.scoped(Connection.open({ servers: url })).pipe(
      Effect.catchIf(
        ({ message }) => !message.includes("ECONNREFUSED"),
        () => Effect.void
      ),
      Effect.retry(patiently),
      untilEnd(child, log)
    )
    return child
  })
  let present = yield* begin
  const signal = (name: NodeJS.Signals) => Effect.sync(() => process.kill(present.pid, name))
  return {
    url,
    signal,
    kill: Effect.andThen(signal("SIGKILL"), Effect.exit(present.exitCode)),
    start: Effect.map(begin, (child) => {
      present = child
    })
  }
})

/** A process that answers every request on a subject with the same bytes, as fast as it can. */
export const echo = Effect.fnUntraced(function* (url: string, subject: string) {
  const child = yield* ChildProcess.make(process.execPath, ["test/nats/Echo.mjs", url, subject], {
    forceKillAfter: "1 second"
  })
  const asking = yield* Connection.open({ servers: url })
  yield* Effect.retry(asking.request(subject, "", "1 second"), patiently).pipe(
    untilEnd(child, yield* linesOf(child.stderr))
  )
})

/** Servers that form one NATS cluster. */
export const servers = Effect.fnUntraced(function* (count: number) {
  const routes = yield* Effect.forEach(Array.from({ length: count }), () => freePort)
  const all = routes.map((port) => `nats://${address}:${port}`)
  return yield* Effect.forEach(all, (route) =>
    server("--cluster_name", "test", "--cluster", route, "--routes", all.filter((other) => other !== route).join())
  )
})

/** Carries what is between a port of its own and another one, unless it is cut. */
const bridge = Effect.fnUntraced(function* (to: number) {
  const port = yield* freePort
  let isCut = false
  const open = new Set<Socket>()
  yield* Effect.acquireRelease(
    Effect.sync(() =>
      createServer((near) => {
        if (isCut) return near.destroy()
        const far = connect(to, address)
        for (const [socket, other] of [
          [near, far],
          [far, near]
        ] as const) {
          open.add(socket)
          socket.pipe(other)
          socket.on("error", () => other.destroy())
          socket.on("close", () => {
            open.delete(socket)
            other.destroy()
          })
        }
        return undefined
      }).listen(port, address)
    ),
    (created) =>
      Effect.sync(() => {
        created.close()
        for (const socket of open) socket.destroy()
      })
  )
  return {
    port,
    cut: Effect.sync(() => {
      isCut = true
      for (const socket of open) socket.destroy()
    }),
    heal: Effect.sync(() => {
      isCut = false
    })
  }
})

/** Two servers that form one NATS cluster, until they are cut off from each other. */
export const parted = Effect.gen(function* () {
  const port = yield* freePort
  const { cut, heal, port: between } = yield* bridge(port)
  const options = ["--cluster_name", "test", "--no_advertise=true"]
  const first = yield* server(...options, "--cluster", `nats://${address}:${port}`)
  const second = yield* server(
    ...options,
    "--cluster",
    `nats://${address}:${yield* freePort}`,
    "--routes",
    `nats://${address}:${between}`
  )
  return { cut, heal, urls: [first.url, second.url] as const }
})

/** The cluster of all tests. Each has servers of its own. */
export const cluster = "shop"

/** Where the executable is, for tests and for commands of npm alike. */
const folder = "dist"

/** Runs a command of the executable for a cluster on these servers until it ends. */
export const run = (url: string, command: string, ...args: ReadonlyArray<string>) =>
  runExecutable("", { folder, args: [command, "--nats", url, "--cluster", cluster, "--log-level", "warn", ...args] })

/** Starts a node as a process, with further arguments and variables. It may not have joined yet. */
export const node = Effect.fnUntraced(function* (
  url: string,
  name: string,
  ...further: ReadonlyArray<string | Record<string, string>>
) {
  const args = further.filter(Predicate.isString)
  const env: Record<string, string> = Object.assign({}, ...further.filter((one) => !Predicate.isString(one)))
  const child = yield* spawn(Stream.never, {
    folder,
    env,
    args: ["serve", "--nats", url, "--cluster", cluster, "--node", name, ...args]
  })
  const log = yield* linesOf(child.stderr)
  return {
    name,
    log,
    pid: child.pid,
    /** Does something for as long as the node runs. */
    while: untilEnd(child, log),
    signal: (signal: NodeJS.Signals) => Effect.sync(() => process.kill(child.pid, signal)),
    exitCode: Effect.map(child.exitCode, Number),
    /** Ends it at once, whatever it is doing. */
    kill: Effect.andThen(
      Effect.sync(() => process.kill(child.pid, "SIGKILL")),
      Effect.exit(child.exitCode)
    )
  }
})

const ReadOk = Message.body("read_ok", { messages: Values, next: Schema.Int })

/** A client of the cluster, in the process of the test. */
export const client = Effect.fnUntraced(function* (url: string) {
  const connection = yield* Connection.open({ servers: url })
  const { ask, askAll } = Requests.make(connection, cluster, "test")
  const status = (name: string | undefined) => ask(name, { request: { type: "gossip_status" }, reply: GossipStatusOk })
  const known = Effect.fnUntraced(function* (name: string) {
    const all: Array<Value> = []
    for (;;) {
      const question = { request: { type: "read", after: all.length }, reply: ReadOk }
      const { messages } = yield* Effect.retry(ask(name, question), patiently)
      if (messages.length === 0) return all
      all.push(...messages)
    }
  })
  return {
    connection,
    ask,
    askAll,
    status,
    /** Adds a value at a node, or at any. It asks again if no answer comes. */
    add: (value: Value, name?: string) =>
      Effect.retry(ask(name, { request: { type: "broadcast", message: value }, reply: BroadcastOk }), patiently),
    /** Waits until a node answers. A question may die with a server, so this one does not wait for long. */
    answered: (name: string) =>
      Effect.retry(
        connection.request(`gossip.${cluster}.${name}.test`, '{"type":"read","after":0}', "300 millis"),
        patiently
      ),
    /** All values that a node knows. */
    known,
    /** Waits until a node answers, and knows these others. */
    joined: (name: string, ...nodes: ReadonlyArray<string>) =>
      Effect.retry(
        Effect.filterOrFail(
          status(name),
          (found) => found.nodes.join() === nodes.toSorted().join(),
          (found) => new NotYet({ message: `${name} knows the nodes ${found.nodes.join()}` })
        ),
        patiently
      ),
    /** Waits until a node knows so many values. */
    has: (name: string, count: number) =>
      Effect.retry(
        Effect.filterOrFail(
          status(name),
          ({ values }) => values >= count,
          ({ values }) => new NotYet({ message: `${name} has ${values} of ${count} values` })
        ),
        patiently
      )
  }
})

/** Fixtures: real NATS servers and real nodes, all on loopback. They end with the scope of their test. */
import { randomInt } from "node:crypto"
import { createSocket } from "node:dgram"
import { connect, createServer, type Socket } from "node:net"
import type * as Cause from "effect/Cause"
import * as Context from "effect/Context"
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Predicate from "effect/Predicate"
import * as Queue from "effect/Queue"
import * as Schedule from "effect/Schedule"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as ChildProcess from "effect/process/ChildProcess"
import type { ChildProcessHandle } from "effect/process/ChildProcessSpawner"
import { GossipStatusOk } from "../../src/node/api/Status.ts"
import { BroadcastOk } from "../../src/node/protocol/Broadcast.ts"
import * as Message from "../../src/node/protocol/Message.ts"
import { type Value, Values } from "../../src/node/protocol/Value.ts"
import * as Requests from "../../src/service/nats/Requests.ts"
import * as Connection from "../../src/service/nats/Connection.ts"
import { emptyFolder, linesOf, run as runExecutable, spawn, text } from "../process/Executable.ts"

const address = "127.0.0.1"

/** Below the ephemeral ports, which the kernel may assign to any socket. On Linux, those begin at 32768. */
const portRange = [20_000, 32_768] as const

/**
 * A TCP port that stays free until its server binds it, and while that server restarts. A UDP socket on the same number
 * is the lock that keeps other tests off it, in any process, until this process exits.
 */
export const freePort = Effect.callback<number, Error>((resume) => {
  const port = randomInt(...portRange)
  const lock = createSocket("udp4").unref()
  const fail = (error: Error) => lock.close(() => resume(Effect.fail(error)))
  lock.once("error", fail).bind(port, address, () => {
    const probe = createServer().once("error", fail)
    probe.listen(port, address, () => probe.close(() => resume(Effect.succeed(port))))
  })
}).pipe(Effect.retry({ times: 100 }), Effect.orDie)

/** Polls every 50 ms for two minutes, which is enough on a busy machine. */
export const pollSchedule = Schedule.max([Schedule.spaced("50 millis"), Schedule.recurs(2400)])

/** A node has not yet reached the state that a test waits for. */
export class NotYet extends Data.TaggedError("NotYet")<{ readonly message: string }> {}

/** A process exited unexpectedly. The message is its log. */
class Exited extends Data.TaggedError("Exited")<{ readonly message: string }> {}

/** Runs an effect, and fails with the process's log if the process exits first. */
const whileRunning =
  <Failure>(child: ChildProcessHandle, log: Queue.Dequeue<string, Cause.Done | Failure>) =>
  <A, E, R>(effect: Effect.Effect<A, E, R>) =>
    Effect.raceFirst(
      effect,
      Effect.flatMap(child.exitCode, () =>
        Effect.flatMap(Queue.clear(log), (lines) => Effect.fail(new Exited({ message: lines.join("\n") })))
      )
    )

/** The minor version of the installed `nats-server`, such as 9 for 2.9.10. */
export const serverMinorVersion = Effect.gen(function* () {
  const { stdout } = yield* ChildProcess.make("nats-server", ["--version"])
  return Number((yield* text(stdout)).split(".")[1])
})

/** The executable with which servers are started. */
export const ServerExecutable = Context.Reference("test/ServerExecutable", { defaultValue: () => "nats-server" })

/** Starts a server at an address of loopback. It can be killed and started again there. */
export const serverAt = Effect.fnUntraced(function* (host: string, ...args: ReadonlyArray<string>) {
  const executable = yield* ServerExecutable
  const port = yield* freePort
  const url = `nats://${host}:${port}`
  const begin = Effect.gen(function* () {
    const child = yield* ChildProcess.make(executable, ["-a", host, "-p", String(port), ...args], {
      forceKillAfter: "1 second"
    })
    const log = yield* linesOf(child.stderr)
    // Wait until it accepts connections.
    yield* Effect.scoped(Connection.open({ servers: url })).pipe(
      Effect.catchIf(
        ({ message }) => !message.includes("ECONNREFUSED"),
        () => Effect.void
      ),
      Effect.retry(pollSchedule),
      whileRunning(child, log)
    )
    return child
  })
  let current = yield* begin
  const signal = (name: NodeJS.Signals) => Effect.sync(() => process.kill(current.pid, name))
  return {
    url,
    signal,
    kill: Effect.andThen(signal("SIGKILL"), () => Effect.exit(current.exitCode)),
    start: Effect.map(begin, (child) => {
      current = child
    })
  }
})

/** Starts a server at 127.0.0.1. */
export const server = (...args: ReadonlyArray<string>) => serverAt(address, ...args)

/** Writes the configuration of a server, and returns the file's path. */
export const configurationFile = Effect.fnUntraced(function* (configuration: string) {
  const file = `${yield* emptyFolder}/nats.conf`
  yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(file, configuration))
  return file
})

/** Starts a server with this configuration, and returns its URL. */
export const configured = Effect.fnUntraced(function* (configuration: string) {
  return (yield* server("-c", yield* configurationFile(configuration))).url
})

/** A process that answers every request on a subject with the same bytes, as fast as it can. */
export const echo = Effect.fnUntraced(function* (url: string, subject: string) {
  const child = yield* ChildProcess.make(process.execPath, ["test/nats/Echo.mjs", url, subject], {
    forceKillAfter: "1 second"
  })
  const connection = yield* Connection.open({ servers: url })
  yield* Effect.retry(connection.request(subject, "", "1 second"), pollSchedule).pipe(
    whileRunning(child, yield* linesOf(child.stderr))
  )
})

/** Servers that form one NATS cluster, each started with `args`. */
export const servers = Effect.fnUntraced(function* (count: number, ...args: ReadonlyArray<string>) {
  const routes = yield* Effect.forEach(Array.from({ length: count }), () => freePort)
  const all = routes.map((port) => `nats://${address}:${port}`)
  return yield* Effect.forEach(all, (route) => {
    const others = all.filter((other) => other !== route).join()
    return server(...args, "--cluster_name", "test", "--cluster", route, "--routes", others)
  })
})

/** A TCP proxy to a port, which can be cut or stalled, and healed. */
export const proxy = Effect.fnUntraced(function* (to: number) {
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
    connectionCount: Effect.sync(() => open.size / 2),
    stall: Effect.sync(() => {
      for (const socket of open) socket.pause()
    }),
    heal: Effect.sync(() => {
      isCut = false
      for (const socket of open) socket.resume()
    })
  }
})

/** Two servers that form one NATS cluster, with a route between them that can be cut or stalled, and healed. */
export const partitionableServers = Effect.gen(function* () {
  const port = yield* freePort
  const { cut, heal, port: between, stall } = yield* proxy(port)
  const options = ["--cluster_name", "test", "--no_advertise=true"]
  const first = yield* server(...options, "--cluster", `nats://${address}:${port}`)
  const second = yield* server(
    ...options,
    "--cluster",
    `nats://${address}:${yield* freePort}`,
    "--routes",
    `nats://${address}:${between}`
  )
  return { cut, heal, stall, first, urls: [first.url, second.url] as const }
})

/** The cluster name in all tests. Each test has its own servers. */
export const cluster = "shop"

/** The folder of the executable, relative to the project, so that it works in tests and npm scripts alike. */
const folder = "dist"

/** Runs a command of the executable against these servers until it exits. */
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
    /** Runs an effect, and fails with the node's log if the node exits first. */
    while: whileRunning(child, log),
    signal: (signal: NodeJS.Signals) => Effect.sync(() => process.kill(child.pid, signal)),
    exitCode: Effect.map(child.exitCode, Number),
    /** Kills the node with SIGKILL. */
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
      const read = { request: { type: "read", after: all.length }, reply: ReadOk }
      const { messages } = yield* Effect.retry(ask(name, read), pollSchedule)
      if (messages.length === 0) return all
      all.push(...messages)
    }
  })
  return {
    connection,
    ask,
    askAll,
    status,
    /** Adds a value at the named node, or at any. It retries until it gets an answer. */
    add: (value: Value, name?: string) =>
      Effect.retry(ask(name, { request: { type: "broadcast", message: value }, reply: BroadcastOk }), pollSchedule),
    /** Waits until a node answers. A request may be lost with a server, so each attempt has a short timeout. */
    answered: (name: string) =>
      Effect.retry(
        connection.request(`gossip.${cluster}.${name}.test`, '{"type":"read","after":0}', "300 millis"),
        pollSchedule
      ),
    /** All values that a node knows. */
    known,
    /** Waits until a node reports exactly these members. */
    joined: (name: string, ...nodes: ReadonlyArray<string>) =>
      Effect.retry(
        Effect.filterOrFail(
          status(name),
          (found) => found.nodes.join() === nodes.toSorted().join(),
          (found) => new NotYet({ message: `${name} knows the nodes ${found.nodes.join()}` })
        ),
        pollSchedule
      ),
    /** Waits until a node has at least `count` values. */
    has: (name: string, count: number) =>
      Effect.retry(
        Effect.filterOrFail(
          status(name),
          ({ values }) => values >= count,
          ({ values }) => new NotYet({ message: `${name} has ${values} of ${count} values` })
        ),
        pollSchedule
      )
  }
})

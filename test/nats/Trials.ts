/**
 * Recovery trials: failures that a cluster on NATS must survive, and how long recovery takes.
 *
 * The tests run the short versions and check only the outcome: each trial fails if anything is missing.
 * `npm run bench -- trials` runs the long ones and prints their times.
 */
import { strict as assert } from "node:assert"
import * as Clock from "effect/Clock"
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as FileSystem from "effect/FileSystem"
import * as Schema from "effect/Schema"
import * as Records from "../../src/service/journal/Records.ts"
import { print } from "../../src/node/protocol/JsonText.ts"
import type { Value } from "../../src/node/protocol/Value.ts"
import { join } from "../../src/promises.ts"
import type { NatsError } from "../../src/service/nats/Connection.ts"
import { emptyFolder } from "../process/Executable.ts"
import { median, quantile } from "../tools/Results.ts"
import {
  client,
  configurationFile,
  echo,
  node,
  partitionableServers,
  pollSchedule,
  server,
  servers
} from "./Servers.ts"
import { certificates, tlsBlock } from "./Tls.ts"

const numbers = (count: number) => Array.from({ length: count }, (_, index) => index)

/** Measures an effect's duration in ms. */
const timed = <A, E, R>(effect: Effect.Effect<A, E, R>) =>
  Effect.gen(function* () {
    const begin = yield* Clock.monotonicTimeNanos
    yield* effect
    return Number((yield* Clock.monotonicTimeNanos) - begin) / 1e6
  })

/** Many requests at a time, so that the cluster is busy. */
const highConcurrency = { concurrency: 200, discard: true } as const
const together = { concurrency: "unbounded", discard: true } as const

const names = ["a", "b", "c"] as const

/** Three nodes that know each other, each started with `args`, and a client. */
const threeNodes = Effect.fnUntraced(function* (url: string, ...args: ReadonlyArray<string>) {
  const caller = yield* client(url)
  const nodes = yield* Effect.all([node(url, "a", ...args), node(url, "b", ...args), node(url, "c", ...args)])
  yield* Effect.forEach(nodes, (one) => one.while(caller.joined(one.name, ...names)), together)
  return { caller, nodes }
})

/** Some values are missing at a node. */
class Missing extends Data.TaggedError("Missing")<{ readonly message: string }> {}

/**
 * Waits until a node has all of these values. After a restart, those that are only on another node's disk arrive by
 * repair.
 */
const awaitValues = Effect.fnUntraced(function* (
  { known }: Effect.Success<ReturnType<typeof client>>,
  name: string,
  wanted: Iterable<Value>
) {
  const found = new Set((yield* known(name)).map(print))
  const missing = [...wanted].filter((value) => !found.has(print(value)))
  if (missing.length === 0) return
  return yield* new Missing({ message: `${name} lacks ${missing.length} values: ${missing.slice(0, 10).join(", ")}` })
}, Effect.retry(pollSchedule))

/** A node joins an idle cluster that has `values` values. Returns the ms from its start until it has them all. */
export const joining = Effect.fnUntraced(function* (values: number) {
  const { url } = yield* server()
  const { caller } = yield* threeNodes(url)
  yield* Effect.forEach(numbers(values), (value) => caller.add(`value ${value}`, "a"), highConcurrency)
  yield* Effect.forEach(names, (name) => caller.has(name, values), together)
  // Let the comparisons of the idle nodes back off first.
  yield* Effect.sleep("10 seconds")
  return yield* timed(Effect.andThen(node(url, "late"), caller.has("late", values)))
})

/**
 * In each outage, three servers with TLS are killed and restart together after `downtimeMs`, while clients add values
 * at every node. Returns the longest time from the restart until every node had all acknowledged values, in ms.
 */
export const serversAway = Effect.fnUntraced(function* (downtimeMs: number, outages: number) {
  const path = yield* certificates
  const nats = yield* servers(3, "-c", yield* configurationFile(tlsBlock(path)))
  const options = { servers: nats.map(({ url }) => url), tls: { ca: path("ca.pem") }, cluster: "shop" }
  // Without a server no client can reach a node in another process, so the nodes run inside the applications.
  const members = yield* Effect.forEach(names, (name) =>
    Effect.acquireRelease(
      Effect.promise(() => join({ ...options, node: name, inMemory: true })),
      // The restarted servers are closed before them, so their last acknowledgements may be lost.
      (member) => Effect.ignore(Effect.tryPromise(() => member.close()))
    )
  )
  const added: Array<string> = []
  const adding = Effect.forEach(
    members,
    (member, index) =>
      Effect.forever(
        Effect.promise(async () => {
          const value = `${names[index]} ${added.length}`
          await member.add(value)
          added.push(value)
        }).pipe(Effect.delay("5 millis"))
      ),
    together
  )
  const hasConverged = Effect.promise(async () => {
    const all = await Promise.all(members.map(async ({ known }) => new Set(await known())))
    return all.every((known) => added.every((value) => known.has(value)))
  })
  const outage = Effect.gen(function* () {
    const clients = yield* Effect.forkScoped(adding)
    yield* Effect.sleep("1 second")
    yield* Effect.forEach(nats, ({ kill }) => kill, together)
    yield* Effect.sleep(downtimeMs)
    yield* Effect.forEach(nats, ({ start }) => start, together)
    yield* Fiber.interrupt(clients)
    return yield* timed(Effect.repeat(Effect.delay(hasConverged, "20 millis"), { until: (converged) => converged }))
  })
  return Math.max(...(yield* Effect.replicateEffect(outage, outages)))
})

/**
 * A node is frozen for `pauseMs` while others add values. Returns the ms from its resumption until it has everything.
 */
export const stopped = Effect.fnUntraced(function* (pauseMs: number) {
  const { url } = yield* server()
  const { caller, nodes } = yield* threeNodes(url)
  yield* nodes[1].signal("SIGSTOP")
  const values = numbers(1000)
  yield* Effect.all(
    [Effect.sleep(pauseMs), Effect.forEach(values, (value) => caller.add(value, "a"), highConcurrency)],
    together
  )
  yield* nodes[1].signal("SIGCONT")
  const time = yield* timed(caller.has("b", values.length))
  yield* Effect.forEach(names, (name) => caller.joined(name, ...names), together)
  return time
})

const Acknowledged = Schema.fromJsonString(Schema.Struct({ type: Schema.Literal("broadcast_ok"), msg_id: Schema.Int }))
const decodeAcknowledged = Schema.decodeUnknownEffect(Acknowledged)

/**
 * In each round, all nodes are killed at once while clients add values, and restart from disk. Returns how many values
 * were acknowledged.
 */
export const killed = Effect.fnUntraced(function* (rounds: number) {
  const { url } = yield* server()
  const caller = yield* client(url)
  const data = yield* emptyFolder
  const added = new Set<string>()
  const ids = new Set<string>()
  for (let round = 0; round < rounds; round++) {
    yield* Effect.scoped(
      Effect.gen(function* () {
        const { nodes } = yield* threeNodes(url, "--data", data)
        // A lost value never comes back, so it is enough to check now and then, and at the end.
        if (round % 20 === 19) yield* Effect.forEach(names, (name) => awaitValues(caller, name, added), together)
        let next = 0
        const add = Effect.gen(function* () {
          const name = names[next % names.length] ?? "a"
          const value = `${round} ${next++}`
          const body = print({ type: "broadcast", message: value })
          const reply = yield* caller.connection.request(`gossip.shop.${name}.test`, body, "10 seconds")
          const { msg_id } = yield* decodeAcknowledged(new TextDecoder().decode(reply))
          added.add(value)
          const id = `${name} ${msg_id}`
          assert.ok(!ids.has(id), `the message id ${id} was used twice`)
          ids.add(id)
        })
        yield* Effect.forkScoped(Effect.forEach(numbers(50), () => Effect.ignore(Effect.forever(add)), together))
        // Vary the moment of the kill.
        const enough = added.size + 1 + 37 * (round % 20)
        yield* Effect.repeat(Effect.sleep("1 milli"), { until: () => added.size >= enough })
        yield* Effect.forEach(nodes, ({ kill }) => kill, together)
      })
    )
  }
  const { caller: last } = yield* threeNodes(url, "--data", data)
  yield* Effect.forEach(names, (name) => awaitValues(last, name, added), together)
  return added.size
})

/**
 * Two servers are partitioned for `durationMs`, while both sides add values. Returns the ms from healing until every
 * node has everything.
 */
export const partitioned = Effect.fnUntraced(function* (durationMs: number) {
  const { cut, heal, urls } = yield* partitionableServers
  const caller = yield* client(urls[0])
  const beyond = yield* client(urls[1])
  yield* Effect.all([node(urls[0], "a"), node(urls[0], "b"), node(urls[1], "c")])
  yield* Effect.forEach(names, (name) => caller.joined(name, ...names), together)
  yield* cut
  const add = (value: number) => Effect.all([caller.add(`here ${value}`, "a"), beyond.add(`there ${value}`, "c")])
  yield* Effect.all([Effect.sleep(durationMs), Effect.forEach(numbers(100), add, highConcurrency)], together)
  yield* heal
  return yield* timed(
    Effect.forEach(names, (name) => Effect.andThen(caller.joined(name, ...names), caller.has(name, 200)), together)
  )
})

/**
 * Of three servers two are killed. Returns the time until every node answers again, and until all have what was added meanwhile.
 */
export const serversKilled = Effect.gen(function* () {
  const [first, ...others] = yield* servers(3)
  assert.ok(first)
  const urls = [first, ...others].map(({ url }) => url)
  const { caller } = yield* threeNodes(urls.join())
  yield* caller.add("before")
  const begin = yield* Clock.currentTimeMillis
  yield* Effect.forEach(others, ({ kill }) => kill, together)
  const answering = yield* timed(Effect.forEach(names, caller.answered, together))
  yield* Effect.forEach(names, (name) => caller.add(`at ${name}`, name), together)
  yield* Effect.forEach(names, (name) => caller.has(name, 4), together)
  return { answeringMs: answering, convergedMs: (yield* Clock.currentTimeMillis) - begin }
})

/** One node is killed and restarted `times` times. Returns the longest time that it took to catch up, in ms. */
export const restarted = Effect.fnUntraced(function* (times: number) {
  const { url } = yield* server()
  const { caller, nodes } = yield* threeNodes(url)
  let current = nodes[2]
  let longest = 0
  for (let count = 1; count <= times; count++) {
    yield* current.kill
    yield* caller.add(`while it is away ${count}`, "a")
    const time = yield* timed(
      Effect.gen(function* () {
        current = yield* node(url, "c")
        yield* current.while(caller.has("c", count))
      })
    )
    longest = Math.max(longest, time)
  }
  yield* Effect.forEach(names, (name) => caller.joined(name, ...names), together)
  return longest
})

/** A node starts with a journal of `values` values. Returns the ms until it has them all. */
export const recovering = Effect.fnUntraced(function* (values: number) {
  const fs = yield* FileSystem.FileSystem
  const data = yield* emptyFolder
  yield* fs.makeDirectory(`${data}/a`)
  yield* fs.writeFile(`${data}/a/journal`, Records.header)
  const part = 1000
  for (let from = 0; from < values; from += part) {
    const batch = numbers(part).map((index) => ({
      set: "gossip",
      kind: "add",
      at: 0,
      values: [`value ${from + index}`]
    }))
    yield* fs.writeFile(`${data}/a/journal`, Records.encode(batch), { flag: "a" })
  }
  const { url } = yield* server()
  const caller = yield* client(url)
  return yield* timed(Effect.andThen(node(url, "a", "--data", data), caller.has("a", values)))
})

/**
 * Sends `requests` requests, 64 at a time. Returns the replies per second, and the 99th percentile of their latency in
 * ms.
 */
const load = Effect.fnUntraced(function* (
  requests: number,
  request: (index: number) => Effect.Effect<unknown, NatsError>
) {
  const times: Array<number> = []
  const all = Effect.forEach(
    numbers(requests),
    (index) => Effect.map(timed(Effect.orDie(request(index))), (time) => times.push(time)),
    { concurrency: 64, discard: true }
  )
  const totalMs = yield* timed(all)
  return {
    rate: (1000 * requests) / totalMs,
    p99Ms: quantile(times, 0.99)
  }
})

/**
 * Compares broadcasts to one node of three with requests to a bare echo process, interleaved. Returns the median ratios
 * of their throughput and of their 99th percentile latency.
 */
export const compared = Effect.fnUntraced(function* (requests: number, rounds: number) {
  const { url } = yield* server()
  const { caller } = yield* threeNodes(url)
  const subject = "echo"
  yield* echo(url, subject)
  const body = (index: number) => print({ type: "broadcast", message: `value ${index}` })
  const ask = (to: string, from: number) =>
    load(requests, (index) => caller.connection.request(to, body(from + index), "20 seconds"))
  const found = yield* Effect.forEach(numbers(rounds), (round) =>
    Effect.gen(function* () {
      const bare = yield* ask(subject, requests * round)
      const { p99Ms, rate } = yield* ask("gossip.shop.a.test", requests * round)
      return { rateRatio: rate / bare.rate, p99Ratio: p99Ms / bare.p99Ms }
    })
  )
  yield* Effect.forEach(names, (name) => caller.has(name, requests * rounds), together)
  return {
    rateRatio: median(found.map(({ rateRatio }) => rateRatio)),
    p99Ratio: median(found.map(({ p99Ratio }) => p99Ratio))
  }
})

/**
 * What a cluster on NATS must get over, and how long that takes.
 *
 * The tests run the short forms, and look only at the outcome: each trial fails if anything is missing. The command
 * `npm run trials` runs the long ones, and prints their times.
 */
import { strict as assert } from "node:assert"
import * as Clock from "effect/Clock"
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as FileSystem from "effect/FileSystem"
import * as Schema from "effect/Schema"
import * as Records from "../../src/journal/Records.ts"
import { print } from "../../src/protocol/JsonText.ts"
import type { Value } from "../../src/protocol/Value.ts"
import { join } from "../../src/promises.ts"
import type { NatsError } from "../../src/transport/nats/Connection.ts"
import { emptyFolder } from "../process/Executable.ts"
import { client, echo, node, parted, patiently, server, servers } from "./Servers.ts"

const numbers = (count: number) => Array.from({ length: count }, (_, index) => index)

/** How many ms something takes. */
const timed = <A, E, R>(effect: Effect.Effect<A, E, R>) =>
  Effect.gen(function* () {
    const begin = yield* Clock.monotonicTimeNanos
    yield* effect
    return Number((yield* Clock.monotonicTimeNanos) - begin) / 1e6
  })

/** Many requests at a time, so that the cluster is busy. */
const busily = { concurrency: 200, discard: true } as const
const together = { concurrency: "unbounded", discard: true } as const

const names = ["a", "b", "c"] as const

/** Three nodes that know each other, and a client. Each has further arguments. */
const trio = Effect.fnUntraced(function* (url: string, ...args: ReadonlyArray<string>) {
  const asking = yield* client(url)
  const nodes = yield* Effect.all([node(url, "a", ...args), node(url, "b", ...args), node(url, "c", ...args)])
  yield* Effect.forEach(nodes, (one) => one.while(asking.joined(one.name, ...names)), together)
  return { asking, nodes }
})

/** Some values are missing at a node. */
class Missing extends Data.TaggedError("Missing")<{ readonly message: string }> {}

/** Waits until a node knows all of these values. What only another node has on disk comes soon after the start. */
const knowing = Effect.fnUntraced(function* (
  { known }: Effect.Success<ReturnType<typeof client>>,
  name: string,
  wanted: Iterable<Value>
) {
  const found = new Set((yield* known(name)).map(print))
  const missing = [...wanted].filter((value) => !found.has(print(value)))
  if (missing.length === 0) return
  return yield* new Missing({ message: `${name} lacks ${missing.length} values: ${missing.slice(0, 10).join(", ")}` })
}, Effect.retry(patiently))

/** A node joins a quiet cluster that has so many values. Returns the time from its start until it has them all. */
export const joining = Effect.fnUntraced(function* (values: number) {
  const { url } = yield* server()
  const { asking } = yield* trio(url)
  yield* Effect.forEach(numbers(values), (value) => asking.add(`value ${value}`, "a"), busily)
  yield* Effect.forEach(names, (name) => asking.has(name, values), together)
  // Nodes compare themselves less and less often while nothing is new.
  yield* Effect.sleep("10 seconds")
  return yield* timed(Effect.andThen(node(url, "late"), asking.has("late", values)))
})

/**
 * The server is killed and comes back after so many ms, while clients add values at every node. Returns the time from then on until
 * every node has everything that was acknowledged.
 */
export const serverAway = Effect.fnUntraced(function* (away: number) {
  const nats = yield* server()
  // While the server is away, nobody reaches a node in another process. So these are in the applications that add.
  const members = yield* Effect.forEach(names, (name) =>
    Effect.acquireRelease(
      Effect.promise(() => join({ servers: nats.url, cluster: "shop", node: name })),
      // The server that was started again ends before them, and may take their last acknowledgements along.
      (member) => Effect.ignore(Effect.tryPromise(() => member.close()))
    )
  )
  const added: Array<string> = []
  const adding = Effect.forEach(
    members,
    (member, place) =>
      Effect.forever(
        Effect.promise(async () => {
          const value = `${names[place]} ${added.length}`
          await member.add(value)
          added.push(value)
        }).pipe(Effect.delay("5 millis"))
      ),
    together
  )
  const clients = yield* Effect.forkScoped(adding)
  yield* Effect.sleep("1 second")
  yield* nats.kill
  yield* Effect.sleep(away)
  yield* nats.start
  const returned = yield* Clock.currentTimeMillis
  yield* Fiber.interrupt(clients)
  const isWhole = Effect.promise(async () => {
    const all = await Promise.all(members.map(async ({ known }) => new Set(await known())))
    return all.every((known) => added.every((value) => known.has(value)))
  })
  yield* Effect.repeat(Effect.delay(isWhole, "20 millis"), { until: (whole) => whole })
  return (yield* Clock.currentTimeMillis) - returned
})

/** A node is stopped for so many ms while others add. Returns the time from then on until it has everything. */
export const stopped = Effect.fnUntraced(function* (pause: number) {
  const { url } = yield* server()
  const { asking, nodes } = yield* trio(url)
  yield* nodes[1].signal("SIGSTOP")
  const values = numbers(1000)
  yield* Effect.all([Effect.sleep(pause), Effect.forEach(values, (value) => asking.add(value, "a"), busily)], together)
  yield* nodes[1].signal("SIGCONT")
  const time = yield* timed(asking.has("b", values.length))
  yield* Effect.forEach(names, (name) => asking.joined(name, ...names), together)
  return time
})

const Acknowledged = Schema.fromJsonString(Schema.Struct({ type: Schema.Literal("broadcast_ok"), msg_id: Schema.Int }))
const decodeAcknowledged = Schema.decodeUnknownEffect(Acknowledged)

/**
 * All nodes are killed at once while clients add values, and start again with what they have on disk, so many times. Returns how many
 * values were acknowledged.
 */
export const killed = Effect.fnUntraced(function* (rounds: number) {
  const { url } = yield* server()
  const asking = yield* client(url)
  const data = yield* emptyFolder
  const added = new Set<string>()
  const ids = new Set<string>()
  for (let round = 0; round < rounds; round++) {
    yield* Effect.scoped(
      Effect.gen(function* () {
        const { nodes } = yield* trio(url, "--data", data)
        // What is lost stays lost. So it is enough to look now and then, and at the end.
        if (round % 20 === 19) yield* Effect.forEach(names, (name) => knowing(asking, name, added), together)
        let next = 0
        const add = Effect.gen(function* () {
          const name = names[next % names.length] ?? "a"
          const value = `${round} ${next++}`
          const body = print({ type: "broadcast", message: value })
          const reply = yield* asking.connection.request(`gossip.shop.${name}.test`, body, "10 seconds")
          const { msg_id } = yield* decodeAcknowledged(new TextDecoder().decode(reply))
          added.add(value)
          const id = `${name} ${msg_id}`
          assert.ok(!ids.has(id), `the message id ${id} was used twice`)
          ids.add(id)
        })
        yield* Effect.forkScoped(Effect.forEach(numbers(50), () => Effect.ignore(Effect.forever(add)), together))
        // At any moment of their work.
        const enough = added.size + 1 + 37 * (round % 20)
        yield* Effect.repeat(Effect.sleep("1 milli"), { until: () => added.size >= enough })
        yield* Effect.forEach(nodes, ({ kill }) => kill, together)
      })
    )
  }
  const { asking: last } = yield* trio(url, "--data", data)
  yield* Effect.forEach(names, (name) => knowing(last, name, added), together)
  return added.size
})

/** Two servers are cut off from each other for so many ms, while both sides add. Returns the time until every node has everything. */
export const partitioned = Effect.fnUntraced(function* (time: number) {
  const { cut, heal, urls } = yield* parted
  const asking = yield* client(urls[0])
  const beyond = yield* client(urls[1])
  yield* Effect.all([node(urls[0], "a"), node(urls[0], "b"), node(urls[1], "c")])
  yield* Effect.forEach(names, (name) => asking.joined(name, ...names), together)
  yield* cut
  const add = (value: number) => Effect.all([asking.add(`here ${value}`, "a"), beyond.add(`there ${value}`, "c")])
  yield* Effect.all([Effect.sleep(time), Effect.forEach(numbers(100), add, busily)], together)
  yield* heal
  return yield* timed(
    Effect.forEach(names, (name) => Effect.andThen(asking.joined(name, ...names), asking.has(name, 200)), together)
  )
})

/**
 * Of three servers two are killed. Returns the time until every node answers again, and until all have what was added meanwhile.
 */
export const serversKilled = Effect.gen(function* () {
  const [first, ...others] = yield* servers(3)
  assert.ok(first)
  const urls = [first, ...others].map(({ url }) => url)
  const { asking } = yield* trio(urls.join())
  yield* asking.add("before")
  const begin = yield* Clock.currentTimeMillis
  yield* Effect.forEach(others, ({ kill }) => kill, together)
  const answering = yield* timed(Effect.forEach(names, asking.answered, together))
  yield* Effect.forEach(names, (name) => asking.add(`at ${name}`, name), together)
  yield* Effect.forEach(names, (name) => asking.has(name, 4), together)
  return { answering, whole: (yield* Clock.currentTimeMillis) - begin }
})

/** One node is killed and starts again so many times. Returns the longest time that it took until it had everything. */
export const restarted = Effect.fnUntraced(function* (times: number) {
  const { url } = yield* server()
  const { asking, nodes } = yield* trio(url)
  let present = nodes[2]
  let longest = 0
  for (let count = 1; count <= times; count++) {
    yield* present.kill
    yield* asking.add(`while it is away ${count}`, "a")
    const time = yield* timed(
      Effect.gen(function* () {
        present = yield* node(url, "c")
        yield* asking.has("c", count)
      })
    )
    longest = Math.max(longest, time)
  }
  yield* Effect.forEach(names, (name) => asking.joined(name, ...names), together)
  return longest
})

/** A node starts with a journal of so many values. Returns the time until it answers. */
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
  const asking = yield* client(url)
  return yield* timed(Effect.andThen(node(url, "a", "--data", data), asking.has("a", values)))
})

/** Makes so many requests, 64 at a time. Returns how many were answered a second, and the 99th percentile of their times in ms. */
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
  const whole = yield* timed(all)
  return { rate: (1000 * requests) / whole, slow: times.toSorted((a, b) => a - b)[Math.floor(0.99 * requests)] ?? NaN }
})

const median = (values: ReadonlyArray<number>): number =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? NaN

/**
 * Broadcasts to a node of three, beside requests to a process that only sends them back, in turns. Returns the medians of how many
 * broadcasts are acknowledged for each echo, and how many times as long the slowest in a hundred takes.
 */
export const compared = Effect.fnUntraced(function* (requests: number, rounds: number) {
  const { url } = yield* server()
  const { asking } = yield* trio(url)
  const subject = "echo"
  yield* echo(url, subject)
  const body = (index: number) => print({ type: "broadcast", message: `value ${index}` })
  const ask = (to: string, from: number) =>
    load(requests, (index) => asking.connection.request(to, body(from + index), "20 seconds"))
  const found = yield* Effect.forEach(numbers(rounds), (round) =>
    Effect.gen(function* () {
      const bare = yield* ask(subject, requests * round)
      const { rate, slow } = yield* ask("gossip.shop.a.test", requests * round)
      return { share: rate / bare.rate, delay: slow / bare.slow }
    })
  )
  yield* Effect.forEach(names, (name) => asking.has(name, requests * rounds), together)
  return { share: median(found.map(({ share }) => share)), delay: median(found.map(({ delay }) => delay)) }
})

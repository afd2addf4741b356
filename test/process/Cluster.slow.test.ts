/**
 * Several real processes, and a router that delivers every line to its destination.
 *
 * The router records its deliveries, so a test can compare a node's reply with what that node has received.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import type * as Schema from "effect/Schema"
import { decode, live, request, start } from "./Executable.ts"

type Node = Effect.Success<ReturnType<typeof start>>
type Message = Effect.Success<ReturnType<typeof decode>>

const valuesOf = ({ body }: Message): ReadonlyArray<Schema.Json> => {
  const { messages } = body
  return Array.isArray(messages) ? messages : []
}

/** A cluster of processes n1 … nN after their `init`. */
const cluster = Effect.fnUntraced(function* (size: number, args: ReadonlyArray<string>) {
  const names = Array.from({ length: size }, (_, index) => `n${index + 1}`)
  const nodes = new Map<string, Node>()
  for (const name of names) nodes.set(name, yield* start({ args }))
  /** The values delivered to each node, in order. */
  const delivered = new Map<string, ReadonlyArray<Schema.Json>>()
  const replies = new Map<string, Deferred.Deferred<Message>>()
  let asked = 0

  const deliver = (line: string, message: Message) => {
    const { dest } = message
    const node = nodes.get(dest)
    assert.isDefined(node, `${dest} is not a node`)
    const values = valuesOf(message)
    if (values.length > 0) delivered.set(dest, [...(delivered.get(dest) ?? []), ...values])
    return node.send(line)
  }
  const route = Effect.fnUntraced(function* (line: string) {
    const message = yield* decode(line)
    const waiting = replies.get(`${message.dest} of ${message.src}`)
    yield* waiting === undefined ? deliver(line, message) : Deferred.succeed(waiting, message)
  })
  /** Sends a request from a fresh client, and waits for the reply. */
  const ask = Effect.fnUntraced(function* (dest: string, body: Schema.JsonObject) {
    const client = `c${asked++}`
    const reply = yield* Deferred.make<Message>()
    replies.set(`${client} of ${dest}`, reply)
    const line = request(client, dest, { ...body, msg_id: 1 })
    yield* deliver(line, yield* decode(line))
    return yield* Deferred.await(reply)
  })
  /** Reads a node. Returns its values, and those that were delivered to it before. */
  const read = Effect.fnUntraced(function* (dest: string) {
    const expected = new Set(delivered.get(dest))
    return { expected, known: valuesOf(yield* ask(dest, { type: "read" })) }
  })

  for (const node of nodes.values()) yield* Effect.forkScoped(Effect.forever(Effect.flatMap(node.next, route)))
  yield* Effect.forEach(names, (name) => ask(name, { type: "init", node_id: name, node_ids: names }), {
    concurrency: "unbounded"
  })
  return { names, ask, read, delivered, nodes }
})

/** Repeats a read until the node has `count` values. The test's timeout bounds it. */
const readUntil = <E, R>(read: Effect.Effect<{ readonly known: ReadonlyArray<Schema.Json> }, E, R>, count: number) =>
  Effect.repeat(Effect.delay(read, "25 millis"), { until: ({ known }) => known.length >= count })

const broadcasts = [42, "x", { a: [1, null] }] as const

/** Asserts that every node converges on the broadcast values, without duplicates, and exits when its input ends. */
const assertConvergesAndExits = Effect.fnUntraced(function* ({
  names,
  nodes,
  read
}: Effect.Success<ReturnType<typeof cluster>>) {
  for (const name of names) {
    const { known } = yield* readUntil(read(name), broadcasts.length)
    assert.sameDeepMembers([...known], [...broadcasts])
  }
  for (const node of nodes.values()) {
    yield* node.end
    assert.strictEqual(yield* node.exitCode, 0)
  }
})

describe.concurrent("a cluster of processes", () => {
  it.live.each([
    { size: 3, options: "the default settings" },
    { size: 4, options: "--fanout 3" },
    { size: 3, options: "--profile fast" },
    { size: 3, options: "--profile frugal" },
    { size: 5, options: "--fanout 1 --meeting-ms 0 --repair-interval-ms 100" }
  ])(
    "every value reaches all $size nodes with $options exactly once, whichever node got it first",
    ({ options, size }) =>
      live(
        Effect.gen(function* () {
          const started = yield* cluster(size, options.startsWith("--") ? options.split(" ") : [])
          const { ask, names } = started
          for (const [index, message] of broadcasts.entries()) {
            const { body } = yield* ask(names[index % size] ?? "", { type: "broadcast", message })
            assert.strictEqual(body["type"], "broadcast_ok")
          }
          yield* assertConvergesAndExits(started)
        })
      )
  )

  it.live("in a cluster of 5 processes, a value reaches two peers at once, and then all nodes", () =>
    live(
      Effect.gen(function* () {
        const started = yield* cluster(5, [])
        const { ask, names, read, delivered } = started
        const [first, ...others] = broadcasts
        yield* ask("n1", { type: "broadcast", message: first })
        // The value was forwarded before it was acknowledged.
        const direct = [...delivered.keys()]
        assert.isAtLeast(direct.length, 2)
        assert.notInclude(direct, "n1")
        for (const name of direct) {
          const { known } = yield* read(name)
          assert.deepStrictEqual(known, [first])
        }
        for (const name of names.slice(1)) {
          const { expected, known } = yield* read(name)
          assert.deepStrictEqual(known, [...expected])
        }
        for (const message of others) yield* ask("n1", { type: "broadcast", message })
        yield* assertConvergesAndExits(started)
      })
    )
  )
})

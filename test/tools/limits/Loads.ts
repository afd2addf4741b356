/**
 * Clients that take a node to its limits. Each stays within them, and comes back when the node disconnects it.
 */
import { connect, type Socket } from "node:net"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import { maxWaiting } from "../../../src/node/replication/LongPolls.ts"
import { connectNats, subjectOf } from "../service/Nodes.ts"
import { indices, loopback } from "../service/Processes.ts"

/** The node under load. */
export interface Target {
  readonly port: number
  readonly natsUrl: string
  readonly name: string
}

/** Values of nearly a megabyte: plain text, text that takes two bytes a character, and what takes twenty when it is parsed. */
export const values = {
  text: JSON.stringify("x".repeat(1_000_000)),
  wide: JSON.stringify(`€${"x".repeat(999_000)}`),
  dense: `[${"{},".repeat(330_000)}{}]`
}

/** The large keys that a filled map has, and their values. */
export const largeKeys = indices(20).map((index) => ({
  key: `large/${index}`,
  value: Buffer.from(index === 0 ? values.dense : index < 3 ? values.wide : values.text)
}))

/** The body that sets the thousand small keys of a batch. */
export const batchOf = (batch: number): string =>
  JSON.stringify({
    entries: indices(1000).map((index) => ({ key: `small/${batch}/${index}`, value: { why: "abuse" } }))
  })

const head = (line: string, bodyBytes = 0): string =>
  `${line} HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${bodyBytes}\r\n\r\n`

/** Keeps so many connections open. `begin` gets each, with its number. */
const clients = (count: number, { port }: Target, begin: (socket: Socket, index: number) => void) =>
  Effect.forEach(indices(count), (index) =>
    Effect.callback<void>((resume) => {
      const socket = connect(port, loopback).on("error", () => undefined)
      socket.on("close", () => resume(Effect.void))
      begin(socket, index)
      return Effect.sync(() => socket.destroy())
    }).pipe(Effect.delay(100 + 2 * index), Effect.forever, Effect.forkScoped)
  )

/** Reads a chunk a second, which is enough not to count as stalled. */
const trickle = (socket: Socket): void =>
  void socket.on("data", () => {
    socket.pause()
    setTimeout(() => socket.resume(), 1000).unref()
  })

/** Sends a request again whenever it is answered. */
const repeat = (socket: Socket, line: string, body: Buffer | string): void => {
  const send = () => socket.write(head(line, Buffer.byteLength(body)), () => socket.write(body))
  socket.on("data", (chunk) => chunk.includes("HTTP/1.1 ") && send())
  send()
}

const largeKey = (index: number) => largeKeys[index % largeKeys.length] ?? { key: "", value: "" }

/** Overwrites the large keys, so that all others have something to be told, or to keep alive. */
export const uploads = (count: number, target: Target) =>
  clients(count, target, (socket, index) =>
    repeat(socket, `PUT /v1/keys/${largeKey(index).key}`, largeKey(index).value)
  )

/** Each sends all of a large body but its last byte. */
export const stalledUploads = (count: number, target: Target) =>
  clients(count, target, (socket) => {
    const { value } = largeKey(3)
    socket.resume().write(head("PUT /v1/keys/never", value.length + 1))
    socket.write(value)
  })

export const batches = (count: number, target: Target) => {
  const bodies = indices(8).map((batch) => Buffer.from(batchOf(batch)))
  return clients(count, target, (socket, index) => repeat(socket, "POST /v1/keys", bodies[index % bodies.length] ?? ""))
}

/** A quarter each: read at once, read slowly, read nothing, and watch one key that seldom changes. */
export const watchers = (count: number, target: Target) =>
  clients(count, target, (socket, index) => {
    socket.write(head(`GET /v1/watch?prefix=${index % 4 === 3 ? `small/${index % 8}/${100 + index}` : ""}`))
    if (index % 4 === 1) trickle(socket)
    else if (index % 4 !== 2) socket.resume()
  })

/** All announce one key, with a value of which there is room for one. */
export const announcements = (count: number, target: Target) => {
  const value = `[${"{},".repeat(21_000)}{}]`
  return clients(count, target, (socket) =>
    socket.resume().write(head("PUT /v1/announcements/web", value.length) + value)
  )
}

/** Each pipelines requests for large values and pages, and reads slowly. */
export const readers = (count: number, target: Target) =>
  clients(count, target, (socket, index) => {
    const paths = [
      `keys/${largeKey(index).key}`,
      `entries/${largeKey(index).key}`,
      "keys",
      "keys?prefix=small/",
      "values"
    ]
    socket.write(head(`GET /v1/${paths[index % paths.length]}`).repeat(100))
    trickle(socket)
  })

/** Each sends thousands of short requests at once, and reads nothing. */
export const pipelines = (count: number, target: Target) => {
  const requests = Buffer.from("GET /v1/keys/a HTTP/1.1\r\nHost: localhost\r\n\r\n".repeat(5000))
  return clients(count, target, (socket) => socket.write(requests))
}

/** Every few seconds: all the long polls that may wait, and a burst of reads. Nobody listens for the answers, which spares this process. */
export const natsClients = Effect.fnUntraced(function* ({ name, natsUrl }: Target) {
  const { connection, requester } = yield* connectNats(natsUrl)
  const list = requester(Schema.Struct({ cursor: Schema.String }))
  const send = (body: object) => connection.publish(subjectOf(name), JSON.stringify(body), { reply: "_INBOX.nobody" })
  const round = Effect.gen(function* () {
    const { cursor } = yield* list(subjectOf(name), '{"type":"map_list","prefix":"none"}')
    for (const index of indices(maxWaiting)) {
      send({ type: "map_watch", cursor, prefix: "large/", wait_ms: 3000 })
      if (index % 4 === 0) send({ type: "map_get", key: largeKey(index + 3).key })
      if (index % 4 === 1) send({ type: "map_list", prefix: "small/" })
      if (index % 4 === 2) send({ type: "read", after: index % 20 })
    }
  })
  yield* Effect.forkScoped(Effect.forever(Effect.andThen(Effect.ignore(round), Effect.sleep("3 seconds"))))
})

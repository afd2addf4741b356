/**
 * This project as a black box: a built `dist`, its nodes as processes, and plain NATS requests to them.
 */
import { resolve } from "node:path"
import { connect } from "@nats-io/transport-node"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Schema from "effect/Schema"
import { cluster } from "../../nats/Servers.ts"
import { emptyFolder } from "../../process/Executable.ts"
import { attempt, concurrently, indices, poll, RunFailed, start } from "./Processes.ts"

const executable = "maelstrom-gossip.cjs"

/**
 * Copies a build into a package of its own, and returns the copy. There its library finds `effect` and the NATS client, wherever the
 * original is, and a new build does not change it in the middle of a benchmark.
 */
export const install = Effect.fnUntraced(function* (dist: string) {
  const fs = yield* FileSystem.FileSystem
  if (!(yield* fs.exists(`${dist}/${executable}`))) {
    return yield* new RunFailed({ message: `there is no ${dist}/${executable}: run "npm run build", or give --dist` })
  }
  const folder = yield* emptyFolder
  yield* fs.copy(dist, `${folder}/dist`, { preserveTimestamps: true })
  yield* fs.writeFileString(`${folder}/package.json`, '{"type":"module"}')
  yield* fs.symlink(resolve("node_modules"), `${folder}/node_modules`)
  return `${folder}/dist`
})

export const nodeName = (index: number): string => `n${index}`

export const nodeNames = (count: number) => indices(count).map(nodeName)

interface ServeOptions {
  readonly dist: string
  readonly url: string
  readonly name: string
  readonly data: string
  readonly flags?: ReadonlyArray<string>
  /** Gets the wall time of each pause for garbage collection. */
  readonly onGcPause?: (pauseMs: number) => void
}

/** Starts `serve` and returns its pid. The node may not have joined yet. */
export const serve = ({ data, dist, flags = [], name, onGcPause, url }: ServeOptions) => {
  const args = [`${dist}/${executable}`, "serve", "--nats", url, "--cluster", cluster, "--node", name, "--data", data]
  if (onGcPause === undefined) return start(process.execPath, [...args, ...flags])
  const onLine = (line: string) => onGcPause(Number(/ ([\d.]+) \/ [\d.]+ ms/.exec(line)?.[1] ?? 0))
  return start(process.execPath, ["--trace-gc", ...args, ...flags], { onLine })
}

const requestTimeoutMs = 30_000

/** Connects to NATS. The result is the lean client that all systems on NATS are measured with. */
export const connectNats = Effect.fnUntraced(function* (url: string) {
  const connection = yield* Effect.acquireRelease(
    // A stack trace for each request would take processor time from the servers.
    attempt(url, () => connect({ servers: url, noAsyncTraces: true })),
    (opened) => Effect.promise(() => opened.close())
  )
  /** Makes a request whose reply is JSON of this schema. */
  const requester = <A>(reply: Schema.Decoder<A>) => {
    const decode = Schema.decodeUnknownSync(reply)
    return (subject: string, payload: string) =>
      attempt(subject, async () => {
        const message = await connection.request(subject, payload, { timeout: requestTimeoutMs })
        try {
          return decode(message.json())
        } catch {
          throw new Error(`the reply is ${message.string().slice(0, 300)}`)
        }
      })
  }
  return { connection, requester }
})

// Only the fields that are needed.
const BroadcastOk = Schema.Struct({ type: Schema.Literal("broadcast_ok") })
const StatusOk = Schema.Struct({ values: Schema.Int, nodes: Schema.Array(Schema.String) })
const ReadOk = Schema.Struct({ messages: Schema.Array(Schema.Unknown), next: Schema.Int })

export const subjectOf = (name: string): string => `gossip.${cluster}.${name}.bench`

export const statusRequest = '{"type":"gossip_status"}'

/** A client of the nodes on a server. */
export const client = Effect.fnUntraced(function* (url: string) {
  const { connection, requester } = yield* connectNats(url)
  const requestAdd = requester(BroadcastOk)
  const requestStatus = requester(StatusOk)
  const requestPage = requester(ReadOk)
  const status = (name: string) => requestStatus(subjectOf(name), statusRequest)
  return {
    connection,
    requester,
    count: (name: string) => Effect.map(status(name), ({ values }) => values),
    add: (name: string, message: object) => requestAdd(subjectOf(name), JSON.stringify({ type: "broadcast", message })),
    read: Effect.fnUntraced(function* (name: string) {
      const pages: Array<ReadonlyArray<unknown>> = []
      for (let after = 0; ;) {
        const { messages, next } = yield* requestPage(subjectOf(name), JSON.stringify({ type: "read", after }))
        if (messages.length === 0) return pages.flat()
        pages.push(messages)
        after = next
      }
    }),
    /** Waits until these nodes know each other, and each has at least `valueCount` values. */
    untilReady: (names: ReadonlyArray<string>, valueCount = 0) =>
      Effect.forEach(
        names,
        (name) =>
          poll(status(name), ({ nodes, values }) => values >= valueCount && names.every((one) => nodes.includes(one))),
        concurrently
      )
  }
})

export type Client = Effect.Success<ReturnType<typeof client>>

/**
 * A JetStream key-value bucket on three servers. A "node" is a client of one of them.
 *
 * It uses JetStream's request API, as `@nats-io/kv` does, so that the client is the one that this project is measured with.
 */
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import { emptyFolder } from "../../../process/Executable.ts"
import { nowMs } from "../Clock.ts"
import { connectNats } from "../Nodes.ts"
import * as Processes from "../Processes.ts"
import type { System } from "./System.ts"

const replicas = 3
const stream = "KV_b"
const keyPrefix = "$KV.b."

/** The stream behind a bucket with a history of 1. */
const streamConfig = {
  name: stream,
  subjects: [`${keyPrefix}>`],
  storage: "file",
  num_replicas: replicas,
  max_msgs_per_subject: 1,
  discard: "new",
  allow_direct: true,
  allow_rollup_hdrs: true,
  deny_delete: true
}

const Created = Schema.Struct({ created: Schema.String })
const PubAck = Schema.Struct({ seq: Schema.Int.check(Schema.isGreaterThan(0)) })
const StreamInfo = Schema.Struct({
  total: Schema.Int,
  state: Schema.Struct({ subjects: Schema.optionalKey(Schema.Record(Schema.String, Schema.Int)) })
})
const decodeJsz = Schema.decodeEffect(Schema.fromJsonString(Schema.Struct({ messages: Schema.Int })))

export const connect = Effect.fnUntraced(function* (url: string) {
  const { connection, requester } = yield* connectNats(url)
  const create = requester(Created)
  const publish = requester(PubAck)
  const info = requester(StreamInfo)
  return {
    version: connection.info?.version,
    createBucket: create(`$JS.API.STREAM.CREATE.${stream}`, JSON.stringify(streamConfig)),
    put: (key: string, value: string) => publish(keyPrefix + key, value),
    get: (key: string) =>
      Processes.attempt(key, () => connection.request(`$JS.API.DIRECT.GET.${stream}.${keyPrefix}${key}`)).pipe(
        Effect.filterOrFail(({ data }) => data.length > 0)
      ),
    keys: Effect.gen(function* () {
      let subjects: ReadonlyArray<string> = []
      for (;;) {
        const request = JSON.stringify({ subjects_filter: ">", offset: subjects.length })
        const { state, total } = yield* info(`$JS.API.STREAM.INFO.${stream}`, request)
        subjects = subjects.concat(Object.keys(state.subjects ?? {}))
        if (subjects.length >= total) return subjects.map((subject) => subject.slice(keyPrefix.length))
      }
    }),
    watch: (inbox: string, onKey: (key: string, atMs: number) => void, filter = ">") => {
      connection.subscribe(inbox, { callback: (_, { subject }) => onKey(subject.slice(keyPrefix.length), nowMs()) })
      const config = {
        deliver_subject: inbox,
        filter_subject: keyPrefix + filter,
        ack_policy: "none",
        num_replicas: 1,
        mem_storage: true
      }
      return create(`$JS.API.CONSUMER.CREATE.${stream}`, JSON.stringify({ stream_name: stream, config }))
    }
  }
})

export const createBucket = Effect.fnUntraced(function* (
  clients: ReadonlyArray<Effect.Success<ReturnType<typeof connect>>>
) {
  // Until the servers have elected a leader, a request may get no reply at all.
  yield* Processes.poll(Effect.timeout(Processes.roundRobin(clients, 0).createBucket, "2 seconds"))
  yield* Effect.forEach(clients, ({ keys }) => Processes.poll(Effect.timeout(keys, "1 second")))
})

/** Only this shows a server's own replica. The keys come from the leader. */
export const countAt = (monitorUrl: string) =>
  Processes.httpGet(`${monitorUrl}/jsz`).pipe(
    Effect.flatMap(decodeJsz),
    Effect.map(({ messages }) => messages)
  )

export const version = Effect.flatMap(Processes.natsServer(), ({ url }) =>
  Effect.map(connect(url), (client) => client.version)
)

const startServers = Effect.gen(function* () {
  const data = yield* emptyFolder
  const routes = (yield* Processes.freePorts(replicas)).map((port) => `nats://${Processes.loopback}:${port}`)
  return yield* Effect.forEach(routes, (route, index) =>
    Processes.natsServer(
      "--jetstream",
      `--store_dir=${data}/${index}`,
      `--name=s${index}`,
      "--cluster_name=bench",
      `--cluster=${route}`,
      `--routes=${routes.filter((other) => other !== route).join()}`
    )
  )
})

export const jetStream: System = {
  name: "jetstream",
  describe: Effect.map(
    version,
    (number) =>
      `a key-value bucket of nats-server ${number}: always ${replicas} servers and ${replicas} replicas, with one client a node. ` +
      "A write is acknowledged when a majority has it; it does not fsync each write. It is seen through a watch of each client."
  ),
  start: Effect.fnUntraced(function* ({ nodeCount, watcher }) {
    const servers = yield* startServers
    const clients = yield* Effect.forEach(Processes.indices(nodeCount), (node) =>
      connect(Processes.roundRobin(servers, node).url)
    )
    yield* createBucket(clients)
    if (watcher !== undefined) {
      yield* Effect.forEach(clients, ({ watch }, node) =>
        watch(`watch.${node}`, (key, atMs) => watcher(node, key, atMs))
      )
    }
    return {
      pids: servers.map(({ pid }) => pid),
      put: (node, key, value) => Processes.roundRobin(clients, node).put(key, value),
      count: (node) => countAt(Processes.roundRobin(servers, node).monitorUrl),
      keys: (node) => Processes.roundRobin(clients, node).keys
    }
  })
}

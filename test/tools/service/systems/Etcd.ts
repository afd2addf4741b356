/**
 * etcd with its default settings, one member a node, over gRPC.
 */
import * as Effect from "effect/Effect"
import * as ChildProcess from "effect/process/ChildProcess"
import { emptyFolder, text } from "../../../process/Executable.ts"
import { nowMs } from "../Clock.ts"
import * as Processes from "../Processes.ts"
import * as Grpc from "./Grpc.ts"
import type { System } from "./System.ts"

// The numbers of fields in etcd's rpc.proto and kv.proto.
const PutRequest = { key: 1, value: 2 }
const RangeRequest = { key: 1, rangeEnd: 2, serializable: 7, keysOnly: 8 }
const RangeResponse = { header: 1, kvs: 2 }
const ResponseHeader = { revision: 3 }
const WatchRequest = { create: 1 }
const WatchCreateRequest = { key: 1, rangeEnd: 2 }
const WatchResponse = { events: 11 }
const Event = { kv: 2 }
const KeyValue = { key: 1 }

/** As both ends of a range, this means all keys. */
const unbounded = "\0"

const keyOf = (keyValue: Buffer): string => String(Grpc.bytesOf(keyValue, KeyValue.key)[0])

/** Connects to a member. Reads are serializable: they show its own replica, not the leader's. */
const connect = Effect.fnUntraced(function* (url: string) {
  const { call, subscribe } = yield* Grpc.connect(url)
  const range = (fields: Parameters<typeof Grpc.encode>[0]) =>
    call(
      "/etcdserverpb.KV/Range",
      Grpc.encode({ [RangeRequest.key]: unbounded, [RangeRequest.serializable]: true, ...fields })
    )
  return {
    put: (key: string, value: string) =>
      call("/etcdserverpb.KV/Put", Grpc.encode({ [PutRequest.key]: key, [PutRequest.value]: value })),
    // A count would walk the whole index. The revision starts at 1 and grows with each put.
    count: Effect.map(range({}), (reply) => {
      const [header = Buffer.alloc(0)] = Grpc.bytesOf(reply, RangeResponse.header)
      return Grpc.integerOf(header, ResponseHeader.revision) - 1
    }),
    keys: Effect.map(range({ [RangeRequest.rangeEnd]: unbounded, [RangeRequest.keysOnly]: true }), (reply) =>
      Grpc.bytesOf(reply, RangeResponse.kvs).map(keyOf)
    ),
    watch: (onKey: (key: string, atMs: number) => void) => {
      const create = Grpc.encode({ [WatchCreateRequest.key]: unbounded, [WatchCreateRequest.rangeEnd]: unbounded })
      return subscribe("/etcdserverpb.Watch/Watch", Grpc.encode({ [WatchRequest.create]: create }), (reply) => {
        const atMs = nowMs()
        const puts = Grpc.bytesOf(reply, WatchResponse.events).flatMap((event) => Grpc.bytesOf(event, Event.kv))
        for (const put of puts) onKey(keyOf(put), atMs)
      })
    }
  }
})

export const version = ChildProcess.make("etcd", ["--version"]).pipe(
  Effect.flatMap(({ stdout }) => text(stdout)),
  Effect.map((output) => /etcd Version: (\S+)/.exec(output)?.[1]),
  Effect.mapError(
    () =>
      new Processes.RunFailed({
        message: "etcd is not on the PATH: apt-get install etcd-server, or leave it out with --systems gossip,jetstream"
      })
  )
)

export const etcd: System = {
  name: "etcd",
  describe: Effect.map(
    version,
    (number) =>
      `version ${number}, one member a node, over gRPC. A write is acknowledged after an fsync at a majority, ` +
      "and is linearizable. It is seen through a watch on each member."
  ),
  start: Effect.fnUntraced(function* ({ nodeCount, watcher }) {
    const data = yield* emptyFolder
    const urls = (yield* Processes.freePorts(2 * nodeCount)).map((port) => `http://${Processes.loopback}:${port}`)
    const members = Processes.indices(nodeCount).map((node) => ({
      name: `m${node}`,
      clientUrl: Processes.roundRobin(urls, node),
      peerUrl: Processes.roundRobin(urls, nodeCount + node)
    }))
    const pids = yield* Effect.forEach(members, ({ clientUrl, name, peerUrl }) =>
      Processes.start(
        "etcd",
        [
          `--name=${name}`,
          `--data-dir=${data}/${name}`,
          `--listen-client-urls=${clientUrl}`,
          `--advertise-client-urls=${clientUrl}`,
          `--listen-peer-urls=${peerUrl}`,
          `--initial-advertise-peer-urls=${peerUrl}`,
          `--initial-cluster=${members.map((member) => `${member.name}=${member.peerUrl}`).join()}`
        ],
        // On SIGTERM, each leader in turn would hand over to the next.
        { killSignal: "SIGKILL" }
      )
    )
    const clients = yield* Effect.forEach(members, ({ clientUrl }) =>
      Processes.poll(Processes.httpGet(`${clientUrl}/health`), (body) => body.includes('"true"')).pipe(
        Effect.andThen(connect(clientUrl))
      )
    )
    if (watcher !== undefined) {
      yield* Effect.forEach(clients, ({ watch }, node) => watch((key, atMs) => watcher(node, key, atMs)))
    }
    return {
      pids,
      put: (node, key, value) => Processes.roundRobin(clients, node).put(key, value),
      count: (node) => Processes.roundRobin(clients, node).count,
      keys: (node) => Processes.roundRobin(clients, node).keys
    }
  })
}

/**
 * The systems that are measured, each with one replica a site, and with its default settings.
 */
import * as Effect from "effect/Effect"
import { emptyFolder } from "../../process/Executable.ts"
import * as Nodes from "../service/Nodes.ts"
import { loopback, natsServer, poll, roundRobin, type Run, start } from "../service/Processes.ts"
import * as Etcd from "../service/systems/Etcd.ts"
import * as JetStream from "../service/systems/JetStream.ts"
import * as Http from "./Http.ts"
import type { Network } from "./Network.ts"

/** Watchers report only keys that begin with this. */
export const watchedPrefix = "w"

/** A replica, with a client at its site. */
export interface Site {
  /** The process that talks to the other sites. */
  readonly pid: number
  readonly put: (key: string) => Effect.Effect<unknown, Error>
  /** Succeeds if the replica at this site has the key. */
  readonly get: (key: string) => Effect.Effect<unknown, Error>
  /** How many keys the replica at this site has. */
  readonly count: Effect.Effect<number, Error>
  readonly watch: (onKey: (key: string) => void) => Run<unknown>
}

export interface System {
  readonly name: string
  readonly describe: Run<string>
  readonly start: (network: Network, dist: string) => Run<ReadonlyArray<Site>>
}

const value = JSON.stringify({ host: "host-1.example", port: 8080, healthy: true })

const numberAfter = (pattern: RegExp) => (response: string) => Number(pattern.exec(response)?.[1])

/** Finds the keys in a stream of JSON lines. A chunk of HTTP may end anywhere, also within a key. */
const keysIn = (pattern: RegExp, onKey: (key: string) => void) => {
  let rest = ""
  return (chunk: string) => {
    const text = (rest + chunk).replaceAll(/\r\n[\da-f]+\r\n/g, "")
    const end = text.lastIndexOf("}\n") + 1
    rest = text.slice(end)
    for (const [, key = ""] of text.slice(0, end).matchAll(pattern)) onKey(key)
  }
}

/** One NATS cluster with a server at each site. */
const startNats = ({ sites }: Network, flags: (name: string) => ReadonlyArray<string>) =>
  Effect.forEach(sites, ({ name, port, publicPort }) => {
    const routes = sites.flatMap((other) => (other.name === name ? [] : `nats://${loopback}:${other.publicPort}`))
    return natsServer(
      `--name=${name}`,
      "--cluster_name=sites",
      `--cluster=nats://${loopback}:${port}`,
      `--cluster_advertise=${loopback}:${publicPort}`,
      `--routes=${routes.join()}`,
      // A client must not fail over to another site.
      "--no_advertise",
      ...flags(name)
    )
  })

export const map: System = {
  name: "map",
  describe: Effect.succeed(
    "a NATS server and a sidecar at each site. A write is acknowledged after an fsync at its own site."
  ),
  start: Effect.fnUntraced(function* (network, dist) {
    const servers = yield* startNats(network, () => [])
    const data = yield* emptyFolder
    const sites = yield* Effect.forEach(
      network.sites,
      Effect.fnUntraced(function* ({ clientPort, name }, index) {
        const { pid, url } = roundRobin(servers, index)
        yield* Nodes.serve({ data, dist, url, name, flags: ["--http-port", `${clientPort}`] })
        const { request, stream } = yield* Http.make(clientPort)
        const isWhole = (members: string) => network.sites.every((site) => members.includes(`"${site.name}"`))
        return {
          ready: Effect.andThen(poll(request("GET /v1/members"), isWhole), poll(request("GET /readyz"))),
          pid,
          put: (key: string) => request(`PUT /v1/keys/${key}`, value),
          get: (key: string) => request(`GET /v1/keys/${key}`),
          count: Effect.map(request("GET /v1/status"), numberAfter(/"keys":(\d+)/)),
          watch: (onKey: (key: string) => void) =>
            stream(`GET /v1/watch?prefix=${watchedPrefix}`, "", keysIn(/"key":"(.+?)"/g, onKey))
        }
      })
    )
    yield* Effect.forEach(sites, ({ ready }) => ready)
    return sites
  })
}

const url = (port: number): string => `http://${loopback}:${port}`

export const etcd: System = {
  name: "etcd",
  describe: Effect.map(
    Etcd.version,
    (version) =>
      `version ${version}, through its HTTP gateway. A write is acknowledged after an fsync at two sites. Reads are serializable, and so local.`
  ),
  start: Effect.fnUntraced(function* ({ sites }) {
    const data = yield* emptyFolder
    const members = yield* Effect.forEach(
      sites,
      Effect.fnUntraced(function* ({ clientPort, name, port, publicPort }) {
        const flags = [
          `--name=${name}`,
          `--data-dir=${data}/${name}`,
          `--listen-client-urls=${url(clientPort)}`,
          `--advertise-client-urls=${url(clientPort)}`,
          `--listen-peer-urls=${url(port)}`,
          `--initial-advertise-peer-urls=${url(publicPort)}`,
          `--initial-cluster=${sites.map((site) => `${site.name}=${url(site.publicPort)}`).join()}`
        ]
        const pid = yield* start("etcd", flags, { killSignal: "SIGKILL" })
        const { request, stream } = yield* Http.make(clientPort)
        const range = (key: string) => request("POST /v3/kv/range", `{"key":"${btoa(key)}","serializable":true}`)
        const watched = { key: btoa(watchedPrefix), range_end: btoa(`${watchedPrefix}~`) }
        return {
          ready: poll(request("GET /health"), (response) => response.includes('"true"')),
          pid,
          put: (key: string) => request("POST /v3/kv/put", `{"key":"${btoa(key)}","value":"${btoa(value)}"}`),
          get: (key: string) => Effect.filterOrFail(range(key), (response) => response.includes('"kvs"')),
          // The revision starts at 1 and grows with each put.
          count: Effect.map(range("none"), (response) => numberAfter(/"revision":"(\d+)/)(response) - 1),
          watch: (onKey: (key: string) => void) =>
            stream(
              "POST /v3/watch",
              JSON.stringify({ create_request: watched }),
              keysIn(/"key":"(.+?)"/g, (key) => onKey(atob(key)))
            )
        }
      })
    )
    yield* Effect.forEach(members, ({ ready }) => ready)
    return members
  })
}

export const jetStream: System = {
  name: "jetstream",
  describe: Effect.map(
    JetStream.version,
    (version) =>
      `a key-value bucket of nats-server ${version}, over NATS, because it has no HTTP. A write is acknowledged when two sites have it, without an fsync.`
  ),
  start: Effect.fnUntraced(function* (network) {
    const data = yield* emptyFolder
    const servers = yield* startNats(network, (name) => ["--jetstream", `--store_dir=${data}/${name}`])
    const clients = yield* Effect.forEach(servers, (server) => JetStream.connect(server.url))
    yield* JetStream.createBucket(clients)
    return servers.map(({ monitorUrl, pid }, index): Site => {
      const { get, put, watch } = roundRobin(clients, index)
      const isWatched = (key: string) => key.startsWith(watchedPrefix)
      // A consumer filters by whole tokens of the subject.
      const subjectOf = (key: string) => (isWatched(key) ? `${watchedPrefix}.${key}` : key)
      return {
        pid,
        put: (key) => put(subjectOf(key), value),
        get: (key) => get(subjectOf(key)),
        count: JetStream.countAt(monitorUrl),
        watch: (onKey) =>
          watch(`watch.${index}`, (key) => onKey(key.slice(watchedPrefix.length + 1)), `${watchedPrefix}.>`)
      }
    })
  })
}

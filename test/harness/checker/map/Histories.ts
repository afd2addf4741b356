/**
 * Builders for handwritten histories of the map workload. All are about the key `k`, and each operation takes 1 ms.
 */
import type { Announce, MapOperation, Put } from "../../../../src/harness/checker/map/KeyHistory.ts"
import * as MapChecker from "../../../../src/harness/checker/map/MapChecker.ts"
import type { Fault, History, Transmission } from "../../../../src/harness/history/History.ts"
import { message } from "../Histories.ts"

export const nodes = ["n0", "n1", "n2"]

const operation = <Op = MapOperation>(node: string, at: number, request: { type: string }, reply: object) =>
  ({
    client: `c-${node}-${at}`,
    node,
    f: request.type,
    request,
    isQuery: ["map_get", "map_list", "map_watch", "gossip_status"].includes(request.type),
    final: false,
    invoked: at,
    completed: at + 1,
    ending: "ok",
    reply: { type: `${request.type}_ok`, current: true, ...reply },
    reason: undefined
  }) as Op

export const versionOf = ({ request }: Put | Announce) => `v${JSON.stringify(request.value)}`

const keyed = (type: string, fields: object = {}) => ({ type, key: "k", ...fields })

export const put = (node: string, at: number, value: number, fields: object = {}) =>
  operation<Put>(node, at, keyed("map_put", { value, ...fields }), { version: `v${value}` })

export const remove = (node: string, at: number, fields: object = {}) =>
  operation(node, at, keyed("map_remove", fields), {})

export const announce = (node: string, at: number, value: number) =>
  operation<Announce>(node, at, keyed("map_announce", { value }), { version: `v${value}` })

export const withdraw = (node: string, at: number) => operation(node, at, keyed("map_withdraw"), {})

/** What a read shows: an update, or a put with what is left of its time to live. */
type Shown = Put | Announce | readonly [put: Put, leftMs: number]

const entryOf = (shown: Shown) => {
  const [source, ttl_ms] = "f" in shown ? [shown] : shown
  return {
    key: source.request.key,
    value: source.request.value,
    version: versionOf(source),
    ...(ttl_ms === undefined ? {} : { ttl_ms }),
    ...(source.f === "map_announce" ? { node: source.node } : {})
  }
}

export const get = (node: string, at: number, shown: ReadonlyArray<Shown>, hidden: ReadonlyArray<Put> = []) => {
  const entries = shown.map(entryOf)
  const held = entries.filter((entry) => entry.node === undefined).map(({ version }) => version)
  const reply = {
    entry: entries[0] ?? null,
    conflicts: entries.slice(1),
    versions: [...held, ...hidden.map(versionOf)]
  }
  return operation(node, at, keyed("map_get"), reply)
}

export const list = (node: string, at: number, shown: ReadonlyArray<Shown>, fields: object = {}) =>
  operation(node, at, { type: "map_list", ...fields }, { entries: shown.map(entryOf), cursor: "" })

/** A poll from one cursor to the next, which tells of a value of the key, or that it went. */
export const watch = (
  node: string,
  at: number,
  [from, to]: readonly [string, string],
  ...told: ReadonlyArray<Shown | "remove" | "expire">
) => {
  const changes = told.map((one) =>
    typeof one === "string" ? { type: one, key: "k" } : { type: "put", ...entryOf(one) }
  )
  const poll = { type: "map_watch", cursor: from }
  return operation(node, at, poll, { changes, cursor: to })
}

/** A final status. By default its node knows all nodes, is current, and has received nothing. */
export const status = (node: string, at: number, fields: object = {}) =>
  final(operation(node, at, { type: "gossip_status" }, { nodes, current: true, ready: true, counters: {}, ...fields }))

/** The same read, with further fields in its reply. */
export const withFields = (one: MapOperation, fields: object) =>
  ({ ...one, reply: { ...one.reply, ...fields } }) as MapOperation

/** The same read, from a node that says that it is not current. */
export const stale = (one: MapOperation) => withFields(one, { current: false })

export const final = (one: MapOperation): MapOperation => ({ ...one, final: true })

/** The same operation, after a timeout of 1 s or a definite error. */
export const ending = <Op extends MapOperation>(one: Op, how: "info" | "fail"): Op => ({
  ...one,
  completed: one.invoked + 1000,
  ending: how,
  reply: undefined,
  reason: "no answer in time"
})

/** A message between nodes that arrives at once, or is dropped. What it carries does not matter. */
export const gossip = (src: string, dest: string, at: number, isDropped = false) =>
  message(src, dest, { type: "gossip_map" }, at, isDropped ? { _tag: "Dropped", at, why: "partition" } : undefined)

/** The request of an operation, which its node reads at this time. */
export const request = ({ client, f, invoked, node }: MapOperation, read: number) =>
  message(client, node, { type: f }, invoked, { _tag: "Delivered", at: invoked, read })

export const during = (from: number, to: number, fault: Fault) => ({ fault, from, to })

export interface World {
  readonly nodes?: ReadonlyArray<string>
  readonly messages?: ReadonlyArray<Transmission>
  readonly faults?: History["faults"]
  readonly readiness?: History["readiness"]
  readonly options?: MapChecker.Options
}

export const check = (
  operations: ReadonlyArray<MapOperation>,
  { faults = [], messages = [], nodes: all = nodes, options, readiness = [] }: World = {}
) =>
  MapChecker.check(
    {
      nodes: all,
      services: [],
      operations: operations.toSorted((a, b) => a.invoked - b.invoked),
      transmissions: messages,
      faults,
      defects: [],
      readiness,
      lastRequestsAt: 0
    },
    options
  )

/** The names of the anomalies of a history. */
export const anomalies = (operations: ReadonlyArray<MapOperation>, world?: World) =>
  (check(operations, world).anomalies ?? []).map(({ name }) => name)

/** A history, and the names of the anomalies that it has. */
export type Case = readonly [name: string, expected: ReadonlyArray<string>, ReadonlyArray<MapOperation>, World?]

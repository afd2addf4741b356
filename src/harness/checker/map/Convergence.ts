/**
 * Checks the final reads of a key: all nodes show the same winner and the same conflicts, and hide nothing.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import type * as Messages from "../../../service/map/Messages.ts"
import { key as textOf } from "../../../node/protocol/Value.ts"
import { shortList } from "../../../node/text/Words.ts"
import type { Anomaly } from "../Anomaly.ts"
import { entriesOf, formatKey, formatValue, type KeyHistory, type Observation } from "./KeyHistory.ts"

/** A text that is equal for two lists of entries if they have the same versions and values in the same order. */
export const fingerprintOf = (entries: ReadonlyArray<Messages.Entry>): string =>
  textOf(entries.map(({ value, version }) => [version, value]))

/** Whether a node holds a version that it does not show: it has expired, or it is masked. Both states are temporary. */
export const hidesVersions = (reply: typeof Messages.GetOk.Type): boolean =>
  reply.versions.length > entriesOf(reply).filter(({ node }) => node === undefined).length

const formatShown = ({ entries }: Observation): string =>
  entries.length === 0 ? "nothing" : shortList(entries.map(({ value }) => formatValue(value)))

const diverged = (key: string, one: Observation, other: Observation): Anomaly => ({
  name: "divergent-key",
  text: `in the end, ${one.read.node} shows ${formatShown(one)} for the key ${formatKey(key)} at #1, but ${other.read.node} shows ${formatShown(other)} at #2`,
  requests: [one.read, other.read]
})

/** The last final observation of each node that came from this type of read. */
const lastFinal = ({ observations }: KeyHistory, f: Observation["read"]["f"]): ReadonlyMap<NodeId, Observation> =>
  new Map(observations.flatMap((one) => (one.read.final && one.read.f === f ? [[one.read.node, one]] : [])))

/** The nodes that have not answered a final read of a key that needs one. */
export const unreadNodes = (history: KeyHistory, nodes: ReadonlyArray<NodeId>): ReadonlyArray<NodeId> => {
  const gets = lastFinal(history, "map_get")
  const reads = gets.size > 0 ? gets : lastFinal(history, "map_list")
  return history.updates.some(({ final }) => !final) ? nodes.filter((node) => !reads.has(node)) : []
}

/** The first anomaly in the final reads of a key, if there is one. */
export const check = (history: KeyHistory): Anomaly | undefined => {
  const { key, updates } = history
  // A key that a final request has written has had no time to converge.
  if (updates.some(({ final }) => final)) return undefined
  const gets = [...lastFinal(history, "map_get").values()]
  const lists = [...lastFinal(history, "map_list").values()]
  const [first = lists[0]] = gets
  if (first === undefined) return undefined
  const differing = gets.find(({ entries }) => fingerprintOf(entries) !== fingerprintOf(first.entries))
  if (differing !== undefined) return diverged(key, first, differing)
  const hiding = gets.find(({ read }) => read.f === "map_get" && read.ending === "ok" && hidesVersions(read.reply))
  if (hiding !== undefined) {
    const text = `in the end, ${hiding.read.node} holds a version of the key ${formatKey(key)} that it does not show, at #1`
    return { name: "hidden-version", text, requests: [hiding.read] }
  }
  // The final `map_list` comes after the final `map_get`, and a TTL may expire between the two.
  if (first.entries.some(({ ttl_ms }) => ttl_ms !== undefined)) return undefined
  const winner = fingerprintOf(first.entries.slice(0, 1))
  const list = lists.find(({ entries }) => fingerprintOf(entries) !== winner)
  return list === undefined ? undefined : diverged(key, first, list)
}

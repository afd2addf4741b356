/**
 * Finds the values that nodes lost when their processes were stopped. Times in µs.
 *
 * Only some faults are known to wipe a node's state. After `kill`, for example, a node may reload its values from its
 * files, or not. So the node's reads decide: a value is lost if the first read after the restart lacks it, and it is
 * back when a read shows it.
 */
import * as Arr from "effect/Array"
import { key } from "../../../node/protocol/Value.ts"
import type { BroadcastReport } from "../../checker/Report.ts"
import { descriptorOf } from "../../faults/Fault.ts"
import { Fate, type Loss, type Message } from "./Recording.ts"
import { micros } from "./Time.ts"

/** What happened at one node. A stop is certain to wipe what the node has learned after `wipedAfter`. */
type Event =
  | { readonly _tag: "Arrival"; readonly at: number; readonly values: ReadonlyArray<number> }
  | { readonly _tag: "Stop"; readonly at: number; readonly wipedAfter: number }
  | { readonly _tag: "Read"; readonly at: number; readonly invokedAt: number; readonly shown: () => Set<number> }

/** The losses of one node, each with the index of its value. */
const findAtNode = (node: number, events: ReadonlyArray<Event>): ReadonlyArray<readonly [number, Loss]> => {
  const found: Array<readonly [value: number, loss: Loss]> = []
  const heldSince = new Map<number, number>()
  /** The values that the node has lost, and has not received again. */
  const lacking = new Map<number, { node: number; at: number; shownAt?: number }>()
  /** The values that the node held at a stop, and that no message or read has shown since, with that stop's time. */
  const unconfirmed = new Map<number, number>()
  let stoppedAt = Infinity
  const lose = (value: number, unknownFrom = stoppedAt): void => {
    const loss = { node, at: stoppedAt, ...(unknownFrom < stoppedAt && { unknownFrom }) }
    found.push([value, loss])
    lacking.set(value, loss)
    heldSince.delete(value)
    unconfirmed.delete(value)
  }
  const hold = (value: number, at: number): void => {
    heldSince.getOrInsert(value, at)
    lacking.delete(value)
    unconfirmed.delete(value)
  }
  for (const event of events.toSorted((a, b) => a.at - b.at)) {
    if (event._tag === "Arrival") for (const value of event.values) hold(value, event.at)
    else if (event._tag === "Stop") {
      stoppedAt = event.at
      for (const [value, since] of heldSince) {
        if (since > event.wipedAfter) lose(value)
        else unconfirmed.getOrInsert(value, event.at)
      }
    } else if (event.invokedAt > stoppedAt && lacking.size + unconfirmed.size > 0) {
      const shown = event.shown()
      for (const [value, since] of unconfirmed) if (!shown.has(value)) lose(value, since)
      for (const value of shown) {
        const loss = lacking.get(value)
        if (loss !== undefined) loss.shownAt = event.at
        if (loss !== undefined || unconfirmed.has(value)) hold(value, event.at)
      }
    }
  }
  return found
}

/** The losses of each value, by the value's index in `keys`. A node's losses are in the order of time. */
export const find = (
  { history: { faults, nodes, operations } }: BroadcastReport,
  messages: ReadonlyArray<Message>,
  keys: ReadonlyArray<string>
): ReadonlyArray<ReadonlyArray<Loss>> => {
  const stops = faults.flatMap(({ fault, from }) => {
    const { lostMs, nodes: stopped } = descriptorOf(fault)
    if (lostMs === undefined) return []
    const keepsFiles = fault._tag === "Amnesia" && fault.disks === true
    const event: Event = { _tag: "Stop", at: micros(from), wipedAfter: keepsFiles ? Infinity : micros(from - lostMs) }
    return stopped.map((name) => ({ node: nodes.indexOf(name), event }))
  })
  if (stops.length === 0) return []
  const indices = new Map(keys.map((text, index) => [text, index]))
  const arrivals = messages.flatMap(({ carried: values, ended: at, fate, to: node }) =>
    fate === Fate.Delivered ? [{ node, event: { _tag: "Arrival", at, values } as const }] : []
  )
  const reads = operations.flatMap((one) => {
    if (one.f !== "read" || one.ending !== "ok") return []
    const shown = () => new Set(one.reply.messages.flatMap((value) => indices.get(key(value)) ?? []))
    const event: Event = { _tag: "Read", at: micros(one.completed), invokedAt: micros(one.invoked), shown }
    return [{ node: nodes.indexOf(one.node), event }]
  })
  const losses = keys.map((): Array<Loss> => [])
  for (const own of Object.values(Arr.groupBy([...arrivals, ...stops, ...reads], ({ node }) => String(node)))) {
    const events = own.map(({ event }) => event)
    for (const [value, loss] of findAtNode(own[0].node, events)) losses[value]?.push(loss)
  }
  return losses
}

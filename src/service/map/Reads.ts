/**
 * `map_get`, `map_list` and `map_watch`. Each answer fits into one message, and takes bounded work.
 */
import * as Batches from "../../node/gossip/data/Batches.ts"
import * as LongPolls from "../../node/gossip/LongPolls.ts"
import { boundsOf } from "../../node/gossip/State.ts"
import type { Env } from "../../node/runtime/Component.ts"
import { byteLength, print } from "../../node/protocol/JsonText.ts"
import type { Header } from "../../node/protocol/Wire.ts"
import * as Version from "./data/Version.ts"
import * as Views from "./data/Views.ts"
import { type Get, limits, type List, reply, type Watch } from "./Messages.ts"
import { type State, type Step, tableOf, timeOf, type Watcher } from "./State.ts"

/** A page ends after this many keys, even if none of them shows anything. */
export const maxScannedKeys = 20_000

/** Makes a predicate that holds for as many elements as fit into a message, and always for the first. */
const fitting = (state: State, reservedBytes = 0): ((element: object) => boolean) => {
  let leftBytes = Batches.roomBytes(boundsOf(state.gossip)) - reservedBytes
  let isFirst = true
  return (element) => {
    leftBytes -= byteLength(print(element)) + 2
    const fits = isFirst || leftBytes >= 0
    isFirst = false
    return fits
  }
}

const cursorOf = ({ process }: State, next: number): string => `${process?.id}-${next}`

/** The process that a cursor is of, and the number of its next change; undefined if the text is no cursor. */
export const parseCursor = (cursor: string): { readonly process: string; readonly next: number } | undefined => {
  const [, process, digits] = /^(\w+)-(\d{1,15})$/.exec(cursor) ?? []
  return process === undefined ? undefined : { process, next: Number(digits) }
}

/** `map_get`. */
export const onGet = (state: State, { key }: typeof Get.Type): Step => {
  const table = tableOf(state)
  const versions = Views.heldVersions(table, key).slice(0, limits.replaces).map(Version.format)
  const [entry = null, ...conflicts] = Views.lookup(table, key).filter(fitting(state, print(versions).length))
  return [state, [reply({ type: "map_get_ok", entry, conflicts, versions })]]
}

/** `map_list`. */
export const onList = (state: State, { after, limit = limits.pageSize, prefix = "" }: typeof List.Type): Step => {
  const table = tableOf(state)
  const fits = fitting(state, 2 * limits.keyBytes)
  const entries: Array<Views.Entry> = []
  const page = { type: "map_list_ok", entries, cursor: cursorOf(state, table.keys.changes.next) } as const
  let [next, scanned] = ["", 0]
  for (const [key, entry] of Views.scan(table, prefix, after)) {
    const isFull = entry === undefined ? scanned >= maxScannedKeys : entries.length === limit || !fits(entry)
    if (isFull) return [state, [reply({ ...page, next })]]
    if (entry !== undefined) entries.push(entry)
    next = key
    scanned++
  }
  return [state, [reply(page)]]
}

/** The changes for a watcher; a null cursor if it has fallen behind the log. */
const poll = (
  state: State,
  { next, prefix }: Watcher
): { changes: ReadonlyArray<Views.Change>; next: number | undefined } => {
  const table = tableOf(state)
  const logged = table.keys.changes.since(next)
  if (logged === undefined) return { changes: [], next: undefined }
  const fits = fitting(state)
  const changes: Array<Views.Change> = []
  let number = next
  for (const change of logged) {
    if (change.key.startsWith(prefix)) {
      const found = Views.changeOf(change, table)
      if (changes.length === limits.pageSize || !fits(found)) break
      changes.push(found)
    }
    number++
  }
  return { changes, next: number }
}

/** `map_watch`. It is answered by {@link answerDue}. */
export const onWatch = (
  state: State,
  { cursor, prefix = "", wait_ms = 0 }: typeof Watch.Type,
  request: Header,
  env: Env
): Step => {
  const from = parseCursor(cursor)
  if (from === undefined || from.process !== state.process?.id)
    return [state, [reply({ type: "map_watch_ok", changes: [], cursor: null })]]
  const waitMs = state.watchers.length < LongPolls.maxWaiting ? wait_ms : 0
  const deadlineMs = LongPolls.deadlineOf(request, waitMs, env)
  return [
    {
      ...state,
      watchers: [...state.watchers, { request, prefix, next: from.next, deadlineMs, notBeforeMs: -Infinity }]
    },
    []
  ]
}

const dueOf = (state: State, { deadlineMs, next, notBeforeMs }: Watcher): number => {
  const table = tableOf(state)
  const waits = next === table.keys.changes.next && state.gossip.delivery.drain === undefined
  return Math.max(notBeforeMs, waits ? deadlineMs : timeOf(state, table.uptimeMs))
}

/** When a long poll is to be looked at next, in ms of `Env.now`. */
export const dueMs = (state: State): number =>
  state.watchers.reduce((min, watcher) => Math.min(min, dueOf(state, watcher)), Infinity)

/** Answers the long polls that have news, or whose time is up at `nowMs`, until the step's budget is spent. */
export const answerDue = (state: State, nowMs: number): Step => {
  if (dueMs(state) > nowMs) return [state, []]
  const [watchers, outputs] = LongPolls.answerWithinBudget(state.watchers, nowMs, (watcher) => {
    const { changes, next } = poll(state, watcher)
    const waits = changes.length === 0 && watcher.deadlineMs > nowMs && state.gossip.delivery.drain === undefined
    if (waits && next !== undefined) return { waiting: { ...watcher, next } }
    const cursor = next === undefined ? null : cursorOf(state, next)
    return {
      answer: reply({ type: "map_watch_ok", changes, cursor }, watcher.request),
      bytes: byteLength(print(changes))
    }
  })
  return [{ ...state, watchers }, outputs]
}

/**
 * `map_get`, `map_list` and `map_watch`. Each answer fits into one message, and takes bounded work.
 */
import * as Admission from "../../node/gossip/Admission.ts"
import * as Batches from "../../node/gossip/data/Batches.ts"
import * as LongPolls from "../../node/replication/LongPolls.ts"
import { boundsOf, maxMessageBytes } from "../../node/gossip/State.ts"
import { refuseDuringInitialSync } from "../../node/replication/Assessment.ts"
import { tooLargeLabels } from "../../node/replication/Freshness.ts"
import type { Env } from "../../node/runtime/parts/Component.ts"
import { byteLength, print, printCompact, Printed } from "../../node/protocol/JsonText.ts"
import type { Header } from "../../node/protocol/Wire.ts"
import type * as ChangeLog from "./data/ChangeLog.ts"
import * as IdlePolls from "./data/IdlePolls.ts"
import * as Version from "./data/Version.ts"
import * as Views from "./data/Views.ts"
import { type Get, limits, type List, reply, type Sent, type Watch } from "./Messages.ts"
import { isCurrent } from "./Readiness.ts"
import { type State, type Step, tableOf, timeOf, update } from "./State.ts"

/** Bounds the work for a page of a list when most of the scanned keys are expired or masked, and yield no entry. */
export const maxScannedKeys = 20_000

/** Collects the entries or changes of one reply. */
class Page<A extends { readonly key: string }> {
  readonly elements: Array<A> = []
  readonly #tooLarge: Array<string> = []
  readonly #state: State
  readonly #maxElementBytes: number
  #leftBytes: number

  constructor(state: State, reservedBytes = 0) {
    this.#state = state
    this.#leftBytes = Batches.roomBytes(boundsOf(state.replication.gossip)) - reservedBytes
    this.#maxElementBytes =
      Batches.roomBytes({ message_bytes: maxMessageBytes(state.replication.gossip) }) - reservedBytes
  }

  /**
   * Adds an element, or only its key if no message can carry it. Returns false if the page is full; the first element
   * is always accepted.
   */
  add(
    element: A,
    elementBytes = Admission.wireBytesOf(this.#state.replication.gossip, printCompact(element))
  ): boolean {
    // Count the key a second time, because the reply may repeat it as `next`.
    const keyBytes = byteLength(JSON.stringify(element.key))
    const bytes = elementBytes + keyBytes + 2
    const isTooLarge = bytes > this.#maxElementBytes
    this.#leftBytes -= isTooLarge ? 2 * keyBytes + 2 : bytes
    if (this.#leftBytes < 0 && this.elements.length + this.#tooLarge.length > 0) return false
    if (isTooLarge) this.#tooLarge.push(element.key)
    else this.elements.push(element)
    return true
  }

  /**
   * Adds to `too_large` the keys that a peer has, but whose values are too large to be sent to this node. It adds as
   * many as fit into the reply.
   */
  addUnreachable(matches: (key: string) => boolean): void {
    const table = tableOf(this.#state)
    for (const key of tooLargeLabels(this.#state.replication)) {
      if (!matches(key) || Views.visibleVersions(table, key).length > 0) continue
      this.#leftBytes -= byteLength(JSON.stringify(key)) + 2
      if (this.#leftBytes >= 0) this.#tooLarge.push(key)
    }
  }

  /** The fields that all replies have. */
  get fields(): { readonly current: boolean; readonly too_large?: ReadonlyArray<string> } {
    return { current: isCurrent(this.#state), ...(this.#tooLarge.length === 0 ? {} : { too_large: this.#tooLarge }) }
  }
}

const cursorOf = ({ process }: State, next: number): string => `${process?.id}-${next}`

/** The process that issued a cursor, and the cursor's position in the change log; undefined if it is malformed. */
export const parseCursor = (cursor: string): { readonly process: string; readonly next: number } | undefined => {
  const [, process, digits] = /^(\w+)-(\d{1,15})$/.exec(cursor) ?? []
  return process === undefined ? undefined : { process, next: Number(digits) }
}

/** Whether a reply may report a key as not found. During the initial sync, it may only with `partial`. */
const mayAnswerNotFound = ({ replication }: State, partial = false): boolean =>
  replication.initialSync.isDone || partial

/** `map_get`. */
export const onGet = (state: State, { key, partial }: typeof Get.Type): Step => {
  const table = tableOf(state)
  const versions = Views.heldVersions(table, key).slice(0, limits.replaces).map(Version.format)
  const page = new Page<Views.Entry>(state, print(versions).length)
  const [shown, ...others] = Views.visibleVersions(table, key)
  if (shown !== undefined) page.add(Views.entryOf(shown, table.uptimeMs))
  else if (!mayAnswerNotFound(state, partial)) return [state, [reply(refuseDuringInitialSync(state.replication))]]
  else page.addUnreachable((other) => other === key)
  const { fields } = page
  const entry = page.elements[0] ?? null
  for (const other of entry === null ? [] : others) {
    const isAdded = page.add(Views.entryOf(other, table.uptimeMs))
    if (!isAdded) break
  }
  const conflicts = page.elements.slice(1)
  const omitted = others.length - conflicts.length
  return [
    state,
    [reply({ type: "map_get_ok", entry, conflicts, versions, ...(omitted === 0 ? {} : { omitted }), ...fields })]
  ]
}

/** `map_list`. */
export const onList = (state: State, list: typeof List.Type): Step => {
  const { after, limit = limits.pageSize, partial, prefix = "" } = list
  if (!mayAnswerNotFound(state, partial)) return [state, [reply(refuseDuringInitialSync(state.replication))]]
  const table = tableOf(state)
  const page = new Page<Views.Entry>(state)
  const body = {
    type: "map_list_ok",
    entries: page.elements,
    cursor: cursorOf(state, table.keys.changes.next)
  } as const
  if (after === undefined) page.addUnreachable((key) => key.startsWith(prefix))
  let next = ""
  let scanned = 0
  for (const [key, entry] of Views.scan(table, prefix, after)) {
    // `next` should be the key of an entry, because `page.add` has reserved space in the reply only for those keys.
    const isFull = entry === undefined ? scanned >= maxScannedKeys : page.elements.length === limit || !page.add(entry)
    if (isFull) return [state, [reply({ ...body, next, ...page.fields })]]
    if (entry !== undefined || page.elements.length === 0) next = key
    scanned++
  }
  return [state, [reply({ ...body, ...page.fields })]]
}

/** The reply to a long poll. */
interface Polled {
  readonly body: Sent
  readonly bytes: number
  readonly hasChanges: boolean
  /** The number of the next change; undefined if the poll has fallen behind the log. */
  readonly next: number | undefined
}

const replyWith = (state: State, page: Page<ChangeLog.Change>, bytes: number, next: number | undefined): Polled => {
  const { elements, fields } = page
  const { uptimeMs } = tableOf(state)
  const changes = new Printed(
    () => `[${elements.map((change) => Views.printChange(change, uptimeMs).join("")).join()}]`
  )
  const cursor = next === undefined ? null : cursorOf(state, next)
  const hasChanges = elements.length > 0 || fields.too_large !== undefined
  return { body: { type: "map_watch_ok", changes, cursor, ...fields }, bytes, hasChanges, next }
}

const noChanges = (state: State, next: number | undefined): Polled => replyWith(state, new Page(state), 0, next)

/** The changes of the keys with a prefix, starting at position `from` of the change log. */
const poll = (state: State, from: number, prefix: string): Polled => {
  const { keys, uptimeMs } = tableOf(state)
  const logged = keys.changes.since(from)
  if (logged === undefined) return noChanges(state, undefined)
  const page = new Page<ChangeLog.Change>(state)
  let next = from
  let bytes = 0
  for (const change of logged) {
    if (change.key.startsWith(prefix)) {
      const changeBytes = Views.printChange(change, uptimeMs).reduce((sum, part) => sum + byteLength(part), 0)
      if (page.elements.length === limits.pageSize) break
      const isAdded = page.add(change, changeBytes)
      if (!isAdded) break
      bytes += changeBytes
    }
    next++
  }
  return replyWith(state, page, bytes, next)
}

/** Handles `map_watch`. A poll that is allowed to wait is queued, and {@link answerDue} answers it. */
export const onWatch = (
  state: State,
  { current = isCurrent(state), cursor, prefix = "", wait_ms = 0 }: typeof Watch.Type,
  request: Header,
  env: Env
): Step => {
  const from = parseCursor(cursor)
  if (from === undefined || from.process !== state.process?.id)
    return [state, [reply(noChanges(state, undefined).body)]]
  const isFull = state.pendingPolls.length + state.idlePolls.polls.length >= LongPolls.maxWaiting
  // A prefix that is longer than any key can never match. Answer at once, rather than keep that prefix in memory.
  if (isFull || prefix.length > limits.keyBytes) return [state, [reply(poll(state, from.next, prefix).body)]]
  const deadlineMs = LongPolls.deadlineOf(request, wait_ms, env)
  const watcher = { request, prefix, next: from.next, current, deadlineMs, notBeforeMs: -Infinity }
  return [update(state, { pendingPolls: [...state.pendingPolls, watcher] }), []]
}

/**
 * Whether a poll must be answered even if none of its keys has changed: the node is shutting down, or its `current`
 * differs from the `current` that the client last saw.
 */
const endsAll = (state: State, current: boolean): boolean =>
  current !== isCurrent(state) || state.replication.delivery.drain !== undefined

/** Whether a poll at position `next` has nothing to report: it is at the end of the log, and need not end early. */
const isChecked = (state: State, next: number, current: boolean): boolean =>
  next === tableOf(state).keys.changes.next && !endsAll(state, current)

/** When a long poll is to be looked at next, in ms of `Env.now`. */
export const dueMs = (state: State): number => {
  const { deadlineMs, next, polls } = state.idlePolls
  const nowMs = timeOf(state, tableOf(state).uptimeMs)
  // All idle polls have the same `current`, so it is enough to check the first.
  const idleMs = polls[0] === undefined || isChecked(state, next, polls[0].current) ? deadlineMs : nowMs
  return LongPolls.resumeMs(state.pendingPolls) ?? (state.pendingPolls.length > 0 ? Math.min(nowMs, idleMs) : idleMs)
}

/** Answers the long polls that have news, or whose time is up at `nowMs`, until the step's budget is spent. */
export const answerDue = (state: State, nowMs: number, isTick = true): Step => {
  if (dueMs(state) > nowMs || (!isTick && LongPolls.resumeMs(state.pendingPolls) !== undefined)) return [state, []]
  const log = tableOf(state).keys.changes
  const [first] = state.idlePolls.polls
  const wakesAll = first !== undefined && endsAll(state, first.current)
  const [idle, woken] = IdlePolls.wake(state.idlePolls, log, wakesAll ? Infinity : nowMs)
  // Polls with the same position and prefix share one reply body, so that it is serialized only once.
  const shared = new Map<string, Polled>()
  const pollOnce = ({ next, prefix }: IdlePolls.LongPoll): Polled =>
    shared.getOrInsertComputed(`${next} ${prefix}`, () => poll(state, next, prefix))
  const polls = [...state.pendingPolls, ...woken]
  const [waiting, outputs] = LongPolls.answerWithinBudget(polls, nowMs, (watcher, hasRoom) => {
    const { body, bytes, hasChanges, next } = hasRoom ? pollOnce(watcher) : noChanges(state, watcher.next)
    const waits = !hasChanges && watcher.deadlineMs > nowMs && !endsAll(state, watcher.current)
    return waits && next !== undefined
      ? { waiting: { ...watcher, next } }
      : { answer: reply(body, watcher.request), bytes }
  })
  const isIdle = ({ current, deadlineMs, next, notBeforeMs }: IdlePolls.LongPoll) =>
    notBeforeMs === -Infinity && deadlineMs > nowMs && isChecked(state, next, current)
  const idlePolls = waiting.some(isIdle) ? IdlePolls.make([...idle.polls, ...waiting.filter(isIdle)], log.next) : idle
  return [update(state, { pendingPolls: waiting.filter((watcher) => !isIdle(watcher)), idlePolls }), outputs]
}

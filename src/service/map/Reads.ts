/**
 * `map_get`, `map_list` and `map_watch`. Each answer fits into one message, and takes bounded work.
 */
import * as Admission from "../../node/gossip/Admission.ts"
import * as Batches from "../../node/gossip/data/Batches.ts"
import * as LongPolls from "../../node/gossip/LongPolls.ts"
import { boundsOf, maxMessageBytes } from "../../node/gossip/State.ts"
import { refuseRead } from "../../node/gossip/transitions/Assessment.ts"
import { tooLargeLabels } from "../../node/gossip/transitions/Currency.ts"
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

/** A page ends after this many keys, even if none of them shows anything. */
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
    this.#leftBytes = Batches.roomBytes(boundsOf(state.gossip)) - reservedBytes
    this.#maxElementBytes = Batches.roomBytes({ message_bytes: maxMessageBytes(state.gossip) }) - reservedBytes
  }

  /**
   * Adds an element, or only its key if no message can carry it. Returns false if the page is full; an empty one never
   * is.
   */
  add(element: A, elementBytes = Admission.wireBytesOf(this.#state.gossip, printCompact(element))): boolean {
    // The key may be repeated as the page's `next`.
    const keyBytes = byteLength(JSON.stringify(element.key))
    const bytes = elementBytes + keyBytes + 2
    const isTooLarge = bytes > this.#maxElementBytes
    this.#leftBytes -= isTooLarge ? 2 * keyBytes + 2 : bytes
    if (this.#leftBytes < 0 && this.elements.length + this.#tooLarge.length > 0) return false
    if (isTooLarge) this.#tooLarge.push(element.key)
    else this.elements.push(element)
    return true
  }

  /** Names the keys that exist, but whose values cannot reach this node, as far as there is room. */
  addUnreachable(matches: (key: string) => boolean): void {
    const table = tableOf(this.#state)
    for (const key of tooLargeLabels(this.#state.gossip)) {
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

/** The process that a cursor is of, and the number of its next change; undefined if the text is no cursor. */
export const parseCursor = (cursor: string): { readonly process: string; readonly next: number } | undefined => {
  const [, process, digits] = /^(\w+)-(\d{1,15})$/.exec(cursor) ?? []
  return process === undefined ? undefined : { process, next: Number(digits) }
}

/**
 * Whether a reply may say that a key is absent. The commands before 0.7.0, whose sender is `cli`, do not say `partial`.
 * They ask every node before a write, and fail if one refuses. An address over NATS is a sender and its inbox.
 */
const mayDeny = ({ gossip }: State, partial: boolean | undefined, { from }: Header): boolean =>
  gossip.initialSync.isDone || (partial ?? from.startsWith("cli "))

/** `map_get`. */
export const onGet = (state: State, { key, partial }: typeof Get.Type, request: Header): Step => {
  const table = tableOf(state)
  const versions = Views.heldVersions(table, key).slice(0, limits.replaces).map(Version.format)
  const page = new Page<Views.Entry>(state, print(versions).length)
  const [shown, ...others] = Views.visibleVersions(table, key)
  if (shown !== undefined) page.add(Views.entryOf(shown, table.uptimeMs))
  else if (!mayDeny(state, partial, request)) return [state, [reply(refuseRead(state.gossip))]]
  else page.addUnreachable((other) => other === key)
  const { fields } = page
  const entry = page.elements[0] ?? null
  for (const other of entry === null ? [] : others) if (!page.add(Views.entryOf(other, table.uptimeMs))) break
  const conflicts = page.elements.slice(1)
  const omitted = others.length - conflicts.length
  return [
    state,
    [reply({ type: "map_get_ok", entry, conflicts, versions, ...(omitted === 0 ? {} : { omitted }), ...fields })]
  ]
}

/** `map_list`. */
export const onList = (state: State, list: typeof List.Type, request: Header): Step => {
  const { after, limit = limits.pageSize, partial, prefix = "" } = list
  if (!mayDeny(state, partial, request)) return [state, [reply(refuseRead(state.gossip))]]
  const table = tableOf(state)
  const page = new Page<Views.Entry>(state)
  const body = {
    type: "map_list_ok",
    entries: page.elements,
    cursor: cursorOf(state, table.keys.changes.next)
  } as const
  if (after === undefined) page.addUnreachable((key) => key.startsWith(prefix))
  let [next, scanned] = ["", 0]
  for (const [key, entry] of Views.scan(table, prefix, after)) {
    // Only a key with an entry is sure to have room as the page's `next`.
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

/** The changes of the keys with a prefix, from a number on. */
const poll = (state: State, from: number, prefix: string): Polled => {
  const { keys, uptimeMs } = tableOf(state)
  const logged = keys.changes.since(from)
  if (logged === undefined) return noChanges(state, undefined)
  const page = new Page<ChangeLog.Change>(state)
  let [next, bytes] = [from, 0]
  for (const change of logged) {
    if (change.key.startsWith(prefix)) {
      const changeBytes = Views.printChange(change, uptimeMs).reduce((sum, part) => sum + byteLength(part), 0)
      if (page.elements.length === limits.pageSize || !page.add(change, changeBytes)) break
      bytes += changeBytes
    }
    next++
  }
  return replyWith(state, page, bytes, next)
}

/** `map_watch`. If it may wait, it is answered by {@link answerDue}. */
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
  // No key has a longer prefix, and each poll that waits keeps its own in memory.
  if (isFull || prefix.length > limits.keyBytes) return [state, [reply(poll(state, from.next, prefix).body)]]
  const deadlineMs = LongPolls.deadlineOf(request, wait_ms, env)
  const watcher = { request, prefix, next: from.next, current, deadlineMs, notBeforeMs: -Infinity }
  return [update(state, { pendingPolls: [...state.pendingPolls, watcher] }), []]
}

/**
 * Whether a poll ends whatever its prefix: the node is shutting down, or `current`, which its client has last heard, is
 * no longer true.
 */
const endsAll = (state: State, current: boolean): boolean =>
  current !== isCurrent(state) || state.gossip.delivery.drain !== undefined

/** Whether polls have been checked against the node as it is. */
const isChecked = (state: State, next: number, current: boolean): boolean =>
  next === tableOf(state).keys.changes.next && !endsAll(state, current)

/** When a long poll is to be looked at next, in ms of `Env.now`. */
export const dueMs = (state: State): number => {
  const { deadlineMs, next, polls } = state.idlePolls
  const nowMs = timeOf(state, tableOf(state).uptimeMs)
  // The idle polls all agree on whether the node is current.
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
  // Watchers that are level share one body, which is printed once.
  const shared = new Map<string, Polled>()
  const pollOnce = ({ next, prefix }: IdlePolls.LongPoll): Polled => {
    const polled = shared.get(`${next} ${prefix}`) ?? poll(state, next, prefix)
    shared.set(`${next} ${prefix}`, polled)
    return polled
  }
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

/**
 * Meetings: gossip rounds with a rotating coordinator, the *host*. Every T ms (`meeting_ms`), all nodes compute the
 * same pseudo-random host. A meeting has three steps:
 * 1. Each node with unlisted values sends them to the host. Such a node is a *guest*, and its message is an *arrival*.
 * 2. The host waits until nearly all guests have had time to arrive.
 * 3. The host sends all the values to all nodes. That message is the *list*.
 *
 * So 2(n − 1) messages give every node every value, and no protocol of one-way messages needs fewer (Harary, Schwenk
 * 1974). If no list names a value, its guest brings it to a later meeting. Hosts rotate, so no node is a single point
 * of failure.
 *
 * A node that receives an arrival acts as the host, even if it has computed another host. If it has closed the meeting
 * already, it brings the values to a later meeting itself. So skewed clocks and differing membership lists cost time
 * and messages, but never lose a value.
 */
import type { Env } from "../../runtime/parts/Component.ts"
import * as Output from "../../runtime/contract/Output.ts"
import type { NodeId } from "../../protocol/Message.ts"
import * as Listed from "../data/Listed.ts"
import * as MeetingClock from "../data/MeetingClock.ts"
import type { Item } from "../data/Replica.ts"
import * as Unlisted from "../data/Unlisted.ts"
import * as Wait from "../data/Wait.ts"
import type { Arrival, List } from "../Messages.ts"
import {
  type Guest,
  type Hosting,
  neverHosted,
  noMeetings,
  noRepair,
  type State,
  update,
  updateMeetings
} from "../State.ts"
import { andThen, type Step } from "../Step.ts"
import * as AntiEntropy from "./AntiEntropy.ts"
import * as Forwarding from "./Forwarding.ts"
import * as Ingest from "../primitives/Ingest.ts"
import * as Outbound from "../primitives/Outbound.ts"
import * as Schedule from "../primitives/Schedule.ts"

/** Advances the meeting clock to at least the time at which a peer sent a message. */
export const observeClock = (state: State, sentMs: number): State => {
  const clock = MeetingClock.observe(state.clock, sentMs)
  return clock === state.clock ? state : update(state, { clock })
}

/**
 * Schedules the next meeting again after a change of settings or members. If the node no longer takes part in meetings,
 * it leaves its unlisted values to anti-entropy.
 */
export const reschedule = (state: State, env: Env): State => {
  if (!Schedule.meets(state, env)) {
    // Withheld items are listed without meetings too, so the record of listed items then stays valid.
    const listed = state.controls.withholdsWrites ? state.meetings.listed : Listed.none
    const next = updateMeetings(state, { dueMs: undefined, hosting: undefined, listed })
    return update(next, { unlisted: Unlisted.none })
  }
  const dueMs = state.unlisted.length === 0 ? undefined : Schedule.nextMeetingMs(state, state.clock.timeMs)
  return updateMeetings(state, { dueMs })
}

/**
 * Reads the meeting clock. If the clock has gone back, every timer that was set by it would fire late by that amount.
 * So the node then resets its meetings and comparisons, and schedules them again.
 */
export const advanceClock = (state: State, env: Env): State => {
  const clock = MeetingClock.read(state.clock, env.now, env.wall)
  if (clock === state.clock) return state
  if (clock.leadMs >= state.clock.leadMs) return update(state, { clock })
  const unlisted = Unlisted.resetAttempts(state.unlisted)
  return reschedule(update(state, { clock, unlisted, meetings: noMeetings, repair: noRepair }), env)
}

/**
 * A host without a measurement of the latencies extends its wait for each guest. It refuses a guest that seems this
 * late, because that guest's clock must be behind. Otherwise a guest whose clock shows 1970 would keep the meeting open
 * for years.
 */
const maxLatenessMs = 20 * Wait.initialWaitMs

/** Opens a meeting that this node hosts. */
const open = (beginMs: number, waitMs: number | undefined): Hosting => ({
  beginMs,
  waitMs: waitMs ?? Wait.initialWaitMs,
  isGuess: waitMs === undefined,
  guests: [],
  repeats: [],
  reportedMs: []
})

/** Sends items to the hosts of a meeting. If this node is one of the hosts, it also opens the meeting. */
const sendArrival = (state: State, items: ReadonlyArray<Item>, beginMs: number, env: Env): Step => {
  const { selection, settings } = state
  const { hosted, hosting, waitMs } = state.meetings
  const hosts = selection.hosts?.(beginMs, settings.hosts, env) ?? []
  const others = hosts.filter((host) => host !== env.self)
  const isHost = others.length < hosts.length
  const reports = hosted.hasReport && others.length > 0
  const neededMs = reports ? Wait.neededMs(hosted.latenessesMs, settings.attendance, waitMs) : undefined
  const next = updateMeetings(state, {
    hosted: reports ? { ...hosted, hasReport: false } : hosted,
    hosting: isHost && hosting === undefined ? open(beginMs, waitMs) : hosting
  })
  return Outbound.sendItems(next, others, items, (values) => ({
    type: "gossip",
    kind: "arrival",
    values,
    meeting: beginMs,
    needed: neededMs === undefined ? undefined : Math.ceil(neededMs)
  }))
}

const formatCount = (count: number): string => `${count} ${count === 1 ? "value" : "values"}`

/** Logs which hosts have not answered, and what becomes of the values that were brought to them. */
const noteUnanswered = ({ selection, settings }: State, brought: Unlisted.Brought, env: Env): Output.Note => {
  const { givenUp, retried, unanswered } = brought
  const hosts = new Set(unanswered.flatMap((beginMs) => selection.hosts?.(beginMs, settings.hosts, env) ?? []))
  hosts.delete(env.self)
  const outcomes = [
    ...(retried === 0 ? [] : [`${formatCount(retried)} brought again`]),
    ...(givenUp === 0 ? [] : [`${formatCount(givenUp)} left to comparisons`])
  ]
  return Output.note(`no answer from ${[...hosts].join()}: ${outcomes.join(", ")}`)
}

/** Attends a meeting: sends its hosts the unlisted items that are due. */
const attend = (before: State, beginMs: number, env: Env): Step => {
  const brought = Unlisted.bring(before.unlisted, {
    beginMs,
    maxAttempts: before.settings.rounds,
    retryMs: Schedule.listDeadlineMs(before, beginMs)
  })
  const { items, unanswered, unlisted } = brought
  const dueMs =
    unlisted.length === 0 ? undefined : Schedule.nextMeetingMs(before, beginMs, Unlisted.earliestMs(unlisted))
  const state = update(updateMeetings(before, { dueMs, hasMissed: false }), { unlisted })
  const notes = unanswered.length === 0 ? [] : [noteUnanswered(before, brought, env)]
  return items.length === 0 ? [state, notes] : andThen(sendArrival(state, items, beginMs, env), (next) => [next, notes])
}

/**
 * Attends the meeting that is due, unless this node would arrive too late, as after a pause. It never skips two
 * meetings in a row. On a busy machine it might be too late for many meetings, and arriving late is better than keeping
 * values that no other node has.
 */
const attendIfDue = (state: State, env: Env): Step => {
  const { dueMs, hasMissed, waitMs = Wait.initialWaitMs } = state.meetings
  const nowMs = state.clock.timeMs
  if (dueMs === undefined || dueMs > nowMs) return [state, []]
  const beginMs = Schedule.lastMeetingMs(state)
  const isInTime = nowMs - beginMs <= Wait.latestArrivalMs(waitMs)
  if (beginMs >= dueMs && (isInTime || hasMissed)) return attend(state, beginMs, env)
  return [updateMeetings(state, { dueMs: Schedule.nextMeetingMs(state, nowMs), hasMissed: true }), []]
}

/** The meeting that an arriving guest joins. Undefined if that meeting is closed, or if the guest's clock is wrong. */
const meetingFor = ({ meetings, settings }: State, beginMs: number, latenessMs: number): Hosting | undefined => {
  const { hosted, hosting, waitMs } = meetings
  // This node's clock has just been advanced to the guest's. So the lateness is negative only if the guest's clock is
  // more than a day ahead, which no peer follows.
  if (latenessMs < 0 || beginMs < hosted.beginMs) return undefined
  const isListed = beginMs === hosted.beginMs
  // If more guests are late than were in time, the latencies have changed.
  const hasLatencyChanged = isListed && hosted.inTime < (settings.attendance / 2) * (hosted.latenessesMs.length + 1)
  // With attendance 1, the host reopens the meeting once, for guests that just missed the list.
  const isClosed = isListed && (settings.attendance < 1 || hosted.lists > 1)
  if (isClosed && !hasLatencyChanged) return undefined
  const meeting = hosting ?? open(beginMs, hasLatencyChanged ? undefined : isListed ? latenessMs : waitMs)
  return meeting.isGuess && latenessMs >= maxLatenessMs ? undefined : meeting
}

/** `gossip` of kind `arrival`: a guest brings values to a meeting of which this node is a host. */
export const onArrival = (received: State, arrival: Arrival, guest: NodeId, env: Env): Step => {
  const { meeting: beginMs, values } = arrival
  if (!Schedule.meets(received, env)) return Forwarding.relay(received, { values }, guest, env)
  const before = observeClock(received, beginMs)
  const latenessMs = before.clock.timeMs - beginMs
  const meeting = meetingFor(before, beginMs, latenessMs)
  // If the guest joins no meeting, this node brings the guest's values to the next meeting itself.
  const notBeforeMs = meeting === undefined ? -Infinity : Schedule.listDeadlineMs(before, beginMs)
  const [stored, merged] = Ingest.storeUnlisted(before, values, notBeforeMs, env)
  const state =
    meeting === undefined
      ? recordLateGuest(stored, beginMs, latenessMs)
      : admitGuest(stored, meeting, { name: guest, latenessMs }, arrival.needed, merged.known)
  return [state, Ingest.countDuplicates(merged)]
}

/**
 * Records a guest that missed the list of this node's last hosted meeting. In its next arrival, this node reports how
 * long it should have waited.
 */
const recordLateGuest = (state: State, beginMs: number, latenessMs: number): State => {
  const { hosted } = state.meetings
  if (beginMs !== hosted.beginMs) return state
  const latenessesMs = [...hosted.latenessesMs, latenessMs]
  return updateMeetings(state, { hosted: { ...hosted, latenessesMs, hasReport: true } })
}

/** Adds a guest that has come in time to the meeting. `known` has the guest's items that this node already had. */
const admitGuest = (
  state: State,
  meeting: Hosting,
  guest: Guest,
  reportedMs: number | undefined,
  known: ReadonlyArray<Item>
): State =>
  updateMeetings(state, {
    hosting: {
      beginMs: meeting.beginMs,
      waitMs: meeting.isGuess
        ? Wait.extendInitial(guest.latenessMs)
        : Wait.extend(meeting.waitMs, guest.latenessMs, state.settings.attendance),
      isGuess: meeting.isGuess,
      guests: [...meeting.guests, guest],
      repeats: known.length === 0 ? meeting.repeats : addRepeats(state, meeting.repeats, known),
      reportedMs: reportedMs === undefined ? meeting.reportedMs : [...meeting.reportedMs, reportedMs]
    }
  })

/** Adds to `repeats` the `known` items that are already listed at this node, without duplicates. */
const addRepeats = (state: State, repeats: ReadonlyArray<Item>, known: ReadonlyArray<Item>): ReadonlyArray<Item> => {
  const listed = new Set([...repeats, ...Unlisted.items(state.unlisted)].map(({ hash }) => hash))
  const all = [...repeats]
  for (const item of known) {
    if (listed.has(item.hash)) continue
    listed.add(item.hash)
    all.push(item)
  }
  return all
}

/**
 * How long a host should wait, from this host's own measurement and its guests' reports. Undefined if there is neither.
 */
const measureWait = (
  { beginMs, guests, isGuess, reportedMs, waitMs }: Hosting,
  nowMs: number,
  attendance: number
): number | undefined => {
  // A host that has stalled itself cannot tell how long its guests took.
  const hasStalled = nowMs > beginMs + waitMs + Wait.slackMs(waitMs)
  const latenessesMs = guests.map(({ latenessMs }) => latenessMs)
  const ownMs = hasStalled ? undefined : Wait.neededMs(latenessesMs, attendance, isGuess ? undefined : waitMs)
  return Wait.combine(ownMs === undefined ? reportedMs : [...reportedMs, ownMs], attendance)
}

/**
 * Ends the meeting by sending its list to all nodes. If the meeting has no item that is still unlisted, the list goes
 * only to the guests.
 */
const sendList = (before: State, hosting: Hosting, env: Env): Step => {
  const { meetings, settings } = before
  const { beginMs, guests, isGuess, repeats } = hosting
  const news = Unlisted.items(before.unlisted)
  const needed = measureWait(hosting, before.clock.timeMs, settings.attendance)
  const reopened = beginMs === meetings.hosted.beginMs ? meetings.hosted : neverHosted
  const state = updateMeetings(update(before, { unlisted: Unlisted.none }), {
    dueMs: undefined,
    hosting: undefined,
    hosted: {
      beginMs,
      lists: reopened.lists + 1,
      inTime: reopened.inTime + guests.length,
      latenessesMs: [...reopened.latenessesMs, ...guests.map(({ latenessMs }) => latenessMs)],
      hasReport: false
    },
    waitMs: needed === undefined ? meetings.waitMs : Wait.adapt(isGuess ? undefined : meetings.waitMs, needed),
    listed: Listed.add(meetings.listed, beginMs, news, new Set(repeats.map(({ hash }) => hash)))
  })
  // At the end of input a host sends its list before the wait is over.
  const waitedMs = Math.min(hosting.waitMs, before.clock.timeMs - beginMs)
  const digest = AntiEntropy.settledDigest(state, beginMs + waitedMs, waitedMs)
  const earlier = digest && { ago: beginMs - digest.up_to, count: digest.count, sum: digest.sum }
  // Guests get the list even if this node does not know them as members.
  const receivers = new Set([...(news.length > 0 ? env.nodes : []), ...guests.map(({ name }) => name)])
  receivers.delete(env.self)
  const sent = Outbound.sendItems(
    digest === undefined ? state : AntiEntropy.onListCompared(state),
    [...receivers],
    [...news, ...repeats],
    (values, isLast) => ({
      type: "gossip",
      kind: "list",
      values,
      meeting: beginMs,
      wait: Math.floor(waitedMs),
      needed,
      earlier: isLast ? earlier : undefined
    })
  )
  const summary = `hosted the meeting of ${beginMs}: waited ${Math.round(waitedMs)} ms, ${guests.length} came, ${formatCount(news.length)} new`
  const measured = needed === undefined ? "" : `; ${needed} ms would have been enough`
  return andThen(sent, (next) => [next, [Output.note(summary + measured)]])
}

const listDueMs = ({ meetings: { hosting } }: State): number =>
  hosting === undefined ? Infinity : hosting.beginMs + hosting.waitMs

const sendListIfDue = (state: State, env: Env): Step => {
  const { hosting } = state.meetings
  return hosting !== undefined && listDueMs(state) <= state.clock.timeMs ? sendList(state, hosting, env) : [state, []]
}

/** When the next arrival or list is due, in ms of the meeting clock. */
export const dueMs = (state: State): number => Math.min(state.meetings.dueMs ?? Infinity, listDueMs(state))

/** Sends the list that is due, and goes to the meeting that is due. */
export const onTick = (state: State, env: Env): Step => {
  const attended = andThen(sendListIfDue(state, env), (next) => attendIfDue(next, env))
  // If this node has just opened its own meeting so late that the wait is already over, it sends the list at once.
  return andThen(attended, (next) => sendListIfDue(next, env))
}

/**
 * Handles the end of the node's input. A host sends its list at once. Any other node brings its values to the hosts of
 * the latest meeting, if it may have sent them nowhere yet: its fanout is 0, or a policy decides what is forwarded.
 */
export const flush = (state: State, env: Env): Step => {
  const mayNotForward = state.settings.fanout === 0 || state.options.policy !== undefined
  const hasUnsent = mayNotForward && Unlisted.hasUnsent(state.unlisted)
  const attended: Step =
    state.meetings.hosting === undefined && hasUnsent ? attend(state, Schedule.lastMeetingMs(state), env) : [state, []]
  // No further tick will come, so a host cannot wait for its guests.
  return andThen(attended, (next) =>
    next.meetings.hosting === undefined ? [next, []] : sendList(next, next.meetings.hosting, env)
  )
}

/**
 * `gossip` of kind `list`: stores the values of a meeting. If the list has the sender's digest, this node compares it
 * with its own.
 */
export const onList = (received: State, list: List, host: NodeId): Step => {
  const { earlier, meeting, needed, values, wait } = list
  const before = observeClock(received, meeting + wait)
  // A meeting can lie in the future only if the sender's clock is more than a day ahead, which no peer follows. Its
  // values count as listed now.
  const [stored, merged] = Ingest.storeListed(before, values, Math.min(meeting, before.clock.timeMs))
  const state =
    needed === undefined ? stored : updateMeetings(stored, { waitMs: Wait.adapt(stored.meetings.waitMs, needed) })
  if (earlier === undefined) return [state, Ingest.countDuplicates(merged)]
  const { ago, count, sum } = earlier
  const up_to = Math.max(-MeetingClock.horizonMs, meeting - ago)
  const compared = AntiEntropy.compareWithHost(state, { up_to, count, sum }, host)
  return andThen(compared, (next) => [next, Ingest.countDuplicates(merged)])
}

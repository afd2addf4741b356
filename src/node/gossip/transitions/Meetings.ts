/**
 * Meetings: rounds with a rotating coordinator. Every T ms all nodes turn to the same random host, which sends everybody what everybody
 * has brought.
 *
 * A node with unlisted values sends them to the host when the meeting begins: its arrival. The host waits until nearly all guests can
 * have arrived, and then sends all values to all nodes: the list. So 2(n − 1) messages give everybody everything, and no protocol of
 * one-way messages needs fewer (Harary, Schwenk 1974). The next meeting has another host, so nobody is a single point of failure: values
 * that no list names are brought to further meetings.
 *
 * A node that is sent an arrival acts as the host, whether or not it thinks that it is. If its list has gone already, it brings the values
 * to its own next meeting. So skewed clocks and differing memberships cost time and messages, but never a value.
 */
import type { Env } from "../../runtime/parts/Component.ts"
import * as Output from "../../runtime/parts/Output.ts"
import type { NodeId } from "../../protocol/Message.ts"
import * as Listed from "../data/Listed.ts"
import * as MeetingClock from "../data/MeetingClock.ts"
import type { Item } from "../data/Replica.ts"
import * as Unlisted from "../data/Unlisted.ts"
import * as Wait from "../data/Wait.ts"
import type { Arrival, List } from "../Messages.ts"
import {
  andThen,
  type Guest,
  type Hosting,
  neverHosted,
  noMeetings,
  noRepair,
  type State,
  type Step,
  update,
  updateMeetings
} from "../State.ts"
import * as AntiEntropy from "./AntiEntropy.ts"
import * as Forwarding from "./Forwarding.ts"
import * as Ingest from "./Ingest.ts"
import * as Outbound from "./Outbound.ts"
import * as Schedule from "./Schedule.ts"

/** Advances the meeting clock to at least the time at which a peer sent a message. */
export const observeClock = (state: State, sentMs: number): State => {
  const clock = MeetingClock.observe(state.clock, sentMs)
  return clock === state.clock ? state : update(state, { clock })
}

/** Plans the next meeting again after a change of settings or members. Without meetings, unlisted values are left to anti-entropy. */
export const reschedule = (state: State, env: Env): State => {
  if (!Schedule.meets(state, env)) {
    // Publishes go on, and what they have listed stays true.
    const listed = state.options.publishes ? state.meetings.listed : Listed.none
    const next = updateMeetings(state, { dueMs: undefined, hosting: undefined, listed })
    return update(next, { unlisted: Unlisted.none })
  }
  const dueMs = state.unlisted.length === 0 ? undefined : Schedule.nextMeetingMs(state, state.clock.timeMs)
  return updateMeetings(state, { dueMs })
}

/** Reads the meeting clock. If it has gone back, every timer that was set by it would wait for as long as it was wrong, so they start again. */
export const advanceClock = (state: State, env: Env): State => {
  const clock = MeetingClock.read(state.clock, env.now, env.wall)
  if (clock === state.clock) return state
  if (clock.leadMs >= state.clock.leadMs) return update(state, { clock })
  const unlisted = Unlisted.resetAttempts(state.unlisted)
  return reschedule(update(state, { clock, unlisted, meetings: noMeetings, repair: noRepair }), env)
}

/**
 * A host that does not know the latencies admits no guest that is this late: the guest's clock is behind. Otherwise a
 * clock that shows 1970 would keep its meeting open for years.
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

/** Sends items to the hosts of a meeting. A node that is a host itself opens the meeting. */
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
  return Outbound.sendItems(next, others, items, env, (values) => ({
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

/** Goes to a meeting with the unlisted items that are due. */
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
 * Goes to the meeting that is due, unless this node would come too late, as after a pause. But it skips only one. On a busy machine it may
 * be too late for many, and a late guest costs less than values that nobody else has.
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

/** The meeting that a guest joins; undefined if its list has gone, or the guest's clock is wrong. */
const meetingFor = ({ meetings, settings }: State, beginMs: number, latenessMs: number): Hosting | undefined => {
  const { hosted, hosting, waitMs } = meetings
  // A guest is early only if its clock is so far ahead that no peer follows it.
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
  if (!Schedule.meets(received, env)) return Forwarding.relay(received, values, guest, env)
  const before = observeClock(received, beginMs)
  const latenessMs = before.clock.timeMs - beginMs
  const meeting = meetingFor(before, beginMs, latenessMs)
  // The values of a guest that joins no meeting go to this node's next one.
  const notBeforeMs = meeting === undefined ? -Infinity : Schedule.listDeadlineMs(before, beginMs)
  const [stored, merged] = Ingest.storeUnlisted(before, values, notBeforeMs, env)
  const state =
    meeting === undefined
      ? recordLateGuest(stored, beginMs, latenessMs)
      : admitGuest(stored, meeting, { name: guest, latenessMs }, arrival.needed, merged.known)
  return [state, Ingest.countDuplicates(merged)]
}

/** If a guest has just missed the list, this node reports at its next meeting how late it was. */
const recordLateGuest = (state: State, beginMs: number, latenessMs: number): State => {
  const { hosted } = state.meetings
  if (beginMs !== hosted.beginMs) return state
  const latenessesMs = [...hosted.latenessesMs, latenessMs]
  return updateMeetings(state, { hosted: { ...hosted, latenessesMs, hasReport: true } })
}

/** A guest has come in time. `known` is what it has brought that this node had already. */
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

/** Adds those of the known items that are listed at this node, each once. */
const addRepeats = (state: State, repeats: ReadonlyArray<Item>, known: ReadonlyArray<Item>): ReadonlyArray<Item> => {
  const listed = new Set([...repeats, ...Unlisted.items(state.unlisted)].map(({ hash }) => hash))
  return [...repeats, ...known.filter(({ hash }) => !listed.has(hash) && listed.add(hash))]
}

/** How long hosts should have waited, as far as the host of this meeting knows; undefined if it cannot tell. */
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

/** The host sends the list to everybody. If all of it was listed already, only to its guests. */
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
    env,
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
  // A node that comes late to a meeting of its own, whose wait is short, sends the list at once.
  return andThen(attended, (next) => sendListIfDue(next, env))
}

/** The end of input: a host sends its list, and a node that has sent its values nowhere yet brings them to the present hosts. */
export const flush = (state: State, env: Env): Step => {
  const hasUnsent = state.settings.fanout === 0 && Unlisted.hasUnsent(state.unlisted)
  const attended: Step =
    state.meetings.hosting === undefined && hasUnsent ? attend(state, Schedule.lastMeetingMs(state), env) : [state, []]
  // No tick will come when the wait is over.
  return andThen(attended, (next) =>
    next.meetings.hosting === undefined ? [next, []] : sendList(next, next.meetings.hosting, env)
  )
}

/** `gossip` of kind `list`: the values of a meeting or of a publish, and what was listed at the sender before. */
export const onList = (received: State, list: List, host: NodeId, env: Env): Step => {
  const { earlier, meeting, needed, values, wait } = list
  const before = observeClock(received, meeting + wait)
  // A meeting in the future comes from a broken clock, which no peer follows.
  const [stored, merged] = Ingest.storeListed(before, values, Math.min(meeting, before.clock.timeMs))
  const state =
    needed === undefined ? stored : updateMeetings(stored, { waitMs: Wait.adapt(stored.meetings.waitMs, needed) })
  if (earlier === undefined) return [state, Ingest.countDuplicates(merged)]
  const { ago, count, sum } = earlier
  const up_to = Math.max(-MeetingClock.horizonMs, meeting - ago)
  const compared = AntiEntropy.compareWithHost(state, { up_to, count, sum }, host, env)
  return andThen(compared, (next) => [next, Ingest.countDuplicates(merged)])
}

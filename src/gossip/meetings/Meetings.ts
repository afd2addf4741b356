/**
 * Meetings: every T ms all nodes turn to the same random host, which tells everybody what everybody has brought.
 *
 * A node with unconfirmed values sends them to the host when the meeting begins: it arrives. The host waits until nearly
 * everybody can have arrived, and then sends all values to all nodes: the list. So 2(n − 1) messages tell everybody
 * everything, and no protocol of one-way messages needs fewer (Harary, Schwenk 1974). The next meeting has another host, so
 * nobody is a point of failure: values that no host's list confirms are brought to further meetings.
 *
 * Whoever is sent an arrival is the host, whatever it thinks itself. If it has told everybody already, it brings the values
 * to its own next meeting. So clocks and lists of nodes that disagree cost time and messages, but never a value.
 *
 * Every exported function is a transition: (state, message, env) → (next state, outputs).
 */
import type { Env } from "../../node/Component.ts"
import * as Output from "../../node/Output.ts"
import type { Value } from "../../protocol/Value.ts"
import * as AntiEntropy from "../repair/AntiEntropy.ts"
import * as Batches from "../forwarding/Batches.ts"
import * as Confirmed from "./Confirmed.ts"
import * as Forwarding from "../forwarding/Forwarding.ts"
import * as Learning from "../known/Learning.ts"
import * as MeetingClock from "./MeetingClock.ts"
import type { Arrival, Gossip, List } from "../Messages.ts"
import {
  type Guest,
  type Hosting,
  neverHosted,
  recover,
  type State,
  type Step,
  type Transition,
  update
} from "../State.ts"
import * as Store from "../known/Store.ts"
import * as Unconfirmed from "./Unconfirmed.ts"
import * as Wait from "./Wait.ts"

/** The state after a message that its sender sent at this time or later, in ms of the meeting clock. */
export const sentAt = (state: State, sent: number): State => {
  const clock = MeetingClock.notBefore(state.clock, sent)
  return clock === state.clock ? state : update(state, { clock })
}

/** The state after a change of settings. Without meetings, what was not told is left to comparisons. */
export const configured = (state: State, env: Env): State => {
  if (!Learning.meets(state, env)) {
    const next = Learning.withMeetings(state, { due: undefined, hosting: undefined, confirmed: Confirmed.none })
    return update(next, { unconfirmed: Unconfirmed.none })
  }
  const due = Learning.meetingAfter(state.clock.time, -Infinity, state.settings.meeting_ms)
  return Learning.withMeetings(state, { due: state.unconfirmed.length === 0 ? undefined : due })
}

/**
 * The state after the meeting clock has gone back. What was put off until some time by the old clock would wait for as long as that
 * was wrong. So everything but the values begins anew.
 */
const anew = (state: State, clock: MeetingClock.MeetingClock, env: Env): State => {
  const { statistics, unconfirmed } = state
  const fresh = update(recover(state, state.selection), { statistics, unconfirmed: Unconfirmed.anew(unconfirmed) })
  return configured(update(fresh, { clock }), env)
}

/** The state at the time of this `env`. */
export const at = (state: State, env: Env): State => {
  const clock = MeetingClock.read(state.clock, env.now, env.wall)
  if (clock === state.clock) return state
  return clock.ahead < state.clock.ahead ? anew(state, clock, env) : update(state, { clock })
}

/**
 * A host that does not know the latencies hosts nobody who comes so many ms after the beginning, or later: the clock of that
 * guest is behind. Otherwise a clock that shows 1970 would keep its meeting open for years.
 */
const latest = 20 * Wait.guess

/** Opens a meeting that this node hosts. */
const open = (begin: number, wait: number | undefined): Hosting => ({
  begin,
  wait: wait ?? Wait.guess,
  isGuess: wait === undefined,
  guests: [],
  repeats: [],
  needed: []
})

/** Brings values to the hosts of a meeting. A node that is a host itself opens the meeting. */
const arrive = (state: State, values: ReadonlyArray<Value>, begin: number, env: Env): Step => {
  const { selection, settings } = state
  const { hosted, hosting, wait } = state.meetings
  const hosts = selection.hosts?.(begin, settings.hosts, env) ?? []
  const others = hosts.filter((host) => host !== env.self)
  const isHost = others.length < hosts.length
  const hasNews = hosted.isNews && others.length > 0
  const needed = hasNews ? Wait.enough(hosted.latenesses, settings.attendance, wait) : undefined
  const next = Learning.withMeetings(state, {
    hosted: hasNews ? { ...hosted, isNews: false } : hosted,
    hosting: isHost && hosting === undefined ? open(begin, wait) : hosting
  })
  const bodies = Batches.deal(values, settings).map((list): Gossip => ({
    type: "gossip",
    kind: "arrival",
    values: list,
    meeting: begin,
    needed: needed === undefined ? undefined : Math.ceil(needed)
  }))
  return Forwarding.sendTo(next, others, bodies)
}

const plural = (count: number): string => `${count} ${count === 1 ? "value" : "values"}`

/** Says which hosts have not answered, and what becomes of the values that were brought to them. */
const silence = (
  { selection, settings }: State,
  meetings: ReadonlyArray<number>,
  { again, givenUp }: { readonly again: number; readonly givenUp: number },
  env: Env
): Output.Note => {
  const hosts = new Set(meetings.flatMap((begin) => selection.hosts?.(begin, settings.hosts, env) ?? []))
  hosts.delete(env.self)
  const fates = [
    ...(again === 0 ? [] : [`${plural(again)} brought again`]),
    ...(givenUp === 0 ? [] : [`${plural(givenUp)} left to comparisons`])
  ]
  return Output.note(`no answer from ${[...hosts].join()}: ${fates.join(", ")}`)
}

/** Goes to the meeting that begins at `begin`, with what is unconfirmed. */
const goTo = (before: State, begin: number, env: Env): Step => {
  const { settings, store } = before
  const { givenUp, inVain, unanswered, unconfirmed, values } = Unconfirmed.bring(before.unconfirmed, store, {
    begin,
    most: settings.rounds,
    next: Learning.answerBy(before, begin)
  })
  const due =
    unconfirmed.length === 0
      ? undefined
      : Learning.meetingAfter(begin, Unconfirmed.earliest(unconfirmed), settings.meeting_ms)
  const state = update(Learning.withMeetings(before, { due, hasMissed: false }), { unconfirmed })
  const notes =
    inVain.length === 0 ? [] : [silence(before, inVain, { again: unanswered, givenUp: givenUp.length }, env)]
  if (values.length === 0) return [state, notes]
  const [next, arrivals] = arrive(state, values, begin, env)
  return [next, [...arrivals, ...notes]]
}

/**
 * The meeting that is due: the node goes there, unless it would come too late, as after a pause. But it misses only one. On a busy
 * machine it may be too late for many, and a late guest costs less than values that nobody else has.
 */
const meet = (state: State, env: Env): Step => {
  const { due, hasMissed, wait } = state.meetings
  const { meeting_ms } = state.settings
  const now = state.clock.time
  if (due === undefined || due > now) return [state, []]
  const begin = Math.floor(now / meeting_ms) * meeting_ms
  const isInTime = now - begin <= Wait.latestStart(wait ?? Wait.guess)
  if (begin >= due && (isInTime || hasMissed)) return goTo(state, begin, env)
  const next = Learning.meetingAfter(now, -Infinity, meeting_ms)
  return [Learning.withMeetings(state, { due: next, hasMissed: true }), []]
}

/**
 * The meeting to which a guest comes who is so many ms late; undefined if it comes to none: the list has gone, or its clock is
 * wrong.
 */
const meetingOf = ({ meetings, settings }: State, begin: number, lateness: number): Hosting | undefined => {
  const { hosted, hosting, wait } = meetings
  // A peer whose clock is so far ahead that nobody follows it is early.
  if (lateness < 0 || begin < hosted.begin) return undefined
  const isTold = begin === hosted.begin
  // If more guests are late than were in time, the latencies have changed.
  const isSurprised = isTold && hosted.inTime < (settings.attendance / 2) * (hosted.latenesses.length + 1)
  // A host that waits for everybody opens the meeting once more for those who have just missed the list.
  const isOver = isTold && (settings.attendance < 1 || hosted.lists > 1)
  if (isOver && !isSurprised) return undefined
  const meeting = hosting ?? open(begin, isSurprised ? undefined : isTold ? lateness : wait)
  return meeting.isGuess && lateness >= latest ? undefined : meeting
}

/** `gossip` of kind `arrival`: a peer brings values to a meeting of which this node is a host. */
export const arrival =
  (message: Arrival): Transition =>
  (received, { from }, env) => {
    const { meeting: begin, values } = message
    if (!Learning.meets(received, env)) return Forwarding.relay(received, { values }, from, env)
    const before = sentAt(AntiEntropy.heard(received), begin)
    const lateness = before.clock.time - begin
    const meeting = meetingOf(before, begin, lateness)
    const state =
      meeting === undefined
        ? postpone(before, message, lateness, env)
        : welcome(before, message, meeting, { name: from, lateness }, env)
    return [state, Learning.duplicates(values, before, state)]
  }

/**
 * A guest comes to no meeting of this node, which brings the values to its own next one. If the guest has just missed the list,
 * the node says there how late it was.
 */
const postpone = (before: State, { meeting: begin, values }: Arrival, lateness: number, env: Env): State => {
  const state = Learning.learn(before, values, -Infinity, env)
  const { hosted } = state.meetings
  if (begin !== hosted.begin) return state
  const latenesses = [...hosted.latenesses, lateness]
  return Learning.withMeetings(state, { hosted: { ...hosted, latenesses, isNews: true } })
}

/** A guest has come in time. Its values are part of the list. */
const welcome = (
  before: State,
  { meeting: begin, needed, values }: Arrival,
  meeting: Hosting,
  guest: Guest,
  env: Env
) => {
  const state = Learning.learn(before, values, Learning.answerBy(before, begin), env)
  const isNew = state.store.size - before.store.size === values.length
  return Learning.withMeetings(state, {
    hosting: {
      begin: meeting.begin,
      wait: meeting.isGuess
        ? Wait.beyond(guest.lateness)
        : Wait.withGuest(meeting.wait, guest.lateness, state.settings.attendance),
      isGuess: meeting.isGuess,
      guests: [...meeting.guests, guest],
      repeats: isNew ? meeting.repeats : withConfirmed(meeting.repeats, state, values),
      needed: needed === undefined ? meeting.needed : [...meeting.needed, needed]
    }
  })
}

/** With those of these values, all known, that are confirmed at this node; each once. */
const withConfirmed = (
  repeats: ReadonlyArray<Value>,
  { store, unconfirmed }: State,
  values: ReadonlyArray<Value>
): ReadonlyArray<Value> => {
  const others = Store.ValueSet.of([...repeats, ...Unconfirmed.values(unconfirmed, store)])
  return [...repeats, ...values.filter((value) => others.add(value))]
}

/** How long hosts should have waited, as far as the host of this meeting knows; undefined if it cannot tell. */
const measure = ({ begin, guests, isGuess, needed, wait }: Hosting, now: number, attendance: number) => {
  // A host that was held up itself cannot tell how long its guests took.
  const isHeldUp = now > begin + wait + Wait.slack(wait)
  const latenesses = guests.map(({ lateness }) => lateness)
  const enough = isHeldUp ? undefined : Wait.enough(latenesses, attendance, isGuess ? undefined : wait)
  return Wait.measured(enough === undefined ? needed : [...needed, enough], attendance)
}

/** The host tells everybody what was brought. If all of that is confirmed already, only those who brought it are told. */
const tell = (before: State, hosting: Hosting, env: Env): Step => {
  const { meetings, settings, store } = before
  const { begin, guests, isGuess, repeats, wait } = hosting
  const now = before.clock.time
  const news = Unconfirmed.values(before.unconfirmed, store)
  const needed = measure(hosting, now, settings.attendance)
  const earlier = begin === meetings.hosted.begin ? meetings.hosted : neverHosted
  const state = update(
    Learning.withMeetings(before, {
      due: undefined,
      hosting: undefined,
      hosted: {
        begin,
        lists: earlier.lists + 1,
        inTime: earlier.inTime + guests.length,
        latenesses: [...earlier.latenesses, ...guests.map(({ lateness }) => lateness)],
        isNews: false
      },
      wait: needed === undefined ? meetings.wait : Wait.after(isGuess ? undefined : meetings.wait, needed),
      confirmed: Confirmed.add(meetings.confirmed, begin, news, repeats)
    }),
    { unconfirmed: Unconfirmed.none }
  )
  // At the end of input a host tells everybody before its wait is over.
  const waited = Math.min(wait, now - begin)
  const confirmed = AntiEntropy.digest(state, begin + waited, waited)
  const lists = Batches.deal([...news, ...repeats], settings)
  const bodies = lists.map((values, index): Gossip => ({
    type: "gossip",
    kind: "list",
    values,
    meeting: begin,
    wait: Math.floor(waited),
    needed,
    earlier:
      confirmed === undefined || index < lists.length - 1
        ? undefined
        : { ago: begin - confirmed.up_to, count: confirmed.count, sum: confirmed.sum }
  }))
  // Guests are told even if this node does not know them.
  const names = new Set([...(news.length > 0 ? env.nodes : []), ...guests.map(({ name }) => name)])
  names.delete(env.self)
  const [next, sent] = Forwarding.sendTo(
    confirmed === undefined ? state : AntiEntropy.listed(state),
    [...names],
    bodies
  )
  const told = `hosted the meeting of ${begin}: waited ${Math.round(waited)} ms, ${guests.length} came, ${plural(news.length)} new`
  const lesson = needed === undefined ? "" : `; ${needed} ms would have been enough`
  return [next, [...sent, Output.note(`${told}${lesson}`)]]
}

/** The host tells everybody once its wait is over. */
const tellInTime = (state: State, env: Env): Step => {
  const { hosting } = state.meetings
  const isOver = hosting !== undefined && hosting.begin + hosting.wait <= state.clock.time
  return isOver ? tell(state, hosting, env) : [state, []]
}

/** Time has passed: the host tells everybody, and the next meeting begins. */
export const pass = (state: State, env: Env): Step => {
  const [told, lists] = tellInTime(state, env)
  const [met, arrivals] = meet(told, env)
  // A node that comes late to a meeting of its own, whose wait is short, tells everybody at once.
  const [next, others] = tellInTime(met, env)
  return [next, [...lists, ...arrivals, ...others]]
}

/** The end of input: what was brought to this host is told, and what was never sent is brought to the present hosts. */
export const lastWords = (state: State, env: Env): Step => {
  const { hosting } = state.meetings
  if (hosting !== undefined) return tell(state, hosting, env)
  const { fanout, meeting_ms } = state.settings
  if (fanout > 0 || Unconfirmed.neverBrought(state.unconfirmed, state.store).length === 0) return [state, []]
  const [next, arrivals] = goTo(state, Math.floor(state.clock.time / meeting_ms) * meeting_ms, env)
  if (next.meetings.hosting === undefined) return [next, arrivals]
  // This node is a host itself, and nobody will wake it once the wait is over.
  const [told, lists] = tell(next, next.meetings.hosting, env)
  return [told, [...arrivals, ...lists]]
}

/** `gossip` of kind `list`: a host tells what was brought to its meeting, and what was confirmed at it before. */
export const list =
  (message: List): Transition =>
  (received, { from: host }) => {
    const { earlier, meeting, needed, values, wait } = message
    const before = sentAt(AntiEntropy.heard(received), meeting + wait)
    // A meeting whose time has not come is that of a clock that nobody follows.
    const told = Learning.confirm(before, values, Math.min(meeting, before.clock.time))
    const state =
      needed === undefined ? told : Learning.withMeetings(told, { wait: Wait.after(told.meetings.wait, needed) })
    if (earlier === undefined) return [state, Learning.duplicates(values, before, state)]
    const { ago, count, sum } = earlier
    const up_to = Math.max(-MeetingClock.horizon, meeting - ago)
    const [next, outputs] = AntiEntropy.compareWithHost(state, host, { up_to, count, sum })
    return [next, [...outputs, ...Learning.duplicates(values, before, state)]]
  }

/**
 * Raft for `txn-list-append`, with two bugs that can be switched on. Reads go through the log, and followers refuse
 * requests. Log indices count from 1, as in the paper.
 */
import * as Schema from "effect/Schema"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import type { Header } from "../../../src/node/protocol/Wire.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"

/** A restart forgets the node's vote; or a leader commits entries of older terms by counting their replicas. */
export const bugs = ["forgotten-vote", "figure-8"] as const

/** Options for {@link parts}. */
export interface Options {
  /** Default: none. */
  readonly bug?: (typeof bugs)[number] | undefined
  /** The election timeout is between one and two times this. */
  readonly electionMs: number
}

const Steps = Schema.Array(Schema.Tuple([Schema.String, Schema.Int, Schema.Unknown]))
const Entry = Schema.Struct({ term: Schema.Int, txn: Steps })
type Log = ReadonlyArray<typeof Entry.Type>

const { Int } = Schema
const RequestVote = Message.body("request_vote", { term: Int, last: Int, last_term: Int })
const Vote = Message.body("vote", { term: Int })
const Append = Message.body("append", {
  term: Int,
  prev: Int,
  prev_term: Int,
  entries: Schema.Array(Entry),
  commit: Int
})
/** `match` is the last index up to which the follower's log is known to equal the leader's. */
const Appended = Message.body("appended", { term: Int, match: Int, ok: Schema.Boolean })
const ofPeers = [RequestVote, Vote, Append, Appended] as const
const Requests = Message.union(Message.body("txn", { txn: Steps }), ...ofPeers)
const Sends = Message.union(Message.body("txn_ok", { txn: Steps }), Message.ErrorReply, ...ofPeers)
const { reply, send } = Output.of<typeof Sends.Type>()

interface State {
  readonly term: number
  readonly votedFor: string | undefined
  readonly log: Log
  readonly role: "follower" | "candidate" | "leader"
  readonly voters: ReadonlySet<string>
  /** For each follower, the index after which the leader sends entries, and whether the follower has confirmed it. */
  readonly progress: ReadonlyMap<string, { readonly index: number; readonly isMatched: boolean }>
  readonly commit: number
  /** The state machine, to which the entries up to `commit` have been applied. */
  readonly lists: ReadonlyMap<number, ReadonlyArray<unknown>>
  /** The requests that await their reply, by {@link entryId}. */
  readonly waiting: ReadonlyMap<string, Header>
  readonly dueMs: number | undefined
}
type Step = Component.Step<State, typeof Sends.Type>
type Env = Component.Env & Options

const initial: State = {
  term: 0,
  votedFor: undefined,
  log: [],
  role: "follower",
  voters: new Set(),
  progress: new Map(),
  commit: 0,
  lists: new Map(),
  waiting: new Map(),
  dueMs: undefined
}

const entryId = (index: number, term: number): string => `${index} ${term}`
const termAt = (log: Log, index: number): number => log[index - 1]?.term ?? 0
const peersOf = ({ nodes, self }: Env): ReadonlyArray<string> => nodes.filter((node) => node !== self)

const resetTimeout = (state: State, { electionMs, now, random }: Env): State => ({
  ...state,
  dueMs: now + electionMs * (1 + random.nextDoubleUnsafe())
})

const commitTo = (state: State, commit: number): Step => {
  if (commit <= state.commit) return [state, []]
  const lists = new Map(state.lists)
  const waiting = new Map(state.waiting)
  const replies = state.log.slice(state.commit, commit).flatMap((entry, offset) => {
    const txn = entry.txn.map(([f, key, value]) => {
      const list = lists.get(key) ?? []
      if (f === "append") lists.set(key, [...list, value])
      return [f, key, f === "append" ? value : list] as const
    })
    const id = entryId(state.commit + offset + 1, entry.term)
    const request = waiting.get(id)
    waiting.delete(id)
    return request === undefined ? [] : [reply({ type: "txn_ok", txn }, request)]
  })
  return [{ ...state, commit, lists, waiting }, replies]
}

const advanceCommit = (state: State, env: Env): Step => {
  const matched = [...state.progress.values()].map(({ index, isMatched }) => (isMatched ? index : 0))
  const descending = [state.log.length, ...matched].toSorted((a, b) => b - a)
  const index = descending[Math.floor(env.nodes.length / 2)] ?? 0
  return env.bug === "figure-8" || termAt(state.log, index) === state.term ? commitTo(state, index) : [state, []]
}

const appendTo = ({ commit, log, progress, term }: State, peer: string) => {
  const prev = progress.get(peer)?.index ?? 0
  return send(peer, { type: "append", term, prev, prev_term: termAt(log, prev), entries: log.slice(prev), commit })
}

const replicate = (state: State, env: Env): Step => {
  const [next, replies] = advanceCommit({ ...state, dueMs: env.now + env.electionMs / 3 }, env)
  return [next, [...replies, ...peersOf(env).map((peer) => appendTo(next, peer))]]
}

const countVote = (state: State, voter: string, env: Env): Step => {
  const voters = new Set([...state.voters, voter])
  if (voters.size <= env.nodes.length / 2) return [{ ...state, voters }, []]
  const progress = new Map(peersOf(env).map((peer) => [peer, { index: state.log.length, isMatched: false }]))
  return replicate({ ...state, role: "leader", progress }, env)
}

const onTick = (state: State, env: Env): Step => {
  if (state.dueMs === undefined) return [resetTimeout(state, env), []]
  if (state.role === "leader") return replicate(state, env)
  const term = state.term + 1
  const candidate = resetTimeout({ ...state, term, role: "candidate", votedFor: env.self, voters: new Set() }, env)
  const last = state.log.length
  const request = { type: "request_vote", term, last, last_term: termAt(state.log, last) } as const
  const [next, outputs] = countVote(candidate, env.self, env)
  return [next, [...peersOf(env).map((peer) => send(peer, request)), ...outputs]]
}

const onRequestVote = (state: State, from: string, { last, last_term }: typeof RequestVote.Type, env: Env): Step => {
  const ownTerm = termAt(state.log, state.log.length)
  const isUpToDate = last_term > ownTerm || (last_term === ownTerm && last >= state.log.length)
  if (!isUpToDate || (state.votedFor ?? from) !== from) return [state, []]
  return [resetTimeout({ ...state, votedFor: from }, env), [send(from, { type: "vote", term: state.term })]]
}

const onAppend = (before: State, from: string, message: typeof Append.Type, env: Env): Step => {
  const { commit, entries, prev, prev_term, term } = message
  const state = resetTimeout({ ...before, role: "follower" }, env)
  if (termAt(state.log, prev) !== prev_term) {
    return [state, [send(from, { type: "appended", term, match: state.commit, ok: false })]]
  }
  const isNew = entries.some((entry, offset) => termAt(state.log, prev + offset + 1) !== entry.term)
  const log = isNew ? [...state.log.slice(0, prev), ...entries] : state.log
  const match = prev + entries.length
  const [next, replies] = commitTo({ ...state, log }, Math.min(commit, match))
  return [next, [...replies, send(from, { type: "appended", term, match, ok: true })]]
}

const onAppended = (state: State, from: string, { match, ok }: typeof Appended.Type, env: Env): Step => {
  const known = state.progress.get(from)
  if (state.role !== "leader" || (known?.isMatched === true && match <= known.index)) return [state, []]
  const next = { ...state, progress: new Map(state.progress).set(from, { index: match, isMatched: ok }) }
  return ok ? advanceCommit(next, env) : [next, [appendTo(next, from)]]
}

const onMessage = (before: State, header: Header, message: typeof Requests.Type, env: Env): Step => {
  if (message.type === "txn") {
    if (before.role !== "leader") return [before, [reply({ type: "error", code: 11, text: "not the leader" })]]
    const log = [...before.log, { term: before.term, txn: message.txn }]
    const waiting = new Map(before.waiting).set(entryId(log.length, before.term), header)
    return replicate({ ...before, log, waiting }, env)
  }
  const { from } = header
  if (message.term < before.term) {
    const refusal = send(from, { type: "appended", term: before.term, match: 0, ok: false })
    return [before, message.type === "append" ? [refusal] : []]
  }
  const timed = before.role === "leader" ? resetTimeout(before, env) : before
  const state: State =
    message.term > before.term ? { ...timed, term: message.term, role: "follower", votedFor: undefined } : before
  switch (message.type) {
    case "request_vote":
      return onRequestVote(state, from, message, env)
    case "vote":
      return state.role === "candidate" ? countVote(state, from, env) : [state, []]
    case "append":
      return onAppend(state, from, message, env)
    case "appended":
      return onAppended(state, from, message, env)
  }
}

/** The parts of a node. Its term, vote and log survive a simulated crash. */
export const parts = (options: Options) =>
  Component.layer({
    name: "raft",
    requests: Requests,
    sends: Sends,
    initial,
    due: ({ dueMs }, awake) => dueMs ?? awake,
    step: (state, input, env): Step => {
      if (input._tag === "Tick") return onTick(state, { ...env, ...options })
      return input._tag === "Received" ? onMessage(state, input, input.message, { ...env, ...options }) : [state, []]
    },
    recover: ({ log, term, votedFor }) => ({
      ...initial,
      log,
      term,
      votedFor: options.bug === "forgotten-vote" ? undefined : votedFor
    })
  })

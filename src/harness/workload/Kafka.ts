/**
 * Maelstrom's `kafka` workload: append-only logs, to which clients send messages and which they poll from their current
 * offsets.
 *
 * A client polls only the keys that it has assigned itself. On assignment it fetches their committed offsets, but like
 * Maelstrom's client it ignores them, and polls a new key from offset 0. Now and then a client crashes, and a new
 * client without state replaces it. At the end every client reads all logs from the beginning.
 *
 * @module
 * @since 0.2.0
 */
import * as HashMap from "effect/HashMap"
import * as HashSet from "effect/HashSet"
import * as Option from "effect/Option"
import type * as Random from "effect/Random"
import * as Record from "effect/Record"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Completeness from "../checker/Completeness.ts"
import * as KafkaChecker from "../checker/kafka/Kafka.ts"
import { highestOffsets } from "../checker/kafka/LogOrder.ts"
import * as SharedLogs from "../checker/kafka/SharedLogs.ts"
import * as Message from "../../node/protocol/Message.ts"
import { key as canonical, Value } from "../../node/protocol/Value.ts"
import type { Operation } from "../history/History.ts"
import * as Keys from "./Keys.ts"
import { nullAsEmpty, withLateReplies } from "./MaelstromClient.ts"
import * as Workload from "./Workload.ts"

const Offsets = Schema.Record(Schema.String, Schema.Int)
const Messages = Schema.Array(Schema.Tuple([Schema.Int, Value]))

/**
 * Appends a message to the log of a key.
 *
 * @category schemas
 * @since 0.2.0
 */
export const Send = Message.body("send", { key: Schema.String, msg: Value })
/**
 * The reply to a `send`: the offset of the message.
 *
 * @category schemas
 * @since 0.2.0
 */
export const SendOk = Message.body("send_ok", { offset: Schema.Int })

/**
 * Fetches the messages of some keys, each from a given offset.
 *
 * @category schemas
 * @since 0.2.0
 */
export const Poll = Message.body("poll", { offsets: Offsets })
/**
 * The reply to a `poll`: the next messages of each key, with their offsets. Keys without messages may be omitted.
 *
 * @category schemas
 * @since 0.2.0
 */
export const PollOk = Message.body("poll_ok", {
  msgs: Schema.Record(Schema.String, Messages)
})

/**
 * Commits the offset up to which a client has read each key.
 *
 * @category schemas
 * @since 0.2.0
 */
export const CommitOffsets = Message.body("commit_offsets", { offsets: Offsets })
/**
 * Acknowledges a `commit_offsets`.
 *
 * @category schemas
 * @since 0.2.0
 */
export const CommitOffsetsOk = Message.body("commit_offsets_ok", {})

/**
 * Fetches the committed offsets of these keys.
 *
 * @category schemas
 * @since 0.2.0
 */
export const ListCommittedOffsets = Message.body("list_committed_offsets", { keys: Schema.Array(Schema.String) })
/**
 * The reply to a `list_committed_offsets`. Keys without a committed offset may be omitted.
 *
 * @category schemas
 * @since 0.2.0
 */
export const ListCommittedOffsetsOk = Message.body("list_committed_offsets_ok", { offsets: Offsets })

const Crash = Message.body("crash", {})

/**
 * An operation of the Kafka workload. A crash sends nothing: a new client replaces the one that crashed.
 *
 * @category models
 * @since 0.2.0
 */
export type KafkaOperation =
  | Operation<typeof Send.Type, typeof SendOk.Type>
  | Operation<typeof Poll.Type, typeof PollOk.Type>
  | Operation<typeof ListCommittedOffsets.Type, typeof ListCommittedOffsetsOk.Type>
  | Operation<typeof Crash.Type, never>

/**
 * Options of the request generator. The defaults are Maelstrom's.
 *
 * @category models
 * @since 0.2.0
 */
export interface KafkaOptions {
  /** How many keys are active at a time. Default: 10. */
  readonly keyCount?: number
  /** How many messages a key gets before a new key replaces it. Default: 16. */
  readonly maxWritesPerKey?: number
}

type Offsets = typeof Offsets.Type
const isOffsets = Schema.is(Offsets)

/** The highest acknowledged offset and the highest polled offset of a log, over all clients. */
interface HighWaterMarks {
  readonly sent: number
  readonly polled: number
}

/** The generator's state, shared by all clients. */
interface State {
  readonly keys: Keys.Keys
  readonly logs: HashMap.HashMap<string, HighWaterMarks>
  /** Each client's next offset for each of its assigned keys. */
  readonly positions: HashMap.HashMap<Message.NodeId, Offsets>
  readonly clients: number
  /** When the next client crashes; undefined before the first request. */
  readonly crashAt: number | undefined
  /** When the client in each slot began its final polls. */
  readonly finalSince: HashMap.HashMap<number, number>
  /** Each message that a client has tried to send, with the clients that have had a final poll end with it. */
  readonly readers: HashMap.HashMap<string, HashSet.HashSet<Message.NodeId>>
}

/** The mean lifetime of a client before it crashes. */
const meanLifetimeMs = 30_000

/** How long clients keep polling at the end before they give up. */
const finalPollTimeoutMs = 10_000

/** The share of requests that assign other keys to a client. */
const assignShare = 1 / 64

const commit = Workload.update(CommitOffsets, CommitOffsetsOk)

const AcceptedPollOk = Message.body("poll_ok", { msgs: Schema.Record(Schema.String, nullAsEmpty(Messages)) })

const poll = Workload.update(Poll, AcceptedPollOk, (reply) => {
  const offsets = highestOffsets(reply)
  return Object.keys(offsets).length === 0 ? undefined : commit.ask({ type: "commit_offsets", offsets })
})

/**
 * Converts an operation from a Jepsen history. Jepsen records `assign` where a client fetches committed offsets (or, at
 * the end, sends nothing), and does not record the offsets that a poll requests.
 */
const fromJepsen = (saved: Workload.Saved): Workload.Saved => {
  const { reply, request } = saved
  return request["type"] === "assign"
    ? { ...saved, request: { ...request, type: "list_committed_offsets" }, reply: { offsets: {}, ...reply } }
    : { ...saved, request: { offsets: {}, ...request } }
}

/** Extends a call so that it also restores operations from Jepsen histories. */
const withJepsenRestore = <Op extends Operation>(call: Workload.Call<Op>): Workload.Call<Op> => ({
  ...call,
  restore: (saved) => {
    const restored = call.restore?.(fromJepsen(saved))
    if (restored === undefined || saved.request["type"] !== "assign") return restored
    return Result.map(restored, (operation) => ({ ...operation, lacksOffsets: true }))
  }
})

const positionsOf = ({ positions }: State, client: Message.NodeId): Offsets =>
  Option.getOrElse(HashMap.get(positions, client), () => ({}))

/** Raises the known offsets of logs to at least these. */
const raiseMarks = (logs: State["logs"], offsets: Offsets, by: keyof HighWaterMarks): State["logs"] =>
  Object.entries(offsets).reduce((all, [key, offset]) => {
    const known = Option.getOrElse(HashMap.get(all, key), (): HighWaterMarks => ({ sent: -1, polled: -1 }))
    return HashMap.set(all, key, { ...known, [by]: Math.max(known[by], offset) })
  }, logs)

const messageId = (key: string, msg: Value): string => canonical([key, msg])

/**
 * The progress of a final poll: the last message that it shows of each key, if some client has sent that message, and
 * no earlier final poll of this client has ended with it. Offsets prove no progress, because a node can make them up.
 */
const progressOf = ({ readers }: State, operation: KafkaOperation): ReadonlyArray<string> =>
  Object.entries(operation.f === "poll" && operation.final ? (operation.reply?.msgs ?? {}) : {})
    .flatMap(([key, messages]) => messages.slice(-1).map(([, msg]) => messageId(key, msg)))
    .filter((id) => Option.exists(HashMap.get(readers, id), (clients) => !HashSet.has(clients, operation.client)))

const updateReaders = (state: State, operation: KafkaOperation): State["readers"] =>
  operation.f === "send"
    ? HashMap.set(state.readers, messageId(operation.request.key, operation.request.msg), HashSet.empty())
    : progressOf(state, operation).reduce(
        (readers, id) => HashMap.modify(readers, id, HashSet.add(operation.client)),
        state.readers
      )

const updateOffsets = (state: State, operation: KafkaOperation): State => {
  const { client } = operation
  if (operation.ending !== "ok") {
    return operation.ending === "fail" ? state : { ...state, positions: HashMap.remove(state.positions, client) }
  }
  const before = positionsOf(state, client)
  switch (operation.f) {
    case "send":
      return { ...state, logs: raiseMarks(state.logs, { [operation.request.key]: operation.reply.offset }, "sent") }
    case "poll":
      return { ...state, logs: raiseMarks(state.logs, highestOffsets(operation.reply), "polled") }
    case "list_committed_offsets": {
      const assigned = operation.request.keys.map((key) => [key, before[key] ?? 0])
      return { ...state, positions: HashMap.set(state.positions, client, Object.fromEntries(assigned)) }
    }
    default:
      return state
  }
}

/** Advances a client past the offsets that it commits, even if the commit fails. */
const goOn = (state: State, { client }: Workload.Turn, { offsets }: Message.WireBody): State => {
  const before = positionsOf(state, client)
  const polled = isOffsets(offsets) ? offsets : {}
  const after = Record.map(polled, (offset, key) => Math.max(before[key] ?? 0, offset + 1))
  return { ...state, positions: HashMap.set(state.positions, client, { ...before, ...after }) }
}

/** The keys with messages that were sent but not yet polled. */
const laggingKeys = ({ logs }: State): ReadonlyArray<string> =>
  HashMap.toEntries(logs).flatMap(([key, { polled, sent }]) => (polled < sent ? [key] : []))

/** Generates a client's next request: mostly sends and polls in equal parts, occasionally an assignment or a crash. */
const next = (
  state: State,
  { client, now }: Workload.Turn,
  random: Random.Random,
  maxWritesPerKey: number
): readonly [request: KafkaOperation["request"], state: State] => {
  const untilCrash = () => (2 * random.nextDoubleUnsafe() * meanLifetimeMs) / state.clients
  const crashAt = state.crashAt ?? now + untilCrash()
  if (crashAt <= now) return [{ type: "crash" }, { ...state, crashAt: now + untilCrash() }]
  const [{ key, value }, keys] = Keys.draw(state.keys, maxWritesPerKey, random)
  if (random.nextDoubleUnsafe() < assignShare) {
    const others = random.nextDoubleUnsafe() < 1 / 3 ? laggingKeys(state) : []
    return [
      { type: "list_committed_offsets", keys: [...new Set([...others, String(key)])] },
      { ...state, crashAt }
    ]
  }
  return [
    value === null
      ? { type: "poll", offsets: positionsOf(state, client) }
      : { type: "send", key: String(key), msg: value },
    { ...state, crashAt, keys }
  ]
}

/**
 * Generates a client's final requests: polls every key from the beginning until it has the last known message of each.
 */
const last = (
  state: State,
  { client, now, place: slot }: Workload.Turn
): readonly [request: KafkaOperation["request"] | undefined, state: State] => {
  const since = HashMap.get(state.finalSince, slot)
  if (HashMap.size(state.logs) === 0) return [undefined, state]
  if (Option.isNone(since)) {
    return [{ type: "crash" }, { ...state, finalSince: HashMap.set(state.finalSince, slot, now) }]
  }
  const positions = positionsOf(state, client)
  const logs = HashMap.toEntries(state.logs)
  const isDone = logs.every(([key, { polled, sent }]) => (positions[key] ?? 0) > Math.max(polled, sent))
  if (isDone || now - since.value >= finalPollTimeoutMs) return [undefined, state]
  return [{ type: "poll", offsets: Object.fromEntries(logs.map(([key]) => [key, positions[key] ?? 0])) }, state]
}

/**
 * Maelstrom's `kafka`: valid if no acknowledged message is lost, and every client is shown the messages of each log in
 * one order and without gaps.
 *
 * @category workloads
 * @since 0.2.0
 */
export const kafka = ({ keyCount = 10, maxWritesPerKey = 16 }: KafkaOptions = {}) =>
  Workload.make({
    name: "kafka",
    calls: [
      Workload.update(Send, SendOk),
      withJepsenRestore(poll),
      withJepsenRestore(withLateReplies(Workload.query(ListCommittedOffsets, ListCommittedOffsetsOk))),
      Workload.leave(Crash)
    ],
    requests: {
      initial: ({ clients }): State => ({
        clients,
        keys: Keys.make(keyCount),
        logs: HashMap.empty(),
        positions: HashMap.empty(),
        crashAt: undefined,
        finalSince: HashMap.empty(),
        readers: HashMap.empty()
      }),
      next: (state, turn, random) => next(state, turn, random, maxWritesPerKey),
      last,
      // Otherwise a node that returns a few messages per poll could not show a long log before the clients give up.
      skipsInterval: (state, operation) => progressOf(state, operation).length > 0,
      learn: (state, operation) => ({ ...updateOffsets(state, operation), readers: updateReaders(state, operation) }),
      goOn,
      // Poll from the client's current offsets, not from the recorded ones. The logs may differ in a replay, and the
      // client would then skip or repeat messages.
      replay: (state, { client }, request) =>
        request.type === "poll" ? { type: "poll", offsets: positionsOf(state, client) } : request
    },
    neverBlocks: true,
    check: (history) => Completeness.add(KafkaChecker.check(history.operations), SharedLogs.find(history))
  })

/**
 * Maelstrom's `kafka`: logs to which clients send messages, and which they poll from where they were.
 *
 * A client reads only keys that it has assigned itself, and asks for committed offsets then. At times a client leaves, and another
 * one begins anew. At the end every client reads all logs from their beginning.
 *
 * @module
 * @since 0.2.0
 */
import * as HashMap from "effect/HashMap"
import * as Option from "effect/Option"
import type * as Random from "effect/Random"
import * as Record from "effect/Record"
import * as Schema from "effect/Schema"
import * as KafkaChecker from "../checker/kafka/Kafka.ts"
import * as Message from "../../protocol/Message.ts"
import { Value } from "../../protocol/Value.ts"
import type { Operation } from "../history/History.ts"
import * as Keys from "./Keys.ts"
import * as Workload from "./Workload.ts"

const Offsets = Schema.Record(Schema.String, Schema.Int)

/**
 * Appends a message to the log of a key.
 *
 * @category schemas
 * @since 0.2.0
 */
export const Send = Message.body("send", { key: Schema.String, msg: Value })
/**
 * Says at which offset it stands.
 *
 * @category schemas
 * @since 0.2.0
 */
export const SendOk = Message.body("send_ok", { offset: Schema.Int })

/**
 * Asks for the messages of some keys, each from an offset on.
 *
 * @category schemas
 * @since 0.2.0
 */
export const Poll = Message.body("poll", { offsets: Offsets })
/**
 * The next messages of each key, each with its offset. Keys without messages may be missing.
 *
 * @category schemas
 * @since 0.2.0
 */
export const PollOk = Message.body("poll_ok", {
  msgs: Schema.Record(Schema.String, Schema.Array(Schema.Tuple([Schema.Int, Value])))
})

/**
 * Says up to which offset a client has read each key.
 *
 * @category schemas
 * @since 0.2.0
 */
export const CommitOffsets = Message.body("commit_offsets", { offsets: Offsets })
/**
 * Says that it was noted.
 *
 * @category schemas
 * @since 0.2.0
 */
export const CommitOffsetsOk = Message.body("commit_offsets_ok", {})

/**
 * Asks up to which offset clients have read these keys.
 *
 * @category schemas
 * @since 0.2.0
 */
export const ListCommittedOffsets = Message.body("list_committed_offsets", { keys: Schema.Array(Schema.String) })
/**
 * The committed offsets. Keys without one may be missing.
 *
 * @category schemas
 * @since 0.2.0
 */
export const ListCommittedOffsetsOk = Message.body("list_committed_offsets_ok", { offsets: Offsets })

const Crash = Message.body("crash", {})

/**
 * A request of a client of logs and its outcome. A client that crashes asks nothing; another one takes its place.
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
 * How requests are made. Whatever is left out is as with Maelstrom.
 *
 * @category models
 * @since 0.2.0
 */
export interface KafkaOptions {
  /** How many keys are in use at a time; 10. */
  readonly keyCount?: number
  /** After how many messages another key takes a key's place; 16. */
  readonly maxWritesPerKey?: number
}

type Offsets = typeof Offsets.Type
const isOffsets = Schema.is(Offsets)

/** The highest offsets of a log that clients know: of messages that were acknowledged, and of those that were shown. */
interface Known {
  readonly sent: number
  readonly polled: number
}

/** What the clients know together. */
interface State {
  readonly keys: Keys.Keys
  readonly logs: HashMap.HashMap<string, Known>
  /** From where on each client polls the keys that it reads. */
  readonly positions: HashMap.HashMap<Message.NodeId, Offsets>
  readonly clients: number
  /** When the next client crashes; undefined before the first request. */
  readonly crashAt: number | undefined
  /** When the client at each place began to read everything again. */
  readonly finalSince: HashMap.HashMap<number, number>
}

/** How long a client lives on average before it crashes, in ms. */
const lifetime = 30_000

/** How long clients try to read everything at the end, in ms. */
const finalTime = 10_000

/** The share of requests that assign other keys to a client. */
const assignShare = 1 / 64

/** The highest offset of each key in the reply to a poll. */
const highest = ({ msgs }: typeof PollOk.Type): Offsets =>
  Object.fromEntries(
    Object.entries(msgs).flatMap(([key, messages]) =>
      messages.length === 0 ? [] : [[key, messages.reduce((most, [offset]) => Math.max(most, offset), 0)]]
    )
  )

const commit = Workload.update(CommitOffsets, CommitOffsetsOk)

const poll = Workload.update(Poll, PollOk, (reply) => {
  const offsets = highest(reply)
  return Object.keys(offsets).length === 0 ? undefined : commit.ask({ type: "commit_offsets", offsets })
})

/**
 * Jepsen says that a client assigns itself keys where the client asks for their committed offsets, or, at the end, for nothing. What
 * a poll asks for it does not say.
 */
const fromJepsen = (saved: Workload.Saved): Workload.Saved => {
  const { reply, request } = saved
  return request["type"] === "assign"
    ? { ...saved, request: { ...request, type: "list_committed_offsets" }, reply: { offsets: {}, ...reply } }
    : { ...saved, request: { offsets: {}, ...request } }
}

/** The same call, which also restores what Jepsen has saved. */
const restoring = <Op extends Operation>(call: Workload.Call<Op>): Workload.Call<Op> => ({
  ...call,
  restore: (saved) => call.restore?.(fromJepsen(saved))
})

const positionsOf = ({ positions }: State, client: Message.NodeId): Offsets =>
  Option.getOrElse(HashMap.get(positions, client), () => ({}))

/** Takes in that these offsets of logs are known now. */
const know = (logs: State["logs"], offsets: Offsets, by: keyof Known): State["logs"] =>
  Object.entries(offsets).reduce((all, [key, offset]) => {
    const known = Option.getOrElse(HashMap.get(all, key), (): Known => ({ sent: -1, polled: -1 }))
    return HashMap.set(all, key, { ...known, [by]: Math.max(known[by], offset) })
  }, logs)

const learn = (state: State, operation: KafkaOperation): State => {
  const { client } = operation
  if (operation.ending !== "ok") {
    return operation.ending === "fail" ? state : { ...state, positions: HashMap.remove(state.positions, client) }
  }
  const before = positionsOf(state, client)
  switch (operation.f) {
    case "send":
      return { ...state, logs: know(state.logs, { [operation.request.key]: operation.reply.offset }, "sent") }
    case "poll":
      return { ...state, logs: know(state.logs, highest(operation.reply), "polled") }
    case "list_committed_offsets": {
      const { offsets } = operation.reply
      const assigned = operation.request.keys.map((key) => [key, before[key] ?? offsets[key] ?? 0])
      return { ...state, positions: HashMap.set(state.positions, client, Object.fromEntries(assigned)) }
    }
    default:
      return state
  }
}

/** A client that commits offsets reads on behind them, even if that is refused. */
const goOn = (state: State, { client }: Workload.Turn, { offsets }: Message.WireBody): State => {
  const before = positionsOf(state, client)
  const polled = isOffsets(offsets) ? offsets : {}
  const after = Record.map(polled, (offset, key) => Math.max(before[key] ?? 0, offset + 1))
  return { ...state, positions: HashMap.set(state.positions, client, { ...before, ...after }) }
}

/** Keys with messages that were sent and not polled yet. */
const behind = ({ logs }: State): ReadonlyArray<string> =>
  HashMap.toEntries(logs).flatMap(([key, { polled, sent }]) => (polled < sent ? [key] : []))

/** What a client asks next: half of the time to append something, half of the time for what is new. */
const next = (
  state: State,
  { client, now }: Workload.Turn,
  random: Random.Random,
  maxWritesPerKey: number
): readonly [request: KafkaOperation["request"], state: State] => {
  const untilCrash = () => (2 * random.nextDoubleUnsafe() * lifetime) / state.clients
  const crashAt = state.crashAt ?? now + untilCrash()
  if (crashAt <= now) return [{ type: "crash" }, { ...state, crashAt: now + untilCrash() }]
  const [{ key, value }, keys] = Keys.draw(state.keys, maxWritesPerKey, random)
  if (random.nextDoubleUnsafe() < assignShare) {
    const others = random.nextDoubleUnsafe() < 1 / 3 ? behind(state) : []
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

/** What a client asks at the end: everything from the beginning, until it has the last message known of each key. */
const last = (
  state: State,
  { client, now, place }: Workload.Turn
): readonly [request: KafkaOperation["request"] | undefined, state: State] => {
  const since = HashMap.get(state.finalSince, place)
  if (HashMap.size(state.logs) === 0) return [undefined, state]
  if (Option.isNone(since)) {
    return [{ type: "crash" }, { ...state, finalSince: HashMap.set(state.finalSince, place, now) }]
  }
  const positions = positionsOf(state, client)
  const logs = HashMap.toEntries(state.logs)
  const isDone = logs.every(([key, { polled, sent }]) => (positions[key] ?? 0) > Math.max(polled, sent))
  if (isDone || now - since.value >= finalTime) return [undefined, state]
  return [{ type: "poll", offsets: Object.fromEntries(logs.map(([key]) => [key, positions[key] ?? 0])) }, state]
}

/**
 * Maelstrom's `kafka`: valid if no acknowledged message is lost, and every client is shown the messages of each log in one order
 * and without gaps.
 *
 * @category workloads
 * @since 0.2.0
 */
export const kafka = ({ keyCount = 10, maxWritesPerKey = 16 }: KafkaOptions = {}) =>
  Workload.make({
    name: "kafka",
    calls: [
      Workload.update(Send, SendOk),
      restoring(poll),
      restoring(Workload.query(ListCommittedOffsets, ListCommittedOffsetsOk)),
      Workload.leave(Crash)
    ],
    requests: {
      initial: ({ clients }): State => ({
        clients,
        keys: Keys.make(keyCount),
        logs: HashMap.empty(),
        positions: HashMap.empty(),
        crashAt: undefined,
        finalSince: HashMap.empty()
      }),
      next: (state, turn, random) => next(state, turn, random, maxWritesPerKey),
      last,
      learn,
      goOn
    },
    check: ({ operations }) => KafkaChecker.judge(operations)
  })

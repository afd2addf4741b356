/**
 * The set, over NATS. Each node has its own order of values, so a command stays with one node for as long as it
 * answers.
 */
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import { tooLargeAdvice } from "../../../node/replication/Freshness.ts"
import { BroadcastOk } from "../../../node/protocol/Broadcast.ts"
import * as Message from "../../../node/protocol/Message.ts"
import { type Value, Values } from "../../../node/protocol/Value.ts"
import type { Call, Requests } from "../../nats/Requests.ts"
import { type Client, ClientError, makeStaleWarning, type Outcome, type ValuePage, writeAll } from "../Client.ts"
import * as LongPoll from "../LongPoll.ts"
import { forRequest } from "../RequestJson.ts"
import * as AnyNode from "./AnyNode.ts"
import { awaitInitialSync, type Failure, findCurrent, isRefusal } from "./Nodes.ts"

const askGivenOrAny = <Reply extends Message.Tagged>(
  requests: Requests,
  given: string | undefined,
  call: Call<Reply>
): Effect.Effect<Reply, Failure> => (given === undefined ? AnyNode.ask(requests, call) : requests.ask(given, call))

const ReadOk = Message.body("read_ok", { messages: Values, next: Schema.Int, started: Schema.optionalKey(Schema.Int) })

/**
 * Reads the page of a node's values that follows the first `after`. With `wait_ms`, the node may wait that long for
 * one.
 */
const readPage = (
  { ask }: Requests,
  node: string,
  fields: { readonly after: number; readonly limit?: number; readonly wait_ms?: number }
) =>
  // With an offset, do not wait for the node to restart: its next process may have the values in another order.
  awaitInitialSync(
    ask(node, {
      request: { type: "read", ...fields },
      reply: ReadOk,
      isFollowUp: fields.after > 0,
      mayBeHeld: fields.after === 0
    })
  )

/** A position among the values of one process. The node's next process may have the values in another order. */
interface Cursor {
  readonly after: number
  /** When the process started; undefined before its first reply. */
  readonly started: number | undefined
}

const beginning: Cursor = { after: 0, started: undefined }

/** Whether a page is from another process than the cursor, so that it may have skipped values. */
const hasRestarted = (cursor: Cursor, { next, started }: Pick<typeof ReadOk.Type, "next" | "started">): boolean =>
  cursor.after > 0 && (started !== cursor.started || next < cursor.after)

/** The empty page beyond a node's last value. Its `next` is the number of the node's values. */
const readEnd = (requests: Requests, node: string) => readPage(requests, node, { after: Number.MAX_SAFE_INTEGER })

/**
 * The pages of one node's values. New values may never stop arriving, so the pages end at a count of the node's values.
 * The count is taken after the first page, because a node answers that page only after its initial sync.
 *
 * A page does not say whether its node is up to date, so `checkCurrent` asks that after each page. It comes before the
 * count, so that the count covers all that the node had when it was up to date.
 */
const pages = (requests: Requests, node: string, checkCurrent: Effect.Effect<boolean, Failure>) => {
  const restarted = new ClientError({ message: `the node ${node} has restarted, so values may be missing; read again` })
  return Stream.unfold(
    { ...beginning, count: Infinity },
    Effect.fnUntraced(function* ({ count, ...cursor }) {
      if (cursor.after >= count) return undefined
      const { messages, ...reply } = yield* readPage(requests, node, { after: cursor.after })
      if (hasRestarted(cursor, reply) || (messages.length === 0 && count !== Infinity)) return yield* restarted
      const page: ValuePage = { values: messages, isCurrent: yield* checkCurrent }
      const next = { after: reply.next, started: reply.started, count }
      if (count !== Infinity) return [page, next] as const
      const end = yield* readEnd(requests, node)
      return hasRestarted(next, end) ? yield* restarted : ([page, { ...next, count: end.next }] as const)
    })
  )
}

/** Whether a page was too large for a NATS message. Error 13 has other causes too, so this matches its text. */
const isPageTooLarge = (error: Failure): boolean =>
  error._tag === "Crash" && error.text.endsWith("a read may ask for a part")

/**
 * The pages of one node's values, for as long as it answers. It skips a value that is too large for a message.
 * `reported` holds the node and the offset of each skipped value, so that each is logged only once.
 */
const follow = (requests: Requests, node: string, reported: Set<string>) => {
  const skip = Effect.fnUntraced(function* (after: number) {
    // An error reply does not say when its process started.
    const { started } = yield* readEnd(requests, node)
    const id = `${node} ${started} ${after}`
    const warning = `value number ${after + 1} at the node ${node} is too large for a message, and is not shown`
    if (!reported.has(id)) yield* Effect.logWarning(`${warning}; ${tooLargeAdvice}, and watch again`)
    reported.add(id)
    return { messages: [], next: after + 1, ...(started !== undefined && { started }) }
  })
  return Stream.unfold(
    beginning,
    Effect.fnUntraced(function* (cursor) {
      const { after } = cursor
      const page = yield* LongPoll.paced(
        readPage(requests, node, { after, wait_ms: LongPoll.waitMs }),
        ({ messages }) => messages.length === 0
      ).pipe(
        // If the limit has just been lowered, a page of several small values may be too large. So try one value alone.
        Effect.catchIf(isPageTooLarge, () => readPage(requests, node, { after, limit: 1 })),
        Effect.catchIf(isPageTooLarge, () => skip(after))
      )
      if (hasRestarted(cursor, page)) return [[], beginning] as const
      return [page.messages, { after: page.next, started: page.started }] as const
    })
  )
}

const broadcast = (value: Value) => ({ request: { type: "broadcast", message: forRequest(value) }, reply: BroadcastOk })

/** The limit of concurrent adds. They keep their order, because they all go to one node. */
const maxInFlight = 500

/** How often unanswered values are sent again. Adding a value is idempotent. */
const maxRetries = 2

const makeAddAll = (requests: Requests, given: string | undefined): Client["addAll"] => {
  let node: string | undefined
  const pick = Effect.map(askGivenOrAny(requests, given, AnyNode.getStatus), (status) => (node = status.node))
  const addAt = Effect.fnUntraced(function* (
    name: string,
    values: ReadonlyArray<Value>,
    retries: number
  ): Effect.fn.Return<ReadonlyArray<Outcome>> {
    const add = (value: Value) => requests.ask(name, { ...broadcast(value), isFollowUp: true })
    const outcomes = yield* writeAll(values, add, { concurrency: maxInFlight, isRefusal })
    const first = outcomes.findIndex(({ _tag }) => _tag === "Unanswered")
    if (first === -1 || retries === maxRetries) return outcomes
    const next = yield* Effect.result(pick)
    if (Result.isFailure(next)) return outcomes
    return [...outcomes.slice(0, first), ...(yield* addAt(next.success, values.slice(first), retries + 1))]
  })
  return Effect.fnUntraced(function* (values) {
    return yield* addAt(node ?? (yield* pick), values, 0)
  })
}

/** The set at the given node, or at any. */
export const make = (
  requests: Requests,
  given: string | undefined
): Pick<Client, "add" | "addAll" | "values" | "watchValues"> => {
  const warnIfStale = makeStaleWarning()
  const askAny = askGivenOrAny(requests, given, AnyNode.getStatus)
  const pick = Effect.tap(askAny, (status) => warnIfStale(status.node, status))
  const pickCurrent = Effect.gen(function* () {
    const { current, node } = yield* askAny
    return current ? node : ((yield* findCurrent(requests, given)) ?? node)
  })
  const checkCurrent = (node: string): Effect.Effect<boolean, Failure> =>
    Effect.flatMap(requests.ask(node, { ...AnyNode.getStatus, isFollowUp: true }), (status) =>
      Effect.as(warnIfStale(node, status), status.current)
    )
  const reported = new Set<string>()
  const followAt = ({ current, node }: { readonly current: boolean; readonly node: string }) => {
    // A page does not say whether its node is up to date. So after a warning, ask for the status until the node is.
    let isCurrent = current
    const checkAgain = Effect.map(checkCurrent(node), (found) => void (isCurrent = found))
    return Stream.tap(follow(requests, node, reported), () => (isCurrent ? Effect.void : checkAgain))
  }
  const followAny = Stream.unwrap(Effect.map(pick, followAt))
  return {
    add: (value) =>
      Effect.asVoid(
        given === undefined ? AnyNode.askOnce(requests, broadcast(value)) : requests.ask(given, broadcast(value))
      ),
    addAll: makeAddAll(requests, given),
    values: Stream.unwrap(Effect.map(pickCurrent, (node) => pages(requests, node, checkCurrent(node)))),
    // An unreachable cluster is an error only at the start; later failures are retried.
    watchValues: Stream.unwrap(Effect.as(pick, LongPoll.forever(followAny)))
  }
}

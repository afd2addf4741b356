/**
 * What a client can ask of a cluster. The commands are written against this interface; `nats/` implements it by asking
 * any of the nodes, and `http/` by asking one node at its HTTP port.
 */
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as Semaphore from "effect/Semaphore"
import type * as Stream from "effect/Stream"
import type { GossipStatusOk } from "../../node/api/Status.ts"
import { byteLength } from "../../node/protocol/JsonText.ts"
import type { Value } from "../../node/protocol/Value.ts"
import * as ConditionLog from "../../node/runtime/diagnostics/ConditionLog.ts"
import type { Change, Entry } from "../map/Messages.ts"

/** Why a request has failed. The message is for users, and may quote a node. */
export interface Failure {
  readonly _tag: string
  readonly message: string
}

/**
 * The cluster was reached, but has not done what was asked. The message says which nodes were asked, and what to do.
 */
export class ClientError extends Data.TaggedError("ClientError")<{ readonly message: string }> {}

/** Only nodes that are not up to date have answered, so the command cannot tell which keys exist. */
export class NotCurrent extends Data.TaggedError("NotCurrent")<{ readonly message: string }> {}

/** The reply to `gossip_status`. */
export type Status = typeof GossipStatusOk.Type

/** The statuses of the nodes that were asked. */
export interface Survey {
  readonly statuses: ReadonlyArray<Status>
  /** The nodes that the others know, and that have sent no status. */
  readonly unanswered: ReadonlyArray<string>
  readonly errors: ReadonlyArray<Failure>
}

/** What a node has for a key. */
export interface Lookup {
  /** The key's winning entry, and then the entries of concurrent writes. */
  readonly entries: ReadonlyArray<Entry>
  /** How many entries did not fit into the reply. If `entries` is empty, this counts the winning entry. */
  readonly omitted: number
  /** Whether the node was up to date. If it was not, a key without entries may exist at another node. */
  readonly isCurrent: boolean
}

/** A part of a list. */
export interface Page {
  readonly entries: ReadonlyArray<Entry>
  /** The keys in its range whose values no message can carry. */
  readonly tooLarge: ReadonlyArray<string>
  /** Whether the node was up to date. */
  readonly isCurrent: boolean
}

/** A part of the set. */
export interface ValuePage {
  readonly values: ReadonlyArray<Value>
  /** Whether the node was up to date. */
  readonly isCurrent: boolean
}

/** A value for a key. */
export interface Write {
  readonly key: string
  readonly value: Value
  readonly ttlMs: number | undefined
}

/** The result of removing a key. */
export interface Removal {
  /** Whether the key had a value that could be removed. */
  readonly wasThere: boolean
  /** The nodes that announce the key. Their values stay. */
  readonly owners: ReadonlyArray<string>
  /** Whether one of the nodes that were asked was up to date. If none was, a key that was not there may still exist. */
  readonly isCurrent: boolean
}

/** The result of removing the keys with a prefix. */
export interface PrefixRemoval {
  readonly count: number
  /** Whether one of the nodes that were asked was up to date. If none was, further keys may exist. */
  readonly isCurrent: boolean
}

/** What became of one write among many. After one that is `Unanswered`, later ones may not have been sent. */
export type Outcome =
  | { readonly _tag: "Written" }
  | { readonly _tag: "Refused" | "Unanswered"; readonly message: string }

/** Writes of many keys, all at one node. */
export interface Puts {
  /** Sets distinct keys, many at a time, and returns an outcome for each. */
  readonly putAll: (writes: ReadonlyArray<Write>) => Effect.Effect<ReadonlyArray<Outcome>, Failure>
  /** Waits until the writes have spread far enough that the next command would see them. */
  readonly end: Effect.Effect<void, Failure>
}

/** A connected client. Warnings, such as that a node is not current, go to the log. */
export interface Client {
  /** The size of the largest request, and what sets it. */
  readonly limit: { readonly bytes: number; readonly source: string }
  readonly survey: Effect.Effect<Survey, Failure>

  readonly add: (value: Value) => Effect.Effect<void, Failure>
  /** Adds values in their order, and returns an outcome for each. */
  readonly addAll: (values: ReadonlyArray<Value>) => Effect.Effect<ReadonlyArray<Outcome>, Failure>
  /** The values of the set at one node, in at least one page. It prefers a node that is up to date. */
  readonly values: Stream.Stream<ValuePage, Failure>
  /** The values of the set, and then new values. The stream survives a node's failure, but may then repeat values. */
  readonly watchValues: Stream.Stream<ReadonlyArray<Value>, Failure>

  /** If its node lacks the key and is not up to date, it prefers a node that is. */
  readonly get: (key: string) => Effect.Effect<Lookup, Failure>
  /** The keys with a prefix, in at least one page. It prefers a node that is up to date. */
  readonly list: (prefix: string) => Stream.Stream<Page, Failure>
  /** A put for each key with a prefix, and then each change once. The stream survives a node's failure. */
  readonly watch: (prefix: string) => Stream.Stream<ReadonlyArray<Change>, Failure>
  readonly put: (write: Write) => Effect.Effect<void, Failure>
  readonly beginPuts: Effect.Effect<Puts, Failure>
  readonly remove: (key: string) => Effect.Effect<Removal, Failure>
  /** Removes the keys with a prefix. Announced values stay. */
  readonly removePrefix: (prefix: string) => Effect.Effect<PrefixRemoval, Failure>
}

/** The outcome of a write that the node has acknowledged. */
export const written: Outcome = { _tag: "Written" }

/**
 * The limit of bytes in flight. The last write of a window waits until the link has carried the whole window. To stay
 * within the 5 s timeout of a NATS request, this size needs a link of 2 Mbit/s.
 */
const windowBytes = 1024 * 1024

interface WriteOptions<A, E> {
  readonly concurrency: number
  readonly isRefusal: (error: E) => boolean
  /** How much of `windowBytes` an item takes while it is in flight. Default: nothing. */
  readonly bytesOf?: (item: A) => number
}

/** Sends writes, `concurrency` at a time. It continues after a refusal, but stops sending after any other failure. */
export const writeAll = <A, E extends Failure>(
  items: ReadonlyArray<A>,
  write: (item: A) => Effect.Effect<unknown, E>,
  { concurrency, isRefusal, bytesOf = () => 0 }: WriteOptions<A, E>
): Effect.Effect<ReadonlyArray<Outcome>> =>
  Effect.suspend(() => {
    let unanswered: Outcome | undefined
    const onFailure = (error: E): Outcome =>
      isRefusal(error)
        ? { _tag: "Refused", message: error.message }
        : (unanswered ??= { _tag: "Unanswered", message: error.message })
    const send = (item: A) =>
      unanswered === undefined
        ? Effect.match(write(item), { onSuccess: () => written, onFailure })
        : Effect.succeed(unanswered)
    const window = Semaphore.makeUnsafe(windowBytes)
    // Suspended, because another write may go unanswered while this one waits for the window.
    const sendInWindow = (item: A) =>
      window.withPermits(Math.min(windowBytes, bytesOf(item)))(Effect.suspend(() => send(item)))
    return Effect.forEach(items, sendInWindow, { concurrency })
  })

/** About how many bytes a write takes on the link. */
export const bytesOfWrite = (write: Write): number => byteLength(JSON.stringify(write))

/** Makes a function to call with each reply. It logs when the replies stop or resume being up to date. */
export const makeStaleWarning = () => {
  const log = ConditionLog.make()
  return (node: string, { current, reason }: { readonly current: boolean; readonly reason?: string }) =>
    current
      ? log.end(`the answers of ${node} are current again`)
      : log.warn(`${node} is not current: ${reason ?? "it may show old data"}`, { intervalMs: Infinity })
}

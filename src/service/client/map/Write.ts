/**
 * Read-your-writes for shell scripts: the next command sees a write, whichever nodes answer the two.
 *
 * A write first asks all nodes for the versions of its key, and names them as replaced. Afterwards it waits until those
 * nodes have it. A node that does not answer delays the write by some seconds, but never prevents it.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Result from "effect/Result"
import * as Schedule from "effect/Schedule"
import { type GetOk, limits, PutOk, RemoveOk } from "../../map/Messages.ts"
import type { Value } from "../../../node/protocol/Value.ts"
import * as Words from "../../../node/text/Words.ts"
import { NoResponders } from "../../nats/NatsError.ts"
import { ClientError } from "../ClientError.ts"
import type { Client } from "../../nats/Requests.ts"
import { forRequest } from "../RequestJson.ts"
import * as Calls from "./Calls.ts"
import * as Nodes from "./Nodes.ts"

/** What one node has for the key. */
type Held = typeof GetOk.Type & { readonly node: string }

/** Asks nodes for a key, all at once, and leaves out those that fail. It fails if all do. */
const getAll = Effect.fnUntraced(function* (client: Client, nodes: ReadonlyArray<string>, key: string) {
  const results = yield* Effect.forEach(
    nodes,
    (node) =>
      Calls.get(client, node, key, true).pipe(
        Effect.mapBoth({ onSuccess: (reply): Held => ({ ...reply, node }), onFailure: Nodes.explain(node) }),
        Effect.result
      ),
    { concurrency: "unbounded" }
  )
  const held = results.flatMap((result) => (Result.isSuccess(result) ? [result.success] : []))
  return held.length > 0 ? held : yield* Effect.fromResult(Result.all(results))
})

/** What all nodes have for a key. The given node is the first, and must answer; otherwise those that are current come first. */
const survey = Effect.fnUntraced(function* (client: Client, given: string | undefined, key: string) {
  const findAll = Effect.flatMap(Nodes.findAll(client), ({ current, silent, stale }) => {
    const others = [...current, ...stale].filter((node) => node !== given)
    const warning = `no answer from ${Words.shortList(silent)}: a version that only ${silent.length === 1 ? "it has" : "they have"} will stay`
    return Effect.andThen(silent.length === 0 ? Effect.void : Effect.logWarning(warning), getAll(client, others, key))
  })
  if (given === undefined) return yield* findAll
  const own = yield* Effect.mapError(Calls.get(client, given, key, false), Nodes.explain(given))
  return [{ ...own, node: given }, ...(yield* Effect.orElseSucceed(findAll, () => []))]
})

/** Sends a write to a node. Returns the new version, if there is one. */
type Send = (node: string, replaces: ReadonlyArray<string>) => Effect.Effect<string | undefined, Nodes.Failure>

/** A write that a node has acknowledged. */
interface Written {
  readonly node: string
  readonly version: string | undefined
  readonly replaced: ReadonlySet<string>
}

/**
 * Writes at the first node that is reachable and not shutting down. An indeterminate write is never retried: if both
 * were applied, the late one could resurrect a key that has been removed meanwhile.
 */
const writeOnce = Effect.fnUntraced(function* (all: ReadonlyArray<Held>, writers: ReadonlyArray<Held>, send: Send) {
  const replaced = new Set(all.flatMap(({ versions }) => versions))
  let reason = ""
  for (const { node, versions } of writers) {
    // The node replaces what it holds anyway.
    const replaces = [...replaced].filter((version) => !versions.includes(version)).slice(0, limits.replaces)
    const result = yield* Effect.result(send(node, replaces))
    if (Result.isSuccess(result)) return { node, version: result.success, replaced } satisfies Written
    const error = result.failure
    reason = error.message
    if (error instanceof NoResponders || error._tag === "TemporarilyUnavailable") continue
    const isDefinite = "definite" in error && error.definite
    return yield* new ClientError({
      message: isDefinite ? reason : `${reason}; the write may have been carried out`
    })
  }
  return yield* new ClientError({ message: reason })
})

/**
 * The nodes that do not have a write yet. Once the version is overwritten or expired on its own node, no other needs
 * it.
 */
const behind = (all: ReadonlyArray<Held>, { node, replaced, version }: Written): ReadonlyArray<string> => {
  const lacks = ({ versions }: Held) => version !== undefined && !versions.includes(version)
  const isOutdated = all.some((held) => held.node === node && lacks(held))
  return all
    .filter((held) => held.versions.some((old) => replaced.has(old)) || (lacks(held) && !isOutdated))
    .map((held) => held.node)
}

/** A publish takes a millisecond or two, meetings take a second or two. */
const spreadTimeout = "3 seconds"
const spreadBackoff = Schedule.min([Schedule.exponential("2 millis"), Schedule.spaced("100 millis")])

/** Waits until these nodes have a write. If they take too long, that is only a warning: the write has succeeded. */
const awaitSpread = Effect.fnUntraced(function* (
  client: Client,
  nodes: ReadonlyArray<string>,
  key: string,
  written: Written
) {
  let pending: ReadonlyArray<string> = nodes.filter((node) => node !== written.node)
  if (pending.length === 0) return
  const poll = Effect.suspend(() => getAll(client, [...new Set([written.node, ...pending])], key)).pipe(
    Effect.map((all) => (pending = behind(all, written))),
    Effect.repeat({ until: ({ length }) => length === 0, schedule: spreadBackoff })
  )
  if (Option.isNone(yield* Effect.option(Effect.timeout(poll, spreadTimeout)))) {
    yield* Effect.logWarning(`${written.node} has the write; it may not have reached ${Words.shortList(pending)} yet`)
  }
})

/** Returns what the nodes had before. */
const write = Effect.fnUntraced(function* (client: Client, given: string | undefined, key: string, send: Send) {
  const all = yield* survey(client, given, key)
  const written = yield* writeOnce(all, given === undefined ? all : all.slice(0, 1), send)
  yield* awaitSpread(
    client,
    all.map(({ node }) => node),
    key,
    written
  )
  return all
})

/** Sets a key, at the given node or any. */
export const put = (
  client: Client,
  given: string | undefined,
  { key, ttlMs, value }: { readonly key: string; readonly value: Value; readonly ttlMs: number | undefined }
): Effect.Effect<void, Nodes.Failure> =>
  write(client, given, key, (node, replaces) => {
    const request = { type: "map_put", key, value: forRequest(value), ttl_ms: ttlMs, replaces }
    return Effect.map(client.ask(node, { request, reply: PutOk, isFollowUp: true }), ({ version }) => version)
  }).pipe(Effect.asVoid)

/** Removes a key, at the given node or any. Returns the nodes that announce it, and whose values therefore stay. */
export const remove = Effect.fnUntraced(function* (client: Client, given: string | undefined, key: string) {
  const [first] = yield* write(client, given, key, (node, replaces) =>
    Effect.as(
      client.ask(node, { request: { type: "map_remove", key, replaces }, reply: RemoveOk, isFollowUp: true }),
      undefined
    )
  )
  return [first?.entry, ...(first?.conflicts ?? [])].flatMap((entry) => entry?.node ?? [])
})

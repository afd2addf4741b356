/**
 * Finds the nodes that serve the map, and reads from them. It avoids the queue group, which may route a request to a
 * node that has no map.
 */
import * as Effect from "effect/Effect"
import { constFalse, constTrue, constUndefined } from "effect/Function"
import * as Random from "effect/Random"
import * as Schedule from "effect/Schedule"
import { GossipStatusOk } from "../../../node/api/Status.ts"
import type { CallError } from "../../../node/runtime/contract/CallError.ts"
import * as Words from "../../../node/text/Words.ts"
import { type Get, GetOk, type List, ListOk, WatchOk } from "../../map/Messages.ts"
import type { NatsError } from "../../nats/NatsError.ts"
import type { Answers, Requests } from "../../nats/Requests.ts"
import { ClientError, makeStaleWarning, type Status } from "../Client.ts"

/** Why a request over NATS fails. */
export type Failure = CallError | NatsError | ClientError

/** Whether a node has refused the request itself, so that a retry or another node would not help. */
export const isRefusal = (error: Failure): boolean =>
  "definite" in error && error.definite && error._tag !== "TemporarilyUnavailable"

/** What a reply says besides its entries. */
export type Notes = Pick<typeof GetOk.Type, "current" | "too_large">

/**
 * Asks a node for a key. Set `isFollowUp` if the node has just answered: the request then does not wait for the node to
 * start.
 */
export const get = ({ ask }: Requests, node: string, fields: Omit<typeof Get.Type, "type">, isFollowUp: boolean) =>
  ask(node, {
    request: { type: "map_get", ...fields },
    reply: GetOk,
    isFollowUp,
    mayBeHeld: !isFollowUp
  })

/** The page of a node's keys that follows the key `after`, or the first. */
export const list = (
  { ask }: Requests,
  node: string,
  fields: Omit<typeof List.Type, "after" | "type"> & { readonly after?: string | undefined },
  isFollowUp: boolean
) =>
  ask(node, {
    request: { type: "map_list", ...fields },
    reply: ListOk,
    isFollowUp,
    mayBeHeld: !isFollowUp
  })

/** The changes at a node since a cursor. */
export const watch = (
  { ask }: Requests,
  node: string,
  fields: { readonly prefix: string; readonly cursor: string; readonly wait_ms: number }
) => ask(node, { request: { type: "map_watch", ...fields }, reply: WatchOk, isFollowUp: true })

/** The request for a node's status. */
export const getStatus = { request: { type: "gossip_status" }, reply: GossipStatusOk }

/** What a status says about the members. */
type View = Pick<Status, "node" | "nodes" | "silent">

/** The nodes that others know, and that have sent no status. */
export const findUnanswered = (found: ReadonlyArray<View>): ReadonlyArray<string> => {
  const names = new Set(found.flatMap(({ nodes }) => nodes))
  for (const { node } of found) names.delete(node)
  return [...names]
}

/**
 * The nodes whose status is still worth waiting for. It excludes nodes that a peer reports as unresponsive, because
 * they stay members until their failure timeout, which may be an hour.
 */
const awaited = (found: ReadonlyArray<View>): ReadonlyArray<string> => {
  const knownSilent = new Set(found.flatMap(({ silent = [] }) => silent))
  return findUnanswered(found).filter((node) => !knownSilent.has(node))
}

/**
 * Whether all expected nodes have answered, so that the caller need not wait for the timeout. Each error counts as an
 * answer, because a node that does not run the set replies with an error.
 */
export const isComplete = ({ errors, replies }: Answers<View>): boolean => awaited(replies).length <= errors.length

/** The nodes that can be asked. */
export interface MapNodes {
  /** The nodes that are ready. The up-to-date nodes come first, in random order. */
  readonly ready: ReadonlyArray<string>
  /** Those that are catching up or shutting down. */
  readonly unready: ReadonlyArray<string>
  /** Those that the others know, and that have not answered. */
  readonly unanswered: ReadonlyArray<string>
}

const advice = "that needs serve, join or ReplicatedMap.layer"

/** Turns a node's "not supported" error into advice. */
export const explain =
  (node: string) =>
  (error: Failure): Failure =>
    error._tag === "NotSupported" ? new ClientError({ message: `the node ${node} has no map: ${advice}` }) : error

const hasReadyMap = ({ map, ready }: Status): boolean => map !== undefined && ready

const classify = Effect.fnUntraced(function* ({ errors, replies }: Answers<Status>) {
  const namesOf = (matches: (status: Status) => boolean) => replies.filter(matches).map(({ node }) => node)
  // A node that does not run the set answers with an error, but may have a map. The error does not identify the node,
  // so treat every node that is still awaited as a candidate.
  const unknown = errors.length > 0 ? awaited(replies) : []
  const unanswered = findUnanswered(replies).filter((node) => !unknown.includes(node))
  const ready = [
    ...(yield* Random.shuffle(namesOf((status) => hasReadyMap(status) && status.current))),
    ...namesOf((status) => hasReadyMap(status) && !status.current),
    ...unknown
  ]
  const unready = namesOf((status) => status.map !== undefined && !status.ready)
  if (ready.length + unready.length > 0) return { ready, unready, unanswered } satisfies MapNodes
  const asked = Words.shortList(namesOf(() => true).toSorted())
  const rest = unanswered.length === 0 ? "" : `; no answer from ${Words.shortList(unanswered)}`
  return yield* new ClientError({ message: `no node has a map (asked ${asked}${rest}): ${advice}` })
})

/** Collects statuses until `areEnough` holds. If no node has a map, it waits for the timeout. */
const survey = ({ askAll }: Requests, areEnough: (answers: Answers<Status>) => boolean) =>
  askAll(
    getStatus,
    (answers) =>
      areEnough(answers) && (answers.errors.length > 0 || answers.replies.some(({ map }) => map !== undefined))
  ).pipe(
    Effect.catchTag("NotSupported", () =>
      Effect.fail(new ClientError({ message: "no node answers gossip_status: name one that has a map, with --node" }))
    ),
    Effect.flatMap(classify)
  )

/** Nodes that have just started are ready within this time, unless they have much to pull. */
const startupSchedule = Schedule.spaced("100 millis").pipe(Schedule.upTo({ duration: "3 seconds" }))

/** Whether a read has failed because the node's initial sync is not done. */
export const isInInitialSync = ({ _tag }: Failure): boolean => _tag === "TemporarilyUnavailable"

/** Retries a read at a node that has just started, for as long as an HTTP request would wait there. */
export const awaitInitialSync = <A>(read: Effect.Effect<A, Failure>): Effect.Effect<A, Failure> =>
  Effect.retry(read, { while: isInInitialSync, schedule: Schedule.spaced("100 millis"), times: 60 })

const untilReady = (nodes: Effect.Effect<MapNodes, Failure>) =>
  Effect.repeat(nodes, { until: ({ ready }) => ready.length > 0, schedule: startupSchedule })

/** All nodes that have a map. */
export const findAll = (requests: Requests): Effect.Effect<MapNodes, Failure> => survey(requests, isComplete)

/** Some nodes that have a map: it does not wait for more once one is ready. */
export const findSome = (requests: Requests): Effect.Effect<MapNodes, Failure> =>
  survey(requests, (answers) => answers.replies.some(hasReadyMap) || isComplete(answers))

/** The node to ask: the given one, or else one that is ready if there is any. */
export const pick = Effect.fnUntraced(function* (requests: Requests, node: string | undefined) {
  if (node !== undefined) return node
  const { ready, unready } = yield* untilReady(findSome(requests))
  const [name = ""] = [...ready, ...unready]
  if (ready.length === 0) yield* Effect.logWarning(`no node has caught up; asking ${name}`)
  return name
})

/**
 * An up-to-date node for which `isSuitable` holds: the given one, or else any. It waits for nodes that have just
 * started. Undefined if there is none, or if the statuses cannot be had, as when NATS denies this user the request.
 */
export const findCurrent = (
  { ask, askAll }: Requests,
  given: string | undefined,
  isSuitable: (status: Status) => boolean = constTrue
): Effect.Effect<string | undefined> => {
  const isWanted = (status: Status): boolean => status.current && isSuitable(status)
  const statuses: Effect.Effect<ReadonlyArray<Status>, Failure> = given === undefined
    ? Effect.map(
        askAll(getStatus, (answers) => answers.replies.some(isWanted) || isComplete(answers)),
        ({ replies }) => replies
      )
    : Effect.map(ask(given, { ...getStatus, isFollowUp: true }), (status) => [status])
  return statuses.pipe(
    Effect.repeat({
      until: (found) => found.some(isWanted) || found.every(({ ready }) => ready),
      schedule: startupSchedule
    }),
    Effect.map((found) => found.find(isWanted)?.node),
    Effect.orElseSucceed(constUndefined)
  )
}

/** Like {@link findCurrent}, for a node that has a map. */
export const findCurrentMap = (requests: Requests, given: string | undefined): Effect.Effect<string | undefined> =>
  findCurrent(requests, given, ({ map }) => map !== undefined)

const maxRetries = 2

/** A read at one node. */
type Read<A> = (node: string, isFollowUp: boolean) => Effect.Effect<A, Failure>

/**
 * Reads for one command. Its reads go to one node, and fail over to another unless the user named the node.
 *
 * After a stale answer, it reads again at an up-to-date node, unless `isEnough` accepts that answer. Once it has found
 * no such node, it takes stale answers.
 */
export type Reader = <A extends Notes>(read: Read<A>, isEnough?: (answer: A) => boolean) => Effect.Effect<A, Failure>

/** Makes the reader of a command. */
export const reader = (requests: Requests, given: string | undefined): Reader => {
  let node: string | undefined
  let takesStale = false
  const warnIfStale = makeStaleWarning()
  const readWithFailover = Effect.fnUntraced(function* <A>(read: Read<A>) {
    for (let retries = 0; ; retries++) {
      const name = (node ??= yield* pick(requests, given))
      const result = yield* Effect.result(awaitInitialSync(read(name, given === undefined)))
      if (result._tag === "Success") return { name, answer: result.success }
      const isFinal = given !== undefined || retries === maxRetries || result.failure._tag !== "NatsError"
      if (isFinal) return yield* explain(name)(result.failure)
      node = undefined
    }
  })
  const readAtCurrentNode = Effect.fnUntraced(function* <A>(read: Read<A>) {
    const current = yield* findCurrentMap(requests, given)
    if (current === undefined) return undefined
    node = current
    return yield* readWithFailover(read)
  })
  const accept = <A extends Notes>({ answer, name }: { readonly name: string; readonly answer: A }) =>
    Effect.as(warnIfStale(name, answer), answer)
  return Effect.fnUntraced(function* (read, isEnough = constFalse) {
    const first = yield* readWithFailover(read)
    if (first.answer.current || takesStale || isEnough(first.answer)) return yield* accept(first)
    const best = (yield* readAtCurrentNode(read)) ?? first
    takesStale = !best.answer.current
    return yield* accept(best)
  })
}

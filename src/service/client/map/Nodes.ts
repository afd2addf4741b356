/**
 * Finds the nodes that serve the map. A request to the queue group will not do: nodes before 0.3.0 get their share of
 * those, and have no map.
 */
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import * as Schedule from "effect/Schedule"
import type { CallError } from "../../../node/runtime/CallError.ts"
import * as Words from "../../../node/text/Words.ts"
import type { NatsError } from "../../nats/NatsError.ts"
import { ClientError } from "../ClientError.ts"
import type { Answers, Client } from "../../nats/Requests.ts"
import { getStatus, isComplete, type Status, unanswered } from "../Statuses.ts"

/** Why a command on the map fails. */
export type Failure = CallError | NatsError | ClientError

/** The nodes that can be asked. */
export interface MapNodes {
  /** Those that are current, in random order. */
  readonly current: ReadonlyArray<string>
  /** Those that are catching up or shutting down. */
  readonly stale: ReadonlyArray<string>
  /** Those that the others know, and that have not answered. */
  readonly silent: ReadonlyArray<string>
}

const advice = "that needs serve or join of version 0.3.0 or later, or ReplicatedMap.layer"

/** Turns a node's "not supported" error into advice. */
export const explain =
  (node: string) =>
  (error: Failure): Failure =>
    error._tag === "NotSupported" ? new ClientError({ message: `the node ${node} has no map: ${advice}` }) : error

const isCurrent = ({ current, map }: Status): boolean => map !== undefined && current === true

const classify = Effect.fnUntraced(function* ({ errors, replies }: Answers<Status>) {
  const namesOf = (matches: (status: Status) => boolean) => replies.filter(matches).map(({ node }) => node)
  const others = unanswered(replies)
  // A node without the set has no status, but it may have a map. Its error does not say who it is.
  const [unknown, silent] = errors.length > 0 ? [others, []] : [[], others]
  const current = [...(yield* Random.shuffle(namesOf(isCurrent))), ...unknown]
  const stale = namesOf((status) => status.map !== undefined && !isCurrent(status))
  if (current.length + stale.length > 0) return { current, stale, silent } satisfies MapNodes
  const asked = Words.shortList(namesOf(() => true).toSorted())
  const rest = silent.length === 0 ? "" : `; no answer from ${Words.shortList(silent)}`
  return yield* new ClientError({ message: `no node has a map (asked ${asked}${rest}): ${advice}` })
})

/** Collects statuses until `areEnough` holds. If no node has a map, it waits for the timeout. */
const survey = ({ askAll }: Client, areEnough: (answers: Answers<Status>) => boolean) =>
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

/** Nodes that have just started are current within this time, unless they have much to pull. */
const startupSchedule = Schedule.spaced("100 millis").pipe(Schedule.upTo({ duration: "3 seconds" }))

const untilCurrent = (nodes: Effect.Effect<MapNodes, Failure>) =>
  Effect.repeat(nodes, { until: ({ current }) => current.length > 0, schedule: startupSchedule })

/** All nodes that have a map. */
export const findAll = (client: Client): Effect.Effect<MapNodes, Failure> => survey(client, isComplete)

/** Some nodes that have a map: it does not wait for more once one is current. */
export const findSome = (client: Client): Effect.Effect<MapNodes, Failure> =>
  survey(client, (answers) => answers.replies.some(isCurrent) || isComplete(answers))

/** The node to read from: the given one, or else one that is current if there is any. */
const pick = Effect.fnUntraced(function* (client: Client, node: string | undefined) {
  if (node !== undefined) return node
  const { current, stale } = yield* untilCurrent(findSome(client))
  const [name = ""] = [...current, ...stale]
  if (current.length === 0) yield* Effect.logWarning(`no node is current; ${name} may show old data`)
  return name
})

const maxRetries = 2

/** Makes a function that reads from one node, and fails over to another unless the user named the node. */
export const reader = (client: Client, given: string | undefined) => {
  let node: string | undefined
  return Effect.fnUntraced(function* <A>(read: (node: string, isFollowUp: boolean) => Effect.Effect<A, Failure>) {
    for (let retries = 0; ; retries++) {
      const name = (node ??= yield* pick(client, given))
      const result = yield* Effect.result(read(name, given === undefined))
      if (result._tag === "Success") return result.success
      const isFinal = given !== undefined || retries === maxRetries || result.failure._tag !== "NatsError"
      if (isFinal) return yield* explain(name)(result.failure)
      node = undefined
    }
  })
}

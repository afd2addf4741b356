/**
 * Detects a message storm while a run in virtual time is in progress. In a simulation with neither latency nor scatter,
 * a storm stops that time, so the run would never end.
 *
 * The messages that one client request causes, directly or through other messages, form a **cascade**. What a timer
 * sends belongs to no cascade. A cascade is a storm if it has many copies of one body, and that body goes round. Only a
 * storm that floods the network ends the run, because a token may circle forever in a correct protocol.
 *
 * Copies are counted together only if the messages that directly caused them have equal bodies too. In a storm, the
 * same message causes the same message again and again. A constant `{"type": "ack"}` also has many copies that come
 * back, but among correct nodes each of them acknowledges a different message.
 */
import * as Effect from "effect/Effect"
import { memoize } from "effect/Function"
import type { NodeId } from "../../node/protocol/Message.ts"
import * as SetupLog from "../../node/runtime/diagnostics/SetupLog.ts"
import { number } from "../../node/text/Words.ts"
import {
  Copies,
  countsAsCopy,
  floodCopies,
  hashBody,
  maxUsualCopies,
  quoteBody,
  remedy
} from "../checker/storm/Copies.ts"
import * as StormWarning from "../checker/storm/StormWarning.ts"
import type { Transmission } from "../history/History.ts"
import * as MessageType from "../history/MessageType.ts"
import { bodyOf } from "../history/Transmissions.ts"

/** A storm that has flooded the network. */
export interface Flood {
  /** The node that got the request which started the storm. */
  readonly node: NodeId
  /** The facts and the remedy. */
  readonly text: string
}

/** Options for a watch. */
export interface Options {
  readonly nodeCount: number
  /** Whether a name is that of a node or a service, and not of a client. */
  readonly isServer: (name: NodeId) => boolean
  /** Called at most once. It must end the run. */
  readonly onFlood: (flood: Flood) => void
}

/**
 * Observes the messages of a network. A message is caused by the last message that was delivered to its sender, if
 * both calls have the same `moment`. In a simulation, the moment is the virtual time.
 */
export interface StormWatch {
  readonly onSend: (message: Transmission, moment: number) => void
  readonly onDeliver: (message: Transmission, moment: number) => void
  /** Whether it has found a storm, which may yet flood the network. */
  readonly hasWarned: () => boolean
  /** Describes the storm that it has warned of, with the copies so far and the remedy; undefined without a warning. */
  readonly describeWarning: () => string | undefined
}

/** The copies of one body in one cascade that were all caused by messages with equal bodies. */
interface Tally {
  readonly copies: Copies
  /** The message that caused the first copy. */
  readonly cause: Transmission
  /** The `hop` of the first copy. */
  readonly firstHop: number
  /** Whether copies were sent at different hops. A body with a hop limit (TTL) is not: its flood ends by itself. */
  isSentAgain: boolean
  /** The copies that were in flight at the last check, and all later copies. */
  recent: Array<Transmission>
}

interface Cascade {
  readonly request: Transmission
  messageCount: number
  /** The messages whose bodies have not been compared. Most cascades stay too small for that to be worth its time. */
  readonly uncompared: Array<Caused>
  /** By the hashes of the cause's body and of the copy's body. */
  readonly tallies: Map<string, Tally>
}

/** A message of a cascade. The request has hop 0, the messages that it causes have hop 1, and so on. */
interface Caused {
  readonly message: Transmission
  /** The message whose delivery caused this message. Undefined for the request. */
  readonly cause: Transmission | undefined
  readonly cascade: Cascade
  readonly hop: number
}

/** The copies in flight are counted whenever this many further copies have been sent. */
const copiesPerCheck = 1000

const beginCascade = (request: Transmission): Caused => ({
  message: request,
  cause: undefined,
  cascade: { request, messageCount: 0, uncompared: [], tallies: new Map() },
  hop: 0
})

/** Parses and hashes the body of a message. It is memoized, because one large message may cause thousands of others. */
const digest = memoize((message: Transmission): { readonly hash: number | undefined; readonly isCopy: boolean } => {
  const body = bodyOf(message)
  return { hash: hashBody(body), isCopy: countsAsCopy(body) }
})

/** Counts a message as a copy of its body. Returns the tally of that body; undefined if the message does not count. */
const countCopy = ({ cascade: { tallies }, cause, hop, message }: Caused): Tally | undefined => {
  const { hash, isCopy } = digest(message)
  if (cause === undefined || hash === undefined || !isCopy) return undefined
  const key = `${digest(cause).hash} ${hash}`
  const tally = tallies.getOrInsertComputed(key, () => ({
    copies: new Copies(message),
    cause,
    firstHop: hop,
    isSentAgain: false,
    recent: []
  }))
  tally.copies.add(message)
  tally.isSentAgain ||= hop !== tally.firstHop
  tally.recent.push(message)
  return tally
}

/** The copies may only acknowledge the message that goes round, so their cause is quoted too if its body differs. */
const describe = ({ dest, type }: Transmission, { cause, copies }: Tally): string => {
  const trigger =
    digest(cause).hash === digest(copies.first).hash ? "" : `; each copy was sent in response to ${quoteBody(cause)}`
  return `one ${MessageType.noun(type)} to ${dest} has caused ${copies.describe()}${trigger}`
}

/**
 * A few copies that circle are never aborted, so the user must learn why the run does not end. If they take no time,
 * they stop virtual time. Otherwise they only slow the run down, but perhaps from seconds to many minutes.
 */
const formatWarning = (request: Transmission, tally: Tally): string => {
  const standstill =
    tally.recent.at(-1)?.sent === tally.copies.first.sent ? " Time stands still while they circle." : ""
  const duration = "The run may take very long, and Ctrl-C ends it."
  return `message storm: ${describe(request, tally)}.${standstill} ${duration} ${remedy}`
}

/** Makes a watch. It logs a warning at the first storm, unless the same log has had one from an earlier run. */
export const make = Effect.fnUntraced(function* ({
  isServer,
  nodeCount,
  onFlood
}: Options): Effect.fn.Return<StormWatch> {
  const runSync = Effect.runSyncWith(yield* Effect.context<never>())
  const maxCopies = maxUsualCopies(nodeCount)
  /** The messages of cascades that have not been delivered, by their id. */
  const undelivered = new Map<number, Caused>()
  const lastDelivered = new Map<NodeId, { readonly moment: number; readonly cause: Caused | undefined }>()
  let warned: { readonly request: Transmission; readonly tally: Tally } | undefined
  let hasFlooded = false

  const check = (request: Transmission, tally: Tally): void => {
    const { count, hasComeBack } = tally.copies
    if (count <= maxCopies || !hasComeBack || !tally.isSentAgain || hasFlooded) return
    if (warned === undefined) runSync(SetupLog.warn(formatWarning(request, tally), StormWarning.kind))
    warned ??= { request, tally }
    if (count % copiesPerCheck !== 0) return
    tally.recent = tally.recent.filter(({ fate }) => fate._tag === "InFlight")
    if (tally.recent.length < floodCopies(nodeCount)) return
    hasFlooded = true
    const text = `${describe(request, tally)}; ${number(tally.recent.length)} copies are still in flight. ${remedy}`
    onFlood({ node: request.dest, text })
  }

  return {
    hasWarned: () => warned !== undefined,
    describeWarning: () => warned && `${describe(warned.request, warned.tally)}. ${remedy}`,
    onDeliver: (message, moment) => {
      const { dest, id, src } = message
      if (!isServer(dest)) return
      lastDelivered.set(dest, { moment, cause: isServer(src) ? undelivered.get(id) : beginCascade(message) })
      undelivered.delete(id)
    },
    onSend: (message, moment) => {
      const last = lastDelivered.get(message.by ?? message.src)
      if (last?.cause === undefined || last.moment !== moment || !isServer(message.dest)) return
      const { cascade, hop, message: cause } = last.cause
      const caused: Caused = { message, cause, cascade, hop: hop + 1 }
      undelivered.set(message.id, caused)
      cascade.uncompared.push(caused)
      if (++cascade.messageCount <= maxCopies) return
      for (const one of cascade.uncompared.splice(0)) {
        const tally = countCopy(one)
        if (tally !== undefined) check(cascade.request, tally)
      }
    }
  }
})

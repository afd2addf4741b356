/**
 * The workload of the replicated map: clients write, read, list and watch three families of keys. Every value is
 * unique.
 *
 * - `shared/`: a few keys at a time, with removals and times to live. Each gives way to a new one after some writes. If
 *   they were written for ever, the next write would cover up one that was lost.
 * - `flag/`: many keys that are only ever overwritten. Nothing excuses their absence, and they make a pull take many
 *   pages.
 * - `service/`: keys that nodes announce and withdraw, and one for each node that it keeps.
 *
 * In the end all nodes are asked for their status, are read key by key, and list all keys, which is all that is asked
 * about the flags. Recovery and expiry take their time, so each read is repeated until all nodes are current and agree.
 * Last, their status is watched while they are idle.
 */
import * as Equal from "effect/Equal"
import * as HashMap from "effect/HashMap"
import * as Option from "effect/Option"
import type * as Random from "effect/Random"
import { GossipStatus, GossipStatusOk } from "../../node/api/Status.ts"
import * as Messages from "../../service/map/Messages.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import { fingerprintOf, hidesVersions } from "../checker/map/Convergence.ts"
import {
  entriesOf,
  type Get,
  isRead,
  isWrite,
  type List,
  type MapOperation,
  saysCurrent,
  type Status
} from "../checker/map/KeyHistory.ts"
import * as Liveness from "../checker/map/Liveness.ts"
import * as MapChecker from "../checker/map/MapChecker.ts"
import * as Workload from "./Workload.ts"

type Request = MapOperation["request"]

/** How many shared keys are in use at a time, and how many have the same prefix. */
const poolSize = 4
/** A key gives way after 1 to this many writes. */
const maxWritesPerKey = 16
const maxTtlMs = 16_000
const minTtlMs = 250

const flagPrefix = "flag/"
const maxFlags = 48
/** One put of a flag in twenty has a value of this many characters, which a node with a low limit cannot take. */
const largeValueChars = 2500

/** A node announces its own key again after this long, in case its process has been replaced. */
const reannounceMs = 12_000

/**
 * Each client watches both. The changes of all keys come thick and fast, so only a quieter prefix tells when each of
 * them happened.
 */
const watchedPrefixes = ["", "service/"]

/**
 * For how long keys are read again in the end, besides the failure timeout and the time of pulls. It is longer than the
 * longest backoff of any profile.
 */
const settleTimeoutMs = 120_000

/** The time between two final requests for a node's status. */
const statusIntervalMs = 1000

/** A shared key that is in use. */
interface Slot {
  readonly number: number
  readonly writesLeft: number
}

/** The progress of the final reads. */
interface Final {
  readonly reads: ReadonlyArray<Request>
  /** The index of the one that is being made. */
  readonly index: number
  /** What each node has last answered to it; undefined if that has not settled. */
  readonly answers: HashMap.HashMap<NodeId, string | undefined>
  readonly deadlineMs: number
  /** The nodes that are asked; undefined if all are. */
  readonly nodes: ReadonlyArray<NodeId> | undefined
}

interface State {
  readonly nodeCount: number
  readonly hasBroker: boolean
  readonly failureTimeoutMs: number
  readonly pullSpeed: Liveness.PullSpeed | undefined
  readonly pool: ReadonlyArray<Slot>
  /** How many shared keys and values were used. */
  readonly keyCount: number
  readonly valueCount: number
  /** How many puts and removals have ended, drawn or replayed. */
  readonly writeCount: number
  /** Every key that was updated, with the versions that a client has last seen of it. */
  readonly versions: HashMap.HashMap<string, ReadonlyArray<string>>
  /** The cursor of each watcher, by {@link watcherOf}. */
  readonly cursors: HashMap.HashMap<string, string>
  /** When each node last announced its own key, by the node's index. */
  readonly announcedMs: HashMap.HashMap<number, number>
  /** The types of request that have not succeeded yet. */
  readonly unproven: ReadonlyArray<Request>
  readonly final: Final | undefined
}

const randomInt = (random: Random.Random, bound: number): number => Math.floor(random.nextDoubleUnsafe() * bound)

const prefixOf = (number: number): string => `shared/${Math.floor(number / poolSize)}/`
const sharedKey = (number: number): string => `${prefixOf(number)}${number % poolSize}`

/** Two nodes share two keys, so that announcements conflict, but a reply does not grow with the cluster. */
const announcedKey = (slot: number, random: Random.Random): string =>
  `service/${slot - (slot % 2) + randomInt(random, 2)}`

/**
 * A run is valid only if a request of each type succeeds. In a short one, faults may hit all of a rare type, so it is
 * made once more in the end.
 */
const probes: ReadonlyArray<Request> = [
  { type: "map_put", key: "probe", value: "put" },
  { type: "map_remove", key: "probe" },
  { type: "map_announce", key: "probe", value: "announced" },
  { type: "map_withdraw", key: "probe" },
  { type: "map_get", key: "probe" },
  { type: "map_watch", cursor: "" }
]

const watcherOf = (client: NodeId, prefix = ""): string => `${client} ${prefix}`

/** Polls for changes. A client that has no cursor gets one from a list. */
const watch = ({ cursors }: State, { client }: Workload.Turn, prefix = ""): Request =>
  Option.match(HashMap.get(cursors, watcherOf(client, prefix)), {
    onNone: () => ({ type: "map_list", prefix }),
    onSome: (cursor) => ({ type: "map_watch", prefix, cursor })
  })

/** Names the versions of a key that a client has last seen, if there are any. */
const replacesOf = ({ versions }: State, key: string) => {
  const seen = Option.getOrElse(HashMap.get(versions, key), () => [])
  return seen.length > 0 ? { replaces: seen } : {}
}

const drawWrite = (state: State, random: Random.Random): readonly [Request, State] => {
  const { keyCount, pool, valueCount } = state
  const index = randomInt(random, poolSize)
  const before = pool[index]
  const isNew = before === undefined || before.writesLeft === 0
  const slot = isNew ? { number: keyCount, writesLeft: 1 + randomInt(random, maxWritesPerKey) } : before
  const key = sharedKey(slot.number)
  const next: State = {
    ...state,
    pool: pool.with(index, { ...slot, writesLeft: slot.writesLeft - 1 }),
    keyCount: keyCount + Number(isNew),
    valueCount: valueCount + 1
  }
  const replaces = random.nextDoubleUnsafe() < 0.25 ? replacesOf(state, key) : {}
  if (random.nextDoubleUnsafe() < 0.25) return [{ type: "map_remove", key, ...replaces }, next]
  const ttlMs = Math.round(minTtlMs * (maxTtlMs / minTtlMs) ** random.nextDoubleUnsafe())
  const ttl = random.nextDoubleUnsafe() < 0.3 ? { ttl_ms: ttlMs } : {}
  return [{ type: "map_put", key, value: valueCount, ...ttl, ...replaces }, next]
}

/** Most reads are of keys in use. The others see what becomes of keys that nobody writes any more. */
const drawKeyNumber = ({ keyCount, pool }: State, random: Random.Random): number =>
  random.nextDoubleUnsafe() < 0.7
    ? (pool[randomInt(random, poolSize)]?.number ?? 0)
    : Math.max(0, keyCount - 1 - randomInt(random, Math.min(keyCount, 10 * poolSize)))

/** The flags become more as a run goes on, so that a short one overwrites some too. */
const drawFlag = ({ valueCount }: State, random: Random.Random): string =>
  `${flagPrefix}${randomInt(random, Math.min(maxFlags, 2 + valueCount / 3))}`

const drawFlagPut = (state: State, random: Random.Random): readonly [Request, State] => {
  const { valueCount } = state
  const value = random.nextDoubleUnsafe() < 0.05 ? `${valueCount}`.padEnd(largeValueChars, ".") : valueCount
  return [
    { type: "map_put", key: drawFlag(state, random), value },
    { ...state, valueCount: valueCount + 1 }
  ]
}

const drawAnnouncement = (
  state: State,
  { now, place }: Workload.Turn,
  random: Random.Random
): readonly [Request, State] => {
  const { announcedMs, nodeCount, valueCount: value } = state
  const node = place % nodeCount
  const next = { ...state, valueCount: value + 1 }
  if (!Option.exists(HashMap.get(announcedMs, node), (lastMs) => now < lastMs + reannounceMs)) {
    const request = { type: "map_announce", key: `service/own-${node}`, value } as const
    return [request, { ...next, announcedMs: HashMap.set(announcedMs, node, now) }]
  }
  const key = announcedKey(node, random)
  return random.nextDoubleUnsafe() < 0.3
    ? [{ type: "map_withdraw", key }, state]
    : [{ type: "map_announce", key, value }, next]
}

const status: Request = { type: "gossip_status" }

const drawRead = (state: State, turn: Workload.Turn, random: Random.Random): Request => {
  const drawn = random.nextDoubleUnsafe()
  if (drawn < 0.5) return { type: "map_get", key: sharedKey(drawKeyNumber(state, random)) }
  if (drawn < 0.58) return { type: "map_list", prefix: prefixOf(drawKeyNumber(state, random)) }
  if (drawn < 0.62) return { type: "map_get", key: drawFlag(state, random) }
  if (drawn < 0.68) return { type: "map_list", prefix: flagPrefix }
  if (drawn < 0.76) return { type: "map_get", key: announcedKey(randomInt(random, state.nodeCount), random) }
  if (drawn < 0.84) return { type: "map_list", prefix: "service/" }
  // It tells the checker that a node's set has caught up too. Only a node on a broker can wait for a lost peer.
  if (drawn < 0.88 && state.hasBroker) return status
  return watch(state, turn, watchedPrefixes[randomInt(random, watchedPrefixes.length)])
}

const next = (state: State, turn: Workload.Turn, random: Random.Random): readonly [Request, State] => {
  const drawn = random.nextDoubleUnsafe()
  if (drawn < 0.22) return drawWrite(state, random)
  if (drawn < 0.38) return drawFlagPut(state, random)
  if (drawn < 0.44) return drawAnnouncement(state, turn, random)
  return [drawRead(state, turn, random), state]
}

const startFinal = (
  { failureTimeoutMs, hasBroker, nodeCount, pullSpeed, versions, writeCount }: State,
  { now, survivors }: Workload.Turn
): Final => {
  const keys = [...HashMap.keys(versions)].filter((key) => !key.startsWith(flagPrefix)).toSorted()
  const gets = keys.map((key): Request => ({ type: "map_get", key }))
  const whileIdle = Array.from({ length: hasBroker ? 1 + Liveness.idleMs / statusIntervalMs : 0 }, () => status)
  return {
    reads: [status, ...gets, { type: "map_list" }, ...whileIdle],
    index: 0,
    answers: HashMap.empty(),
    deadlineMs: now + settleTimeoutMs + failureTimeoutMs + Liveness.pullMs(pullSpeed, nodeCount, writeCount),
    nodes: survivors
  }
}

const last = (state: State, turn: Workload.Turn): readonly [Request | undefined, State] => {
  const final = state.final ?? startFinal(state, turn)
  const read = final.reads[final.index]
  if (read !== undefined) return [read, { ...state, final }]
  const [probe, ...unproven] = state.unproven
  return [probe, { ...state, unproven, final }]
}

/**
 * Equal at nodes that agree; undefined if the answer is about to change. A script may set a time to live that is too
 * long to wait for.
 */
const stableFingerprintOf = (
  read: Get | List | Status,
  nodes: ReadonlyArray<NodeId> | undefined
): string | undefined => {
  if (read.ending !== "ok" || !saysCurrent(read)) return undefined
  if (read.f === "gossip_status") {
    // A node that still retransmits its backlog is not yet idle.
    const isSettled = read.reply.unconfirmed === 0 && (nodes === undefined || Liveness.knowsExactly(read, nodes))
    return isSettled ? "" : undefined
  }
  if (read.f === "map_get" && hidesVersions(read.reply)) return undefined
  const entries = read.f === "map_get" ? entriesOf(read.reply) : read.reply.entries
  return entries.some(({ ttl_ms = Infinity }) => ttl_ms <= maxTtlMs) ? undefined : fingerprintOf(entries)
}

/** Goes on to the next read when all nodes agree on this one, or have had their time. A list may take several pages. */
const learnFinal = (final: Final, nodeCount: number, operation: MapOperation): Final => {
  if (operation.f !== "map_get" && operation.f !== "map_list" && operation.f !== "gossip_status") return final
  if (!Equal.equals(operation.request, final.reads[final.index])) return final
  const answers = HashMap.set(final.answers, operation.node, stableFingerprintOf(operation, final.nodes))
  if (HashMap.size(answers) < (final.nodes?.length ?? nodeCount)) return { ...final, answers }
  const distinct = new Set(HashMap.values(answers))
  const isDone = (distinct.size === 1 && !distinct.has(undefined)) || operation.completed > final.deadlineMs
  if (!isDone) return { ...final, answers }
  const index = final.index + 1
  const after = operation.f === "map_list" ? operation.reply?.next : undefined
  const reads = after === undefined ? final.reads : final.reads.toSpliced(index, 0, { type: "map_list", after })
  return { ...final, reads, index, answers: HashMap.empty() }
}

const learnVersions = (versions: State["versions"], operation: MapOperation): State["versions"] => {
  if (operation.f === "map_list" || operation.f === "map_watch" || operation.f === "gossip_status") return versions
  const { key } = operation.request
  if (operation.f === "map_put" && operation.ending === "ok")
    return HashMap.set(versions, key, [operation.reply.version])
  if (!HashMap.has(versions, key)) return isRead(operation) ? versions : HashMap.set(versions, key, [])
  return operation.f === "map_get" && operation.ending === "ok"
    ? HashMap.set(versions, key, operation.reply.versions)
    : versions
}

/**
 * A watcher goes on where its last reply ended. Any list gives a cursor to the watchers of its client that have none.
 */
const learnCursors = (cursors: State["cursors"], operation: MapOperation): State["cursors"] => {
  if (operation.ending !== "ok") return cursors
  const { client } = operation
  if (operation.f === "map_watch") {
    const [watcher, { cursor }] = [watcherOf(client, operation.request.prefix), operation.reply]
    return cursor === null ? HashMap.remove(cursors, watcher) : HashMap.set(cursors, watcher, cursor)
  }
  if (operation.f !== "map_list") return cursors
  return [...watchedPrefixes, operation.request.prefix]
    .map((prefix) => watcherOf(client, prefix))
    .filter((watcher) => !HashMap.has(cursors, watcher))
    .reduce((before, watcher) => HashMap.set(before, watcher, operation.reply.cursor), cursors)
}

/** Versions and cursors are drawn by the nodes, so a replay takes those of its own run. */
const replay = (state: State, turn: Workload.Turn, request: Request): Request => {
  if (request.type === "map_watch") {
    const fresh = watch(state, turn, request.prefix)
    return fresh.type === "map_watch" ? { ...request, ...fresh } : fresh
  }
  if (request.type !== "map_put" && request.type !== "map_remove") return request
  const { replaces, ...rest } = request
  return replaces === undefined ? request : { ...rest, ...replacesOf(state, request.key) }
}

const learn = (state: State, operation: MapOperation): State => ({
  ...state,
  writeCount: state.writeCount + Number(isWrite(operation)),
  versions: learnVersions(state.versions, operation),
  cursors: learnCursors(state.cursors, operation),
  unproven: operation.ending === "ok" ? state.unproven.filter(({ type }) => type !== operation.f) : state.unproven,
  final:
    state.final !== undefined && operation.final ? learnFinal(state.final, state.nodeCount, operation) : state.final
})

const pacedStatus = (): Workload.Call<Status> => {
  const call = Workload.query(GossipStatus, GossipStatusOk)
  return {
    ...call,
    ask: (body) => {
      const asked = call.ask(body)
      return asked && { ...asked, intervalMs: statusIntervalMs }
    }
  }
}

/** The map workload: valid if no promise of the map was broken, complete if the cluster has recovered in the end. */
export const map = (options?: MapChecker.Options) =>
  Workload.make({
    name: "map",
    calls: [
      Workload.update(Messages.Put, Messages.PutOk),
      Workload.update(Messages.Remove, Messages.RemoveOk),
      Workload.update(Messages.Announce, Messages.AnnounceOk),
      Workload.update(Messages.Withdraw, Messages.WithdrawOk),
      Workload.query(Messages.Get, Messages.GetOk),
      Workload.query(Messages.List, Messages.ListOk),
      Workload.query(Messages.Watch, Messages.WatchOk),
      pacedStatus()
    ],
    requests: {
      initial: ({ nodes }): State => ({
        nodeCount: nodes,
        hasBroker: options?.brokerLatencyMs !== undefined,
        failureTimeoutMs: options?.failureTimeoutMs ?? 0,
        pullSpeed: options?.pullSpeed,
        pool: Array.from({ length: poolSize }, () => ({ number: 0, writesLeft: 0 })),
        keyCount: 0,
        valueCount: 0,
        writeCount: 0,
        versions: HashMap.empty(),
        cursors: HashMap.empty(),
        announcedMs: HashMap.empty(),
        unproven: probes,
        final: undefined
      }),
      next,
      last,
      learn,
      replay
    },
    // Without a broker, this message is what wakes a node that has no journal.
    topology: true,
    takesLateAnswers: true,
    timeout: (latency) => Math.max(1000, 10 * latency),
    check: (history) => MapChecker.check(history, options)
  })

/**
 * The workload of the replicated map: clients write, read, list and watch three families of keys. Every value is
 * unique.
 *
 * - `shared/`: a few keys at a time, with removals and times to live. Each key is replaced by a new key after some
 *   writes. If a key were written for ever, the next write would hide a lost write.
 * - `flag/`: many keys that are only ever overwritten. They are never removed and never expire, so the checker can tell
 *   when one is lost. There are enough of them that a pull needs many responses.
 * - `service/`: keys that nodes announce and withdraw. Each node also has its own key, which it never withdraws.
 *
 * At the end, clients ask every node for its status, read each key outside `flag/`, and list all keys. Recovery and
 * expiry take time, so each of these reads is repeated until all nodes are up to date and agree. Last, if there is a
 * broker, clients poll the status of the idle nodes for a while.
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
/** A shared key is replaced by a new key after a random number of writes, from 1 to this. */
const maxWritesPerKey = 16
const maxTtlMs = 16_000
const minTtlMs = 250

const flagPrefix = "flag/"
const maxFlags = 48
/**
 * One in twenty puts under `flag/` has a value of this length. It can exceed the limits that the faults `low-payload`
 * and `low-memory` set.
 */
const largeValueChars = 2500

/** A node announces its own key again after this long, in case a restart has removed the announcement. */
const reannounceMs = 12_000

/**
 * Each client watches both prefixes. A watch on all keys returns many changes at once, so only a watch on the quieter
 * prefix shows when a single change happened.
 */
const watchedPrefixes = ["", "service/"]

/**
 * How long the final reads are repeated while nodes disagree. The failure timeout and the time for pulls are added to
 * it. It exceeds the longest backoff of any profile.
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
  /** The index in `reads` of the read in progress. */
  readonly index: number
  /** The fingerprint of each node's latest reply to that read; undefined if the reply may still change. */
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
  /** How many puts and removals have completed, whether they were generated or came from a script. */
  readonly writeCount: number
  /** Every key that was updated, with the versions that a client has last seen of it. */
  readonly versions: HashMap.HashMap<string, ReadonlyArray<string>>
  /** The cursor of each watcher, by {@link watcherOf}. */
  readonly cursors: HashMap.HashMap<string, string>
  /** When each node last announced its own key, by the node's index. */
  readonly announcedMs: HashMap.HashMap<number, number>
  /** One request of each type that has not succeeded yet. They are sent after the final reads. */
  readonly unproven: ReadonlyArray<Request>
  readonly final: Final | undefined
}

const randomInt = (random: Random.Random, bound: number): number => Math.floor(random.nextDoubleUnsafe() * bound)

const prefixOf = (number: number): string => `shared/${Math.floor(number / poolSize)}/`
const sharedKey = (number: number): string => `${prefixOf(number)}${number % poolSize}`

/**
 * Picks a key for a node to announce. Each pair of nodes shares two keys. So announcements conflict, but the number of
 * a key's conflicts does not grow with the cluster.
 */
const announcedKey = (slot: number, random: Random.Random): string =>
  `service/${slot - (slot % 2) + randomInt(random, 2)}`

/**
 * A run is valid only if a request of each type succeeds. In a short run, faults may make all requests of a rare type
 * fail. The request of that type from this list is then sent at the end.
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

/** Polls for changes. A client without a cursor sends `map_list` instead, whose reply has a cursor. */
const watch = ({ cursors }: State, { client }: Workload.Turn, prefix = ""): Request =>
  Option.match(HashMap.get(cursors, watcherOf(client, prefix)), {
    onNone: () => ({ type: "map_list", prefix }),
    onSome: (cursor) => ({ type: "map_watch", prefix, cursor })
  })

/** The `replaces` field of a write: the versions of the key that were last seen by any client, if there are any. */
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

/**
 * Picks a shared key to read. Most reads go to keys that are still being written. The rest go to recent keys, to check
 * those that are no longer written.
 */
const drawKeyNumber = ({ keyCount, pool }: State, random: Random.Random): number =>
  random.nextDoubleUnsafe() < 0.7
    ? (pool[randomInt(random, poolSize)]?.number ?? 0)
    : Math.max(0, keyCount - 1 - randomInt(random, Math.min(keyCount, 10 * poolSize)))

/** Picks a key under `flag/`. The range of keys starts small and grows, so that even a short run overwrites some. */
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
  // Only a status shows the checker that both the node's set and its map have caught up. That matters only with a
  // broker, where a node's initial sync can wait for a dead peer.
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
 * A fingerprint of a reply, which is equal for nodes that agree. It is undefined if the reply may still change, as when
 * a key is about to expire. A TTL above `maxTtlMs`, which only a script can set, is not waited for.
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

/**
 * Records the reply to a final read. Moves on to the next read when all nodes agree, or when the deadline has passed.
 * If a list has more results, the next read fetches its next page.
 */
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
 * Updates the watch cursors. A watch continues from the cursor in its last reply. The reply to a `map_list` provides
 * the cursor for each of that client's watches that has none.
 */
const learnCursors = (cursors: State["cursors"], operation: MapOperation): State["cursors"] => {
  if (operation.ending !== "ok") return cursors
  const { client } = operation
  if (operation.f === "map_watch") {
    const watcher = watcherOf(client, operation.request.prefix)
    const { cursor } = operation.reply
    return cursor === null ? HashMap.remove(cursors, watcher) : HashMap.set(cursors, watcher, cursor)
  }
  if (operation.f !== "map_list") return cursors
  return [...watchedPrefixes, operation.request.prefix]
    .map((prefix) => watcherOf(client, prefix))
    .filter((watcher) => !HashMap.has(cursors, watcher))
    .reduce((before, watcher) => HashMap.set(before, watcher, operation.reply.cursor), cursors)
}

/**
 * Version ids and cursors are generated by the nodes, and may differ in a replay. So this replaces the recorded ones
 * with those of the current run.
 */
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
    // Without a broker, a node that has no journal starts to gossip only at its first message after `init`. `topology`
    // is that message.
    topology: true,
    takesLateAnswers: true,
    neverBlocks: true,
    timeout: (latency) => Math.max(1000, 10 * latency),
    check: (history) => MapChecker.check(history, options)
  })

/**
 * The workload of the replicated map: clients put, remove and read shared keys, and announce and withdraw keys of their nodes. Every value is
 * unique.
 *
 * A few keys are in use at a time, and each gives way to a new one after some writes. If they were written for ever, the next write would
 * cover up one that was lost.
 *
 * In the end all nodes are read key by key. Repair and expiry take their time, so a key is read again until it has settled.
 */
import * as HashMap from "effect/HashMap"
import * as HashSet from "effect/HashSet"
import * as Option from "effect/Option"
import type * as Random from "effect/Random"
import * as Messages from "../../service/map/Messages.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import { fingerprintOf, hidesVersions } from "../checker/map/Convergence.ts"
import { entriesOf, type MapOperation } from "../checker/map/KeyHistory.ts"
import * as MapChecker from "../checker/map/MapChecker.ts"
import * as Workload from "./Workload.ts"

type Request = MapOperation["request"]

/** How many shared keys are in use at a time, and how many have the same prefix. */
const poolSize = 4
/** A key gives way after 1 to this many writes. */
const maxWritesPerKey = 16
const maxTtlMs = 16_000
const minTtlMs = 250

/** For how long keys are read again in the end. It is longer than the longest backoff of any profile. */
const settleTimeoutMs = 120_000

/** A shared key that is in use. */
interface Slot {
  readonly number: number
  readonly writesLeft: number
}

/** The progress of the final reads. */
interface Final {
  readonly keys: ReadonlyArray<string>
  /** The index of the key that is being read. */
  readonly index: number
  /** What each node has last answered for it; undefined if that has not settled. */
  readonly answers: HashMap.HashMap<NodeId, string | undefined>
  readonly deadlineMs: number
  /** The client slots that have made their final `map_list`. */
  readonly listed: HashSet.HashSet<number>
}

interface State {
  readonly nodeCount: number
  readonly pool: ReadonlyArray<Slot>
  /** How many shared keys and values were used. */
  readonly keyCount: number
  readonly valueCount: number
  /** Every key that was updated, with the versions that a client has last seen of it. */
  readonly versions: HashMap.HashMap<string, ReadonlyArray<string>>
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
 * A run is valid only if a request of each type succeeds. In a short one, faults may hit all of a rare type, so it is made once more in the end.
 */
const probes: ReadonlyArray<Request> = [
  { type: "map_put", key: "probe", value: "put" },
  { type: "map_remove", key: "probe" },
  { type: "map_announce", key: "probe", value: "announced" },
  { type: "map_withdraw", key: "probe" },
  { type: "map_get", key: "probe" }
]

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
  const seen = Option.getOrElse(HashMap.get(state.versions, key), () => [])
  const replaces = random.nextDoubleUnsafe() < 0.25 && seen.length > 0 ? { replaces: seen } : {}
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

const next = (state: State, { place }: Workload.Turn, random: Random.Random): readonly [Request, State] => {
  const { nodeCount, valueCount } = state
  const drawn = random.nextDoubleUnsafe()
  if (drawn < 0.3) return drawWrite(state, random)
  if (drawn < 0.75) return [{ type: "map_get", key: sharedKey(drawKeyNumber(state, random)) }, state]
  if (drawn < 0.83) return [{ type: "map_list", prefix: prefixOf(drawKeyNumber(state, random)) }, state]
  if (drawn < 0.91) return [{ type: "map_get", key: announcedKey(randomInt(random, nodeCount), random) }, state]
  if (drawn < 0.95) return [{ type: "map_list", prefix: "service/" }, state]
  const key = announcedKey(place % nodeCount, random)
  if (drawn >= 0.985) return [{ type: "map_withdraw", key }, state]
  return [
    { type: "map_announce", key, value: valueCount },
    { ...state, valueCount: valueCount + 1 }
  ]
}

const last = (state: State, { now, place }: Workload.Turn): readonly [Request | undefined, State] => {
  const final = state.final ?? {
    keys: [...HashMap.keys(state.versions)].toSorted(),
    index: 0,
    answers: HashMap.empty(),
    deadlineMs: now + settleTimeoutMs,
    listed: HashSet.empty()
  }
  const key = final.keys[final.index]
  if (key !== undefined) {
    return [
      { type: "map_get", key },
      { ...state, final }
    ]
  }
  if (!HashSet.has(final.listed, place)) {
    return [{ type: "map_list" }, { ...state, final: { ...final, listed: HashSet.add(final.listed, place) } }]
  }
  const [probe, ...unproven] = state.unproven
  return [probe, { ...state, unproven, final }]
}

/** What a node shows for a key; undefined if that is about to change. A script may set a time to live that is too long to wait for. */
const settledAnswer = (reply: typeof Messages.GetOk.Type | undefined): string | undefined => {
  if (reply === undefined || hidesVersions(reply)) return undefined
  const entries = entriesOf(reply)
  return entries.some(({ ttl_ms = Infinity }) => ttl_ms <= maxTtlMs) ? undefined : fingerprintOf(entries)
}

/** Goes on to the next key when all nodes agree on this one, or have had their time. */
const learnFinal = (final: Final, nodeCount: number, operation: MapOperation): Final => {
  if (operation.f !== "map_get" || operation.request.key !== final.keys[final.index]) return final
  const answers = HashMap.set(final.answers, operation.node, settledAnswer(operation.reply))
  if (HashMap.size(answers) < nodeCount) return { ...final, answers }
  const distinct = new Set(HashMap.values(answers))
  const isDone = (distinct.size === 1 && !distinct.has(undefined)) || operation.completed > final.deadlineMs
  return isDone ? { ...final, index: final.index + 1, answers: HashMap.empty() } : { ...final, answers }
}

const learnVersions = (versions: State["versions"], operation: MapOperation): State["versions"] => {
  if (operation.f === "map_list") return versions
  const { key } = operation.request
  if (operation.f === "map_put" && operation.ending === "ok")
    return HashMap.set(versions, key, [operation.reply.version])
  if (!HashMap.has(versions, key)) return operation.isQuery ? versions : HashMap.set(versions, key, [])
  return operation.f === "map_get" && operation.ending === "ok"
    ? HashMap.set(versions, key, operation.reply.versions)
    : versions
}

const learn = (state: State, operation: MapOperation): State => ({
  ...state,
  versions: learnVersions(state.versions, operation),
  unproven: operation.ending === "ok" ? state.unproven.filter(({ type }) => type !== operation.f) : state.unproven,
  final:
    state.final !== undefined && operation.final ? learnFinal(state.final, state.nodeCount, operation) : state.final
})

/** The map workload: valid if no promise of the map was broken, complete if all nodes agree in the end. */
export const map = (options?: MapChecker.Options) =>
  Workload.make({
    name: "map",
    calls: [
      Workload.update(Messages.Put, Messages.PutOk),
      Workload.update(Messages.Remove, Messages.RemoveOk),
      Workload.update(Messages.Announce, Messages.AnnounceOk),
      Workload.update(Messages.Withdraw, Messages.WithdrawOk),
      Workload.query(Messages.Get, Messages.GetOk),
      Workload.query(Messages.List, Messages.ListOk)
    ],
    requests: {
      initial: ({ nodes }): State => ({
        nodeCount: nodes,
        pool: Array.from({ length: poolSize }, () => ({ number: 0, writesLeft: 0 })),
        keyCount: 0,
        valueCount: 0,
        versions: HashMap.empty(),
        unproven: probes,
        final: undefined
      }),
      next,
      last,
      learn
    },
    // Without a broker, this message is what wakes a node that has no journal.
    topology: true,
    takesLateAnswers: true,
    timeout: (latency) => Math.max(1000, 10 * latency),
    check: (history) => MapChecker.check(history, options)
  })

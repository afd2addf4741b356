/**
 * The map as readers see it: for each key its versions, and the winning version, which is called `shown`.
 *
 * Concurrent versions all stay, as in a multi-value register, and the one with the highest stamp is shown. All times
 * are in ms of uptime.
 */
import { constUndefined } from "effect/Function"
import * as Packed from "../../../node/gossip/data/Packed.ts"
import { type Change, ChangeLog } from "./ChangeLog.ts"
import * as SampleSort from "./SampleSort.ts"
import * as SortedMap from "./SortedMap.ts"
import { compareDots, compareStamps, type Stamp, type Version } from "./Version.ts"

/**
 * A local tombstone: it hides the versions of a key that are older than one that a client has removed. Suppose that v2
 * replaces v1, v3 replaces v2, and this node misses v2. It then holds v1 and v3, so removing v3 would make v1 reappear.
 * A mask is not sent, hashed or stored, and lasts a few seconds.
 */
interface Mask extends Stamp {
  readonly key: string
  readonly sinceMs: number
}

/** What a node has for one key. */
interface Contents {
  /** The highest stamp first. */
  readonly versions: ReadonlyArray<Version>
  readonly mask: Mask | undefined
  /** The version that readers got when the slot was last updated. It may have expired since. */
  readonly shown: Version | undefined
}

/** A key's contents as they are stored. Nearly every key has just one version, which is then its own slot. */
export type Slot = Version | (Contents & { readonly key: string })

const noContents: Contents = { versions: [], mask: undefined, shown: undefined }

/** The contents of a slot, which are empty if there is no slot. */
export const contentsOf = (slot: Slot | undefined): Contents => {
  if (slot === undefined) return noContents
  return "versions" in slot ? slot : { versions: [slot], mask: undefined, shown: slot }
}

/** Whether a version's time to live is over. */
export const isExpired = ({ deadlineMs }: Version, nowMs: number): boolean =>
  deadlineMs !== undefined && deadlineMs <= nowMs

/** Each node starts a version's TTL timer when the version arrives. At busy nodes, the timers differ by this much. */
const timerSkewMs = 3000

/** Whether a version has expired, or will so soon that it may already have expired at a peer. */
export const expiresSoon = (version: Version, nowMs: number): boolean => isExpired(version, nowMs + timerSkewMs)

const isVisible = (version: Version, mask: Mask | undefined, nowMs: number): boolean =>
  version.owner !== undefined ||
  (!isExpired(version, nowMs) && (mask === undefined || compareStamps(version, mask) > 0))

/** The versions that readers may see: the one that is shown, and then its conflicts. */
export const visible = (slot: Slot, nowMs: number): ReadonlyArray<Version> => {
  const { mask, versions } = contentsOf(slot)
  return versions.filter((version) => isVisible(version, mask, nowMs))
}

/** The slot for these versions, which must have the highest stamp first. */
const slotOf = (key: string, versions: ReadonlyArray<Version>, mask: Mask | undefined, nowMs: number): Slot => {
  const shown = versions.find((version) => isVisible(version, mask, nowMs))
  return shown !== undefined && versions.length === 1 && mask === undefined ? shown : { key, versions, mask, shown }
}

/**
 * What a version with a time to live takes in the heap besides its key and value: itself, and its share of the trees
 * and of the trie. Between its expiry and its removal, it takes about 100 bytes more for a slot.
 */
const overheadBytes = 210

/** How much of the heap a version takes. */
export const heapBytesOf = ({ key, packed }: Pick<Version, "key" | "packed">): number =>
  overheadBytes + Packed.textHeapBytes(key) + Packed.heapBytes(packed)

const conflictBytesOf = (versions: ReadonlyArray<Version>): number =>
  versions.length < 2
    ? 0
    : versions
        .filter(({ owner }) => owner === undefined)
        .slice(1)
        .reduce((sum, version) => sum + heapBytesOf(version), 0)

/** What a mask takes in the heap besides its key: itself, and the slot that it keeps alive. */
const maskOverheadBytes = 200

/** What a version takes in the journal besides its key and value. */
const recordBytes = 60

/**
 * What a time to live adds to `recordBytes`. If the estimate ignored it, a journal of small keys would be compacted
 * twice as often.
 */
const ttlBytes = '"ttl":86400000,'.length

/** About how many bytes a version takes in the journal. */
export const textBytesOf = ({ deadlineMs, key, packed }: Version): number =>
  recordBytes + (deadlineMs === undefined ? 0 : ttlBytes) + key.length + Packed.textOf(packed).length

const compareDeadlines = (a: Version, b: Version): number =>
  (a.deadlineMs ?? 0) - (b.deadlineMs ?? 0) || compareDots(a, b)

const compareKeys = (a: Version, b: Version): number => SortedMap.ascending(a.key, b.key)

/** Adds a version to those of a key, which have the highest stamp first. */
const withVersion = (versions: ReadonlyArray<Version>, added: Version): ReadonlyArray<Version> =>
  versions.length === 0 ? [added] : [added, ...versions].toSorted((a, b) => compareStamps(b, a))

const compareMasks = (a: Mask, b: Mask): number => a.sinceMs - b.sinceMs || SortedMap.ascending(a.key, b.key)

/** Running sums over all keys. */
export interface Counts {
  /** Keys that have a visible version. */
  shown: number
  /** Keys with concurrent versions. */
  conflicts: number
  /** The heap size of the conflicts: all replicated versions except the newest of each key. */
  conflictBytes: number
  /** How many times a key has expired. */
  expiries: number
  heapBytes: number
  /** The total heap size of all versions that have been removed so far. */
  releasedBytes: number
  textBytes: number
}

/** A change of one key. */
export interface Update {
  readonly added?: Version | undefined
  readonly removed?: ReadonlyArray<Version>
  /**
   * Why the versions are removed, if that is known and nothing replaces them. An expiry may come from another node's
   * TTL timer, before this node's timer has run out.
   */
  readonly cause?: "removal" | "expiry" | undefined
  readonly liftsMask?: boolean
}

/** Mutable. To preserve a state, make a fork (a copy-on-write copy), and change only the fork. */
export class Keys {
  slots: SortedMap.SortedMap<string, Slot>
  /** The versions that have a time to live, the earliest deadline first. */
  countdowns: SortedMap.SortedSet<Version>
  /** The last version in `countdowns` that `hideExpired` has processed. */
  #lastHidden: Version | undefined
  /** The oldest first. */
  readonly masks: SortedMap.SortedSet<Mask>
  changes: ChangeLog
  readonly counts: Counts

  /** Forks `from`, or starts empty without it. */
  constructor(from?: Keys) {
    this.slots = from?.slots.clone() ?? SortedMap.make(SortedMap.ascending)
    this.countdowns = from?.countdowns.clone() ?? SortedMap.make(compareDeadlines)
    this.#lastHidden = from && from.#lastHidden
    this.masks = from?.masks.clone() ?? SortedMap.make(compareMasks)
    this.changes = new ChangeLog(from?.changes)
    const {
      conflictBytes = 0,
      conflicts = 0,
      expiries = 0,
      heapBytes = 0,
      releasedBytes = 0,
      shown = 0,
      textBytes = 0
    } = from?.counts ?? {}
    this.counts = { shown, conflicts, conflictBytes, expiries, heapBytes, releasedBytes, textBytes }
  }

  /**
   * Indexes replicated versions in bulk, with the same result as an `update` for each. It yields after each slice of
   * work. The new log continues `changes`, but has no entries for these versions.
   */
  static *load(versions: ReadonlyArray<Version>, changes: ChangeLog, nowMs: number): Generator<void, Keys> {
    const loaded = new Keys()
    // An array that grows leaves twice its size as garbage, which an idle node never collects.
    const keys = Array<string>(versions.length)
    const slots = Array<Slot>(versions.length)
    let last = -1
    for (const bucket of SampleSort.sort(versions, compareKeys)) {
      for (const version of bucket) {
        const siblings = keys[last] === version.key ? contentsOf(slots[last]) : noContents
        if (siblings === noContents) keys[++last] = version.key
        const slot = slotOf(version.key, withVersion(siblings.versions, version), undefined, nowMs)
        slots[last] = slot
        loaded.#countVersion(version, 1)
        loaded.#countChange(siblings, contentsOf(slot))
      }
      yield
    }
    keys.length = last + 1
    slots.length = last + 1
    loaded.slots = SortedMap.fromSorted(keys, slots, SortedMap.ascending)
    yield
    const expiring = versions.filter(({ deadlineMs }) => deadlineMs !== undefined)
    const countdowns = yield* SampleSort.sortAll(expiring, compareDeadlines)
    loaded.countdowns = SortedMap.fromSorted(countdowns, countdowns.map(constUndefined), compareDeadlines)
    loaded.changes = new ChangeLog(changes)
    loaded.changes.skip()
    return loaded
  }

  /** Adds and removes versions of a key, and logs what that changes for readers. */
  update(key: string, { added, cause, liftsMask = false, removed = [] }: Update, nowMs: number): void {
    const before = contentsOf(this.slots.get(key))
    // Skip `filter` if nothing is removed: the array that it returns has spare capacity, which wastes memory.
    const rest = removed.length === 0 ? before.versions : before.versions.filter((one) => !removed.includes(one))
    const versions = added === undefined ? rest : withVersion(rest, added)
    const mask = nextMask(liftsMask ? undefined : before.mask, cause === "removal" ? removed : [], versions, nowMs)
    const slot = slotOf(key, versions, mask, nowMs)
    if (versions.length === 0 && mask === undefined) this.slots.delete(key)
    else this.slots.set(key, slot)

    if (mask !== before.mask) {
      this.#accountMask(before.mask, -1)
      this.#accountMask(mask, 1)
    }
    for (const version of removed) this.#account(version, -1)
    if (added !== undefined) this.#account(added, 1)
    const after = contentsOf(slot)
    this.#countChange(before, after)

    const { shown } = after
    if (shown === before.shown) return
    const hasExpired = before.shown !== undefined && (cause === "expiry" || isExpired(before.shown, nowMs))
    const change: Change =
      shown === undefined ? { type: hasExpired ? "expire" : "remove", key } : { type: "put", key, version: shown }
    if (change.type === "expire") this.counts.expiries++
    this.changes.append(change)
  }

  #accountMask(mask: Mask | undefined, sign: 1 | -1): void {
    if (mask === undefined) return
    this.counts.heapBytes += sign * (maskOverheadBytes + Packed.textHeapBytes(mask.key))
    if (sign === 1) this.masks.set(mask, undefined)
    else this.masks.delete(mask)
  }

  #countChange(before: Contents, after: Contents): void {
    this.counts.conflicts += Number(after.versions.length > 1) - Number(before.versions.length > 1)
    this.counts.conflictBytes += conflictBytesOf(after.versions) - conflictBytesOf(before.versions)
    this.counts.shown += Number(after.shown !== undefined) - Number(before.shown !== undefined)
  }

  #countVersion(version: Version, sign: 1 | -1): void {
    const bytes = heapBytesOf(version)
    this.counts.heapBytes += sign * bytes
    if (sign === -1) this.counts.releasedBytes += bytes
    if (version.owner === undefined) this.counts.textBytes += sign * textBytesOf(version)
  }

  #account(version: Version, sign: 1 | -1): void {
    this.#countVersion(version, sign)
    if (version.deadlineMs === undefined) return
    if (sign === 1) this.countdowns.set(version, undefined)
    else this.countdowns.delete(version)
  }

  /** The earliest deadline that `hideExpired` has not processed yet; infinite if there is none. */
  get nextDeadlineMs(): number {
    return this.countdowns.nextHigherKey(this.#lastHidden)?.deadlineMs ?? Infinity
  }

  /** Updates the keys of up to `budget` versions that have expired, so that watchers hear of it. */
  hideExpired(nowMs: number, budget: number): void {
    for (let left = budget; left > 0; left--) {
      const next = this.countdowns.nextHigherKey(this.#lastHidden)
      if (next === undefined || !isExpired(next, nowMs)) return
      this.#lastHidden = next
      this.update(next.key, {}, nowMs)
    }
  }
}

/**
 * The mask of a key after a client has removed some of its versions. No mask is needed if a newer replicated version
 * remains, because that version wins over the older versions anyway.
 */
const nextMask = (
  before: Mask | undefined,
  removed: ReadonlyArray<Version>,
  versions: ReadonlyArray<Version>,
  nowMs: number
): Mask | undefined => {
  let mask = before
  for (const version of removed) {
    const { at, key, owner, seq, writer } = version
    if (owner === undefined && (mask === undefined || compareStamps(version, mask) > 0)) {
      mask = { writer, seq, at, key, sinceMs: nowMs }
    }
  }
  const latest = versions.find(({ owner }) => owner === undefined)
  return mask !== undefined && latest !== undefined && compareStamps(latest, mask) > 0 ? undefined : mask
}

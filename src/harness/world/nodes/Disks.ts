/**
 * The disks of simulated nodes. Each node runs the real journal writer on its disk, and replays the journal after a
 * crash.
 *
 * If a crash loses the records that a message caused, the history marks the message as dropped, as if it had never
 * arrived.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { JournalError } from "../../../service/journal/JournalError.ts"
import * as Writer from "../../../service/journal/Writer.ts"
import * as Journal from "../../../node/runtime/persistence/Journal.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { deriveRng } from "../Rng.ts"
import { dirname, Disk } from "./Disk.ts"
import type { Transmission } from "../../history/History.ts"
import type { Start } from "./Process.ts"
import type { Time } from "../time/Time.ts"

/** Options for the disks of a cluster. */
export interface Options {
  readonly nodes: ReadonlyArray<NodeId>
  readonly seed: string | number
  /** For each node, the number that its randomness is derived from. Default: its index. */
  readonly nodeSeeds?: ReadonlyArray<number> | undefined
  readonly time: Time
  /** The maximum duration of an fsync, in ms. */
  readonly maxSyncMs: number
  /** Called when a node cannot read or write its journal, which is a bug. */
  readonly onError: (node: NodeId, error: JournalError) => void
}

/** A disk, attached to one process. */
export interface AttachedDisk {
  /** Provides the process with a journal on this disk. */
  readonly withJournal: <A, E, R>(process: Effect.Effect<A, E, R>) => Effect.Effect<A | void, E, R>
  /** Called with the messages that the process reads. */
  readonly onRead: (messages: ReadonlyArray<Transmission>) => void
  /** Simulates a power loss of the process's machine. */
  readonly cutPower: () => void
}

/**
 * Attaches a node's disk to a new process. If `remembers` is false, the process gets a backup or an empty disk instead.
 */
export type Disks = (node: NodeId, life: Omit<Parameters<Start>[1], "send" | "broker">) => AttachedDisk

/** No other process uses a simulated disk, so it needs no lock and no boot id. */
const platform: Writer.Platform = { lock: () => Effect.void, bootId: Effect.succeed(""), dirname }

const isJournalError = (error: unknown): error is JournalError => error instanceof JournalError

/** A node's disk, with a trace of which messages caused each record. */
class TracedDisk {
  readonly disk: Disk
  /** Since when the node has had this disk, in ms since the start. */
  readonly sinceMs: number
  /** For each record in write order, the messages that the node had read since the previous record. */
  #causes: Array<ReadonlyArray<Transmission>> = []
  #lastRead: ReadonlyArray<Transmission> = []
  /** How many records are known to be durable. Compaction may have dropped them since. */
  #durableCount = 0
  #lastPowerCut = 0

  constructor(disk: Disk, sinceMs: number) {
    this.disk = disk
    this.sinceMs = sinceMs
  }

  /**
   * A copy of the disk as it was at `atMs`, which the node uses from `sinceMs` on. The copy keeps the numbering of
   * records but not their causes, so a restore marks no message as dropped.
   */
  backup(atMs: number, sinceMs: number): TracedDisk {
    const copy = new TracedDisk(this.disk.backup(atMs), sinceMs)
    copy.#causes = this.#causes.map(() => [])
    return copy
  }

  readonly onRead = (messages: ReadonlyArray<Transmission>): void => {
    this.#lastRead = messages
  }

  onPowerCut(now: number): void {
    this.#lastPowerCut = now
    this.#lastRead = []
  }

  /**
   * Wraps a journal to number its records. After a replay, the numbers show which records the crash has lost, and the
   * messages that caused those records are marked as dropped.
   */
  trace(journal: Journal.Keeper): Journal.Keeper {
    const markDurable = (count: number) => void (this.#durableCount = Math.max(this.#durableCount, count))
    const number = (entry: Journal.Entry): Journal.Entry => {
      const $count = this.#causes.push(this.#lastRead)
      this.#lastRead = []
      return { ...entry, $count }
    }
    const dropLost = Effect.sync(() => {
      for (const message of this.#causes.splice(this.#durableCount).flat()) {
        message.fate = { _tag: "Dropped", at: this.#lastPowerCut, why: "crash" }
      }
    })
    return {
      ...journal,
      note: (entries) => journal.note(entries.map(number)),
      synced: Effect.suspend(() => {
        const count = this.#causes.length
        return count === this.#durableCount ? journal.synced : Effect.map(journal.synced, () => markDurable(count))
      }),
      open: (node, initial, restore) => {
        const replayed = journal.open(node, initial, (state, { $count = 0, ...entry }) => {
          markDurable(Number($count))
          return restore(state, entry)
        })
        return Effect.tap(replayed, dropLost)
      }
    }
  }
}

/** Makes one disk per node, and returns the function that attaches it. */
export const make = Effect.fnUntraced(function* ({ onError, nodes, nodeSeeds, seed, maxSyncMs, time }: Options) {
  const randoms = new Map(
    yield* Effect.forEach(nodes, (node, index) =>
      Effect.map(deriveRng(seed, `disk/${nodeSeeds?.[index] ?? index}`), (random) => [node, random] as const)
    )
  )
  /** The disks that each node has had, oldest first. */
  const all = new Map<NodeId, Array<TracedDisk>>()
  const emptyDisk = (node: NodeId): TracedDisk => {
    const random = randoms.get(node)
    if (random === undefined) throw new Error(`${node} is not a node of this cluster`)
    return new TracedDisk(new Disk(time, random, maxSyncMs), time.now)
  }
  const attach: Disks = (node, { backupMs = -Infinity, gate, remembers }) => {
    const own = all.getOrInsert(node, [])
    const backup = () => own.findLast(({ sinceMs }) => sinceMs <= backupMs)?.backup(backupMs, time.now)
    const traced = (remembers ? own.at(-1) : backup()) ?? emptyDisk(node)
    if (traced !== own.at(-1)) own.push(traced)
    const { cutPower, files } = traced.disk.start(gate)
    return {
      withJournal: (process) =>
        Effect.updateService(process, Journal.Journal, (journal) => traced.trace(journal)).pipe(
          Writer.keepIn({ folder: "data", syncsEachCommit: true, platform }),
          Effect.catchIf(isJournalError, (error) => Effect.sync(() => onError(node, error))),
          Effect.provideService(FileSystem.FileSystem, files)
        ),
      onRead: traced.onRead,
      cutPower: () => {
        cutPower()
        traced.onPowerCut(time.now)
      }
    }
  }
  return attach
})

/**
 * The disks of simulated nodes. Each node runs the real journal writer on one, and replays it after a crash.
 *
 * A message whose records the crash has lost counts as dropped, as if it had never arrived.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Path from "effect/Path"
import { JournalError } from "../../journal/JournalError.ts"
import * as Writer from "../../journal/Writer.ts"
import * as Journal from "../../node/Journal.ts"
import type { NodeId } from "../../protocol/Message.ts"
import { deriveRng } from "./Rng.ts"
import { Disk } from "./Disk.ts"
import type { Transmission } from "../history/History.ts"
import type { Gate, Time } from "./Time.ts"

/** What the disks of nodes are like. */
export interface Options {
  readonly nodes: ReadonlyArray<NodeId>
  readonly seed: string | number
  readonly time: Time
  /** How long an fsync takes at most, in ms. */
  readonly syncTime: number
  /** Called when a node cannot read or write its journal, which is a bug. */
  readonly failed: (node: NodeId, error: JournalError) => void
}

/** A disk as one process has it. */
export interface AttachedDisk {
  /** Gives the process a journal on the disk. */
  readonly keep: <A, E, R>(process: Effect.Effect<A, E, R>) => Effect.Effect<A | void, E, R>
  /** Called with the messages that the process reads. */
  readonly read: (messages: ReadonlyArray<Transmission>) => void
  /** The machine of the process loses power. */
  readonly cutPower: () => void
}

/** Gives a process of a node the disk of that node, or an empty one if the process remembers nothing. */
export type Disks = (node: NodeId, life: { readonly remembers: boolean; readonly gate: Gate }) => AttachedDisk

/** No other process uses a simulated disk, so there is nothing to lock or to watch. */
const platform: Writer.Platform = { lock: () => Effect.void, bootId: Effect.succeed("") }

const isJournalError = (error: unknown): error is JournalError => error instanceof JournalError

/** The disk of a node, and which messages caused the records on it. */
class TracedDisk {
  readonly disk: Disk
  /** For each record in the order written, the messages that the node had read since the record before. */
  readonly #causes: Array<ReadonlyArray<Transmission>> = []
  #lastRead: ReadonlyArray<Transmission> = []
  /** How many records are known to be durable. Compaction may have dropped them since. */
  #durableCount = 0
  #lastPowerCut = 0

  constructor(disk: Disk) {
    this.disk = disk
  }

  readonly read = (messages: ReadonlyArray<Transmission>): void => {
    this.#lastRead = messages
  }

  onPowerCut(now: number): void {
    this.#lastPowerCut = now
    this.#lastRead = []
  }

  /** Wraps a journal: numbers its records, and after a replay marks the causes of the lost ones as dropped. */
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

/** Makes disks for nodes. */
export const make = Effect.fnUntraced(function* ({ failed, nodes, seed, syncTime, time }: Options) {
  const path = yield* Path.Path
  const randoms = new Map(
    yield* Effect.forEach(nodes, (node, index) =>
      Effect.map(deriveRng(seed, `disk/${index}`), (random) => [node, random] as const)
    )
  )
  const all = new Map<NodeId, TracedDisk>()
  const emptyDisk = (node: NodeId): TracedDisk => {
    const random = randoms.get(node)
    if (random === undefined) throw new Error(`${node} is not a node of this cluster`)
    return new TracedDisk(new Disk(time, random, syncTime))
  }
  const attach: Disks = (node, { gate, remembers }) => {
    const traced = (remembers ? all.get(node) : undefined) ?? emptyDisk(node)
    all.set(node, traced)
    const { cutPower, files } = traced.disk.start(gate)
    return {
      keep: (process) =>
        Effect.updateService(process, Journal.Journal, (journal) => traced.trace(journal)).pipe(
          Writer.keepIn({ folder: "data", syncsEachCommit: true, platform }),
          Effect.catchIf(isJournalError, (error) => Effect.sync(() => failed(node, error))),
          Effect.provideService(FileSystem.FileSystem, files),
          Effect.provideService(Path.Path, path)
        ),
      read: traced.read,
      cutPower: () => {
        cutPower()
        traced.onPowerCut(time.now)
      }
    }
  }
  return attach
}, Effect.provide(Path.layer))

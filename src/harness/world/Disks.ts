/**
 * Simulated nodes with disks: each keeps what it learns by the same code as a real one, and has after a crash what its disk has.
 *
 * A message whose news were not on the disk yet when the node crashed is lost, as if it had never come.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Path from "effect/Path"
import { JournalError } from "../../journal/JournalError.ts"
import * as Writer from "../../journal/Writer.ts"
import * as Journal from "../../node/Journal.ts"
import type { NodeId } from "../../protocol/Message.ts"
import { chance } from "./Rng.ts"
import { Disk } from "./Disk.ts"
import type { Transmission } from "../history/History.ts"
import type { Gate, Time } from "./Time.ts"

/** What the disks of nodes are like. */
export interface Options {
  readonly nodes: ReadonlyArray<NodeId>
  readonly seed: string | number
  readonly time: Time
  /** How long a sync takes at most, in ms. */
  readonly syncTime: number
  /** Is told when a node cannot read or write its journal, which is a bug. */
  readonly failed: (node: NodeId, error: JournalError) => void
}

/** What a process with a disk has beside others. */
export interface Keeping {
  /** Lets the process keep what it learns. */
  readonly keep: <A, E, R>(process: Effect.Effect<A, E, R>) => Effect.Effect<A | void, E, R>
  /** Is told what the process reads. */
  readonly read: (messages: ReadonlyArray<Transmission>) => void
  /** The machine of the process loses power. */
  readonly cutPower: () => void
}

/** Gives a process of a node the disk of that node, or an empty one if the process remembers nothing. */
export type Disks = (node: NodeId, life: { readonly remembers: boolean; readonly gate: Gate }) => Keeping

/** No other process uses a simulated disk, so there is nothing to lock or to watch. */
const platform: Writer.Platform = { lock: () => Effect.void, bootId: Effect.succeed("") }

const isJournalError = (error: unknown): error is JournalError => error instanceof JournalError

/** A disk, and which messages are behind its records. */
class Owned {
  readonly disk: Disk
  /** For each record in the order written, the messages that the node had read before it, and after the last one. */
  readonly #behind: Array<ReadonlyArray<Transmission>> = []
  #latest: ReadonlyArray<Transmission> = []
  /** When the power was last cut. */
  #end = 0

  constructor(disk: Disk) {
    this.disk = disk
  }

  readonly read = (messages: ReadonlyArray<Transmission>): void => {
    this.#latest = messages
  }

  end(now: number): void {
    this.#end = now
    this.#latest = []
  }

  /** The journal, which also tells what became of messages. */
  watch(keeper: Journal.Keeper): Journal.Keeper {
    return {
      synced: keeper.synced,
      note: (entries) => {
        for (const _ of entries) {
          this.#behind.push(this.#latest)
          this.#latest = []
        }
        keeper.note(entries)
      },
      open: (node, start, restore) => {
        let count = 0
        const opened = keeper.open(node, start, (before, entry) => {
          count++
          return restore(before, entry)
        })
        return Effect.tap(opened, () =>
          Effect.sync(() => {
            for (const message of this.#behind.splice(count).flat()) {
              message.fate = { _tag: "Dropped", at: this.#end, why: "crash" }
            }
          })
        )
      }
    }
  }
}

/** Makes disks for nodes. */
export const make = Effect.fnUntraced(function* ({ failed, nodes, seed, syncTime, time }: Options) {
  const path = yield* Path.Path
  const randoms = new Map(
    yield* Effect.forEach(nodes, (node, place) =>
      Effect.map(chance(seed, `disk/${place}`), (random) => [node, random] as const)
    )
  )
  const all = new Map<NodeId, Owned>()
  const emptyDisk = (node: NodeId): Owned => {
    const random = randoms.get(node)
    if (random === undefined) throw new Error(`${node} is not a node of this cluster`)
    return new Owned(new Disk(time, random, syncTime))
  }
  const give: Disks = (node, { gate, remembers }) => {
    const owned = (remembers ? all.get(node) : undefined) ?? emptyDisk(node)
    all.set(node, owned)
    const { cutPower, files } = owned.disk.start(gate)
    return {
      keep: (process) =>
        Effect.updateService(process, Journal.Journal, (keeper) => owned.watch(keeper)).pipe(
          Writer.keepIn({ folder: "data", syncsEachCommit: true, platform }),
          Effect.catchIf(isJournalError, (error) => Effect.sync(() => failed(node, error))),
          Effect.provideService(FileSystem.FileSystem, files),
          Effect.provideService(Path.Path, path)
        ),
      read: owned.read,
      cutPower: () => {
        cutPower()
        owned.end(time.now)
      }
    }
  }
  return give
}, Effect.provide(Path.layer))

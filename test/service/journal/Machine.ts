/**
 * The journal writer on a simulated disk, in virtual time.
 */
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as FileSystem from "effect/FileSystem"
import * as Logger from "effect/Logger"
import * as Metric from "effect/Metric"
import * as Option from "effect/Option"
import type * as PlatformError from "effect/PlatformError"
import * as Result from "effect/Result"
import type * as Scope from "effect/Scope"
import { dirname, Disk } from "../../../src/harness/world/nodes/Disk.ts"
import { VirtualTime } from "../../../src/harness/world/time/VirtualTime.ts"
import type { JournalError } from "../../../src/service/journal/JournalError.ts"
import * as Writer from "../../../src/service/journal/Writer.ts"
import * as Journal from "../../../src/node/runtime/persistence/Journal.ts"
import { seeded } from "../../node/gossip/Seeded.ts"

export const path = "data/n1/journal"

export type Options = Partial<Pick<Writer.Options, "cluster" | "syncsEachCommit">>

/** Opens the journal of n1, and returns its records. */
export const open = Journal.Journal.use((journal) =>
  journal.open<Array<Journal.Entry>>("n1", [], (entries, entry) => (entries.push(entry), entries))
)

/** Writes records, and waits for their acknowledgement. */
export const commit = (entries: ReadonlyArray<Journal.Entry>) =>
  Journal.Journal.use((journal) =>
    Effect.andThen(
      Effect.sync(() => journal.note(entries)),
      journal.synced
    )
  )

/** Runs `before` ahead of every operation that changes the disk. */
export const intercepting =
  (before: (operation: string, name: string) => Effect.Effect<void, PlatformError.PlatformError>) =>
  (files: FileSystem.FileSystem): FileSystem.FileSystem => {
    const hook = <A, E, R>(operation: string, name: string, effect: Effect.Effect<A, E, R>) =>
      Effect.andThen(
        Effect.suspend(() => before(operation, name)),
        effect
      )
    return {
      ...files,
      remove: (name, options) => hook("remove", name, files.remove(name, options)),
      rename: (from, to) => hook("rename", from, files.rename(from, to)),
      open: (name, options) =>
        Effect.map(hook("open", name, files.open(name, options)), (file) => ({
          ...file,
          writeAll: (bytes) => hook("write", name, file.writeAll(bytes)),
          sync: hook("sync", name, file.sync)
        }))
    }
  }

/** A machine whose disk has the folder of n1, by default durably. An fsync takes up to 10 ms. */
export class Machine {
  readonly time = new VirtualTime()
  readonly log: Array<string> = []
  /** Changes the `FileSystem` that the writer gets. */
  intercept = (files: FileSystem.FileSystem) => files
  /** Changes the platform that the writer gets. */
  platform: Partial<Writer.Platform> = {}
  readonly #disk
  #powered
  #boots = 0
  #pausedUntil = 0

  constructor(seed: number = 1, { isFolderSynced = true } = {}) {
    this.#disk = new Disk(this.time, Effect.runSync(seeded(`disk ${seed}`)), 10)
    this.#powered = this.#disk.start((run) => run())
    const { files } = this.#powered
    this.#await(Effect.forEach(["data", "data/n1"], (folder) => files.makeDirectory(folder)))
    if (!isFolderSynced) return
    this.#await(Effect.forEach([".", "data"], (folder) => Effect.flatMap(files.open(folder), ({ sync }) => sync)))
  }

  /** Starts a process with a journal. */
  start<A, E>(process: Effect.Effect<A, E, Scope.Scope>, options: Options = {}) {
    const platform = { lock: () => Effect.void, bootId: Effect.succeed(`boot ${this.#boots}`), dirname, tickMs: 1000 }
    return Effect.scoped(process).pipe(
      Writer.keepIn({ folder: "data", syncsEachCommit: true, platform: { ...platform, ...this.platform }, ...options }),
      Effect.provideService(FileSystem.FileSystem, this.intercept(this.#powered.files)),
      Effect.provideService(Metric.MetricRegistry, new Map()),
      Effect.provideService(
        Clock.Clock,
        this.time.clock((wake) => (this.time.now < this.#pausedUntil ? this.time.at(this.#pausedUntil, wake) : wake()))
      ),
      Effect.provide(Logger.layer([Logger.make(({ message }) => void this.log.push(String(message)))])),
      (effect) => Effect.runFork(effect, { scheduler: this.time.scheduler })
    )
  }

  /** Runs a process with a journal to its end. */
  run<A, E>(process: Effect.Effect<A, E, Scope.Scope>, options: Options = {}): Exit.Exit<A, E | JournalError> {
    return this.#finish(this.start(process, options))
  }

  /** The records that a new process finds, or why it refuses to start. */
  replay(options: Options = {}): Result.Result<Array<Journal.Entry>, JournalError> {
    return Effect.runSync(Effect.result(this.run(open, options)))
  }

  /** Lets time pass. */
  advance(ms: number): void {
    this.time.advance(this.time.now + ms, Infinity, () => false)
  }

  /** Lets time pass in which no timer of the process fires. */
  pause(ms: number): void {
    this.#pausedUntil = this.time.now + ms
    this.advance(ms)
  }

  /** Cuts the power, and boots again. */
  powerCycle(): void {
    this.#powered.cutPower()
    this.time.settle()
    this.#powered = this.#disk.start((run) => run())
    this.#boots++
  }

  /** The content of a file; empty if there is none. */
  read(name = path): Buffer {
    const content = Effect.flatMap(this.#powered.files.open(name), (file) => file.readAlloc(2 ** 30, { position: 0n }))
    return Buffer.from(
      Option.getOrElse(this.#await(Effect.orElseSucceed(content, Option.none)), () => new Uint8Array())
    )
  }

  size(name = path): number {
    return Number(this.#await(this.#powered.files.stat(name)).size)
  }

  exists(name: string): boolean {
    return this.#await(this.#powered.files.exists(name))
  }

  /** Replaces a file, durably. */
  write(content: Uint8Array, name = path): this {
    const { files } = this.#powered
    this.#await(
      Effect.flatMap(files.open(name, { flag: "w" }), (file) => Effect.andThen(file.writeAll(content), file.sync))
    )
    this.#await(Effect.flatMap(files.open("data/n1"), ({ sync }) => sync))
    return this
  }

  #await<A, E>(effect: Effect.Effect<A, E, Scope.Scope>): A {
    return Effect.runSync(this.#finish(Effect.runFork(Effect.scoped(effect), { scheduler: this.time.scheduler })))
  }

  #finish<A, E>(fiber: { pollUnsafe(): Exit.Exit<A, E> | undefined }): Exit.Exit<A, E> {
    const deadline = this.time.now + 3_600_000
    for (let exit = fiber.pollUnsafe(); ; exit = fiber.pollUnsafe()) {
      if (exit !== undefined) return exit
      if (this.time.isIdle || this.time.now > deadline) return Exit.die("the process hangs")
      this.time.step()
    }
  }
}

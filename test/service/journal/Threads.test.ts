/** The journal's I/O threads, within this process. */
import * as Fs from "node:fs"
import type { Worker } from "node:worker_threads"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as FileJournal from "../../../src/service/journal/FileJournal.ts"
import * as Executor from "../../../src/service/journal/io/Executor.ts"
import * as ThreadPool from "../../../src/service/journal/io/ThreadPool.ts"
import { isDiskFull, reasonOf } from "../../../src/service/journal/JournalError.ts"
import { assertMentions } from "../../Mentions.ts"
import { emptyFolder, live } from "../../process/Executable.ts"
import { add } from "./Journals.ts"
import { commit, open } from "./Machine.ts"

/** The worker threads that start from now on. */
const watchWorkers = Effect.gen(function* () {
  const workers: Array<Worker> = []
  const listener = (worker: Worker) => workers.push(worker)
  process.on("worker", listener)
  yield* Effect.addFinalizer(() => Effect.sync(() => process.off("worker", listener)))
  return workers
})

const makePool = ThreadPool.make((operations) => operations)

describe("the journal's I/O threads", () => {
  it.live("a journal fails if its thread dies, and the commit in flight is not acknowledged", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        const workers = yield* watchWorkers
        const error = yield* open.pipe(
          Effect.andThen(commit([add(1)])),
          Effect.map(() => void workers[0]?.terminate()),
          Effect.andThen(commit([add(2)])),
          FileJournal.keepIn({ folder }),
          Effect.flip
        )
        assert.strictEqual(error.during, "work")
        assertMentions(error.message, `${folder}/n1/journal`, "thread")
        assert.deepStrictEqual(yield* FileJournal.keepIn({ folder })(open), [add(1)])
      })
    )
  )

  it.live("a pool reuses its idle threads, fails as a whole if one dies, and ends the others when it closes", () =>
    live(
      Effect.gen(function* () {
        const workers = yield* watchWorkers
        yield* Effect.gen(function* () {
          const { reserve } = yield* makePool
          const executor = yield* reserve
          yield* Effect.replicateEffect(Effect.scoped(reserve), 3)
          assert.isUndefined((yield* executor([])).failure)
          yield* Effect.promise(async () => workers[1]?.terminate())
          assert.isDefined((yield* executor([])).failure)
        }).pipe(Effect.scoped)
        assert.deepStrictEqual(
          workers.map(({ threadId }) => threadId),
          [-1, -1]
        )
      })
    )
  )

  it.live.skipIf(!Fs.existsSync("/dev/full"))("a thread ends a list at a full disk or at an unmet condition", () =>
    live(
      Effect.gen(function* () {
        const path = `${yield* emptyFolder}/file`
        const executor = yield* (yield* makePool).reserve
        const fd = yield* Executor.open(executor, { path, flag: "a+" })
        const write = { call: "write", fd, bytes: Buffer.from("x") } as const
        const full = yield* Executor.open(executor, { path: "/dev/full", flag: "a+" })
        const { failure, results } = yield* executor([write, { ...write, fd: full }, write])
        assert.isTrue(failure !== undefined && isDiskFull(Executor.toIoError(failure)))
        assert.lengthOf(results, 1)
        const requireFree = (minFreeBytes: number) => ({ call: "statfs", path, minFreeBytes }) as const
        const outcome = yield* executor([requireFree(1), write, requireFree(2 ** 70), write])
        assert.strictEqual(outcome.failure, "too little space")
        assert.strictEqual(Fs.readFileSync(path, "utf8"), "xx")
      })
    )
  )

  it.live.each(["fsync", "fdatasync"] as const)("a thread makes the system call %s, and reports its error", (call) =>
    live(
      Effect.gen(function* () {
        const error = yield* Effect.flip(Executor.runOne(yield* (yield* makePool).reserve, { call, fd: 2 ** 30 }))
        assertMentions(reasonOf(error), "EBADF", call)
      })
    )
  )

  it.live("a journal on a user's own FileSystem writes through that service, and starts no thread", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        const workers = yield* watchWorkers
        const fs = yield* FileSystem.FileSystem
        let written = ""
        const wrap = (file: FileSystem.File) =>
          ({
            stat: file.stat,
            sync: file.sync,
            readAlloc: (size, options) => file.readAlloc(size, options),
            writeAll: (bytes) => Effect.map(file.writeAll(bytes), () => void (written += Buffer.from(bytes)))
          }) as FileSystem.File
        yield* Effect.andThen(open, commit([add("mine")])).pipe(
          FileJournal.keepIn({ folder }),
          Effect.provideService(FileSystem.FileSystem, { ...fs, open: (...args) => Effect.map(fs.open(...args), wrap) })
        )
        assert.include(written, "mine")
        assert.isEmpty(workers)
      })
    )
  )
})

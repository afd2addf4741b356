/**
 * The journal writer on a simulated disk.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Option from "effect/Option"
import * as PlatformError from "effect/PlatformError"
import * as Result from "effect/Result"
import * as FileSystemExecutor from "../../../src/service/journal/io/FileSystemExecutor.ts"
import { commit, Machine, open, path } from "./Machine.ts"
import { failure } from "./Quota.ts"
import { add } from "./Journals.ts"

/** Runs `before` ahead of every fsync of the journal. */
const onSync = (machine: Machine, before: Effect.Effect<void, PlatformError.PlatformError>) => {
  machine.intercept = (files) => ({
    ...files,
    open: (name, options) =>
      Effect.map(files.open(name, options), (file) =>
        name === path ? { ...file, sync: Effect.andThen(before, file.sync) } : file
      )
  })
}

describe("the journal writer", () => {
  it.each([
    { foreign: "data/n1", code: "EACCES", isBlamed: true },
    { foreign: path, code: "EPERM", isBlamed: true },
    { foreign: path, code: "EIO", isBlamed: false },
    { foreign: "data", code: "EACCES", isBlamed: false }
  ])(
    "if opening a journal fails with $code and another user owns $foreign, the error suggests chown: $isBlamed",
    ({ code, foreign, isBlamed }) => {
      const machine = new Machine()
      machine.replay()
      machine.platform = { userId: () => 61234 }
      machine.intercept = (files) => ({
        ...files,
        open: () => failure({ code }),
        readDirectory: () => Effect.succeed(["journal"]),
        stat: (name) =>
          Effect.map(files.stat(name), (info) => ({ ...info, uid: Option.some(name === foreign ? 777 : 61234) }))
      })
      const { message } = Result.getOrThrow(Result.flip(machine.replay()))
      for (const word of ["777", "61234", "chown"]) assert.strictEqual(message.includes(word), isBlamed, message)
    }
  )

  it("records that wait together share one fsync", () => {
    const machine = new Machine()
    let syncs = 0
    onSync(
      machine,
      Effect.sync(() => void syncs++)
    )
    const records = Array.from({ length: 100 }, (_, index) => add(index))
    const process = Effect.gen(function* () {
      yield* open
      syncs = 0
      yield* Effect.forEach(records, (record) => commit([record]), { concurrency: "unbounded" })
      return syncs
    })
    assert.deepStrictEqual(machine.run(process), Exit.succeed(1))
    assert.deepStrictEqual(Result.getOrThrow(machine.replay()), records)
  })

  it.each([
    { syncsEachCommit: true, calls: ["write", "fdatasync", "stat", "write"] },
    { syncsEachCommit: false, calls: ["write", "stat"] }
  ])("a commit is one round trip to an I/O thread, with the calls $calls", ({ calls, syncsEachCommit }) => {
    const machine = new Machine()
    const trips: Array<Array<string>> = []
    machine.platform = {
      startThreads: (_, watch) =>
        Effect.map(FileSystemExecutor.make(watch), (executor) => ({
          reserve: Effect.succeed(
            (operations) => (trips.push(operations.map(({ call }) => call)), executor(operations))
          )
        }))
    }
    const process = Effect.gen(function* () {
      yield* open
      trips.length = 0
      yield* commit([add(1)])
      return [...trips]
    })
    assert.deepStrictEqual(machine.run(process, { syncsEachCommit }), Exit.succeed([calls]))
  })

  it("a record survives a power cut even if an earlier process left the journal's folders unsynced", () => {
    for (let seed = 1; seed <= 10; seed++) {
      const machine = new Machine(seed, { isFolderSynced: false })
      machine.run(Effect.andThen(open, commit([add(1)])))
      machine.powerCycle()
      assert.deepStrictEqual(Result.getOrThrow(machine.replay()), [add(1)])
    }
  })

  it("without fsync for each commit, a record is acknowledged at once, and survives a power cut seconds later", () => {
    for (let seed = 1; seed <= 10; seed++) {
      const machine = new Machine(seed)
      let waitedMs = NaN
      const process = Effect.gen(function* () {
        yield* open
        const began = machine.time.now
        yield* commit([add(1)])
        waitedMs = machine.time.now - began
        return yield* Effect.never
      })
      machine.start(process, { syncsEachCommit: false })
      machine.advance(1500)
      machine.powerCycle()
      assert.strictEqual(waitedMs, 0)
      assert.deepStrictEqual(Result.getOrThrow(machine.replay()), [add(1)])
    }
  })

  it.each([true, false])(
    "a failed fsync ends the node, and no sync marker follows it: fsync for each commit %s",
    (syncsEachCommit) => {
      const machine = new Machine()
      let failures = 0
      const error = PlatformError.systemError({ _tag: "Unknown", module: "FileSystem", method: "sync" })
      // As on Linux, where only the first fsync reports the error.
      onSync(
        machine,
        Effect.suspend(() => (failures-- > 0 ? Effect.fail(error) : Effect.void))
      )
      const process = Effect.gen(function* () {
        yield* open
        failures = 1
        yield* commit([add(1)])
        if (!syncsEachCommit) return yield* Effect.never
      })
      assert.strictEqual(Effect.runSync(Effect.flip(machine.run(process, { syncsEachCommit }))).during, "work")
      assert.match(machine.read().toString(), /\[1\]\}\n$/)
    }
  )
})

it("a node that has ended fails if the last fsync of its journal does", () => {
  const machine = new Machine()
  let isBroken = false
  onSync(
    machine,
    Effect.suspend(() => (isBroken ? failure({ code: "EIO" }) : Effect.void))
  )
  const node = open.pipe(
    Effect.andThen(commit([add(1)])),
    Effect.map(() => (isBroken = true))
  )
  const error = Effect.runSync(Effect.flip(machine.run(node, { syncsEachCommit: false })))
  assert.include(error, { _tag: "JournalError", during: "work" })
})

/**
 * What survives a power cut on a simulated disk.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Fiber from "effect/Fiber"
import type * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import { Disk } from "../../../src/harness/world/nodes/Disk.ts"
import { VirtualTime } from "../../../src/harness/world/time/VirtualTime.ts"
import { seeded } from "../../node/gossip/Seeded.ts"

const atOnce = (run: () => void) => run()
const bytes = (text: string) => new TextEncoder().encode(text)

/** The text of a file; undefined if there is none. */
const textOf = (files: FileSystem.FileSystem, path: string) =>
  files.open(path).pipe(
    Effect.flatMap((file) => file.readAlloc(2000, { position: 0n })),
    Effect.map((read) => new TextDecoder().decode(Option.getOrElse(read, () => new Uint8Array()))),
    Effect.orElseSucceed(() => undefined),
    Effect.scoped
  )

/** A disk whose fsyncs take up to 10 ms. `during` advances time until an Effect has completed. */
const make = Effect.fnUntraced(function* (seed: number) {
  const time = new VirtualTime()
  const disk = new Disk(time, yield* seeded(`disk ${seed}`), 10)
  const during = <A, E>(effect: Effect.Effect<A, E>) =>
    Effect.gen(function* () {
      const fiber = yield* Effect.forkChild(effect, { startImmediately: true })
      while (fiber.pollUnsafe() === undefined) {
        time.step()
        yield* Effect.yieldNow
      }
      return yield* Fiber.join(fiber)
    })
  return { disk, during, time }
})

/** Ends in the third sector of 512 bytes. */
const unsynced = "x".repeat(1400)

describe("a simulated disk", () => {
  it.effect("a power cut keeps the synced data and a random part of the rest, with some sectors zeroed", () =>
    Effect.gen(function* () {
      const found = new Set<string>()
      for (let seed = 1; seed <= 200; seed++) {
        const { disk, during } = yield* make(seed)
        const before = disk.start(atOnce)
        yield* Effect.gen(function* () {
          const file = yield* before.files.open("file", { flag: "a+" })
          yield* file.writeAll(bytes("first"))
          yield* file.sync
          yield* (yield* before.files.open(".")).sync
          yield* file.writeAll(bytes(unsynced))
        }).pipe(Effect.scoped, during)
        assert.strictEqual(yield* textOf(before.files, "file"), `first${unsynced}`)
        before.cutPower()
        const text = (yield* textOf(disk.start(atOnce).files, "file")) ?? ""
        assert.strictEqual(text.slice(0, 5), "first")
        for (const sector of [text.slice(5, 512), text.slice(512, 1024), text.slice(1024)])
          assert.match(sector, /^(x*|\0*)$/)
        found.add(text.slice(5))
      }
      assert.includeMembers([...found], ["", unsynced])
      assert.isTrue([...found].some((text) => /^x{1,1399}$/.test(text)))
      assert.isTrue([...found].some((text) => /\0.*[a-z]/.test(text)))
    })
  )

  it.effect("a renamed file whose folder was not synced has either its old name or the new one", () =>
    Effect.gen(function* () {
      const found = new Set<string>()
      for (let seed = 1; seed <= 20; seed++) {
        const { disk, during } = yield* make(seed)
        const before = disk.start(atOnce)
        yield* Effect.gen(function* () {
          yield* before.files.makeDirectory("folder")
          yield* (yield* before.files.open(".")).sync
          const file = yield* before.files.open("folder/old", { flag: "w" })
          yield* file.writeAll(bytes("text"))
          yield* file.sync
          yield* (yield* before.files.open("folder")).sync
          yield* before.files.rename("folder/old", "folder/new")
        }).pipe(Effect.scoped, during)
        before.cutPower()
        const { files } = disk.start(atOnce)
        const names = ["folder/old", "folder/new"]
        const texts = yield* Effect.forEach(names, (name) => textOf(files, name))
        assert.sameMembers(texts, ["text", undefined])
        found.add(names[texts.indexOf("text")] ?? "")
      }
      assert.strictEqual(found.size, 2)
    })
  )

  it.effect("a power cut interrupts a pending fsync, and every later access", () =>
    Effect.gen(function* () {
      const { disk, time } = yield* make(1)
      const { cutPower, files } = disk.start(atOnce)
      const file = yield* Effect.scoped(files.open("file", { flag: "w" }))
      const waiting = yield* Effect.forkChild(file.sync, { startImmediately: true })
      assert.isUndefined(waiting.pollUnsafe())
      cutPower()
      time.step()
      assert.isTrue(Exit.hasInterrupts(yield* Fiber.await(waiting)))
      assert.isTrue(Exit.hasInterrupts(yield* Effect.exit(file.writeAll(bytes("late")))))
    })
  )
})

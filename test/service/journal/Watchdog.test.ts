/** A stalled disk, in virtual time: what counts as a stall, and what a node does during one. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Latch from "effect/Latch"
import * as Layer from "effect/Layer"
import * as References from "effect/References"
import * as Stream from "effect/Stream"
import { Gossip, LocalNode } from "../../../src/node/api/Gossip.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as AvailabilityNow from "../../../src/node/runtime/loop/AvailabilityNow.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"
import * as StandaloneTransport from "../../../src/service/StandaloneTransport.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"
import { intercepting, Machine, type Options, path } from "./Machine.ts"
import { bloated, compactionCount, draftPath, openTable, runOn } from "./Rows.ts"

/** A standalone node whose disk has just begun to hang in one kind of operation. */
const withHungDisk = (hanging: string, options: Options = {}) => {
  const machine = new Machine()
  const disk = Latch.makeUnsafe(true)
  machine.intercept = intercepting((operation) => (operation === hanging ? disk.await : Effect.void))
  const getServices = Effect.all({ map: ReplicatedMap, local: LocalNode, getAvailability: AvailabilityNow.make })
  const started: Array<Effect.Success<typeof getServices>> = []
  const expose = Layer.effectDiscard(Effect.map(getServices, (services) => started.push(services)))
  const node = Node.run(Layer.provideMerge(expose, Layer.merge(Gossip.layer, ReplicatedMap.layer)))
  // The end of a stall must show even in a log of warnings, such as the log of `join`.
  const level = Layer.succeed(References.MinimumLogLevel, "Warn")
  const process = machine.start(Effect.provide(node, [StandaloneTransport.layer("n1"), level]), options)
  machine.advance(1000)
  disk.closeUnsafe()
  const fork = <A, E>(effect: Effect.Effect<A, E>) => {
    const fiber = Effect.runFork(effect, { scheduler: machine.time.scheduler })
    machine.time.settle()
    return fiber
  }
  const { getAvailability, local, map } = started[0] ?? assert.fail("the node has not started")
  const getStatus = () => Effect.runSync(fork(local.status).pollUnsafe() ?? assert.fail("the status hangs"))
  return { disk, fork, getAvailability, getStatus, local, machine, map, process }
}

describe("a stalled disk", () => {
  it.each([
    { hanging: "sync", syncsEachCommit: true },
    { hanging: "write", syncsEachCommit: true },
    { hanging: "write", syncsEachCommit: false }
  ])(
    "a node is out of service from 4 s into a hanging $hanging until it returns (fsync per commit: $syncsEachCommit)",
    ({ hanging, syncsEachCommit }) => {
      const { disk, fork, getAvailability, getStatus, local, machine, map } = withHungDisk(hanging, { syncsEachCommit })
      const requests = [fork(map.put("k", 1)), fork(map.get("k")), fork(local.ready)]
      const earlyStatus = fork(local.status)
      machine.advance(3990)
      assert.isTrue(getAvailability().isReadable)
      assert.isEmpty(machine.log)

      machine.advance(310)
      assert.isFalse(getAvailability().isReadable)
      assert.include(getStatus(), { current: false, state: "disconnected" })
      assertMentions(getStatus().reason, "disk")
      assert.isFalse(Effect.runSync(earlyStatus.pollUnsafe() ?? assert.fail("the status hangs")).current)

      machine.advance(55_700)
      assert.isTrue(requests.every((fiber) => fiber.pollUnsafe() === undefined))
      disk.openUnsafe()
      machine.advance(300)
      assert.isTrue(requests.every((fiber) => fiber.pollUnsafe()?._tag === "Success"))
      assert.isTrue(getAvailability().isReadable && getStatus().current)
      assertEachMentions(machine.log, ["disk", path], ["disk"])
      assert.closeTo(Number(/[\d.]+(?= s)/.exec(machine.log[1] ?? "")), 60, 0.3)
    }
  )

  it("in each stall, a mirror learns that its node is not current, and sees a write only after its fsync", () => {
    const { disk, fork, machine, map } = withHungDisk("sync")
    const events: Array<unknown> = []
    fork(
      Stream.runForEach(map.mirror(), (event) =>
        Effect.sync(() => events.push("key" in event ? event.key : event.current))
      )
    )
    assert.deepStrictEqual(events.splice(0), [true])
    for (const key of ["first", "second"]) {
      disk.closeUnsafe()
      fork(map.put(key, 1))
      machine.advance(10_000)
      assert.deepStrictEqual(events.splice(0), [false])
      disk.openUnsafe()
      machine.advance(1000)
      assert.deepStrictEqual(events.splice(0), [key, true])
    }
  })

  it("a shutdown waits for a stalled disk, and the log says so", () => {
    const { disk, fork, machine, map, process } = withHungDisk("sync")
    fork(map.put("k", 1))
    process.interruptUnsafe()
    machine.advance(30_000)
    assert.isUndefined(process.pollUnsafe())
    assertMentions(machine.log.join(), "disk", path)
    disk.openUnsafe()
    machine.advance(1000)
    assert.isDefined(process.pollUnsafe())
  })

  it.each(["write", "rename"])("a %s of a compaction that hangs while commits wait for it is a stall", (hanging) => {
    const machine = new Machine().write(bloated)
    machine.intercept = intercepting((operation, name) =>
      operation === hanging && name === draftPath ? Effect.never : Effect.void
    )
    machine.start(Effect.flatMap(openTable(), ({ put }) => Effect.forever(put("k", "x".repeat(50_000)))))
    machine.advance(10_000)
    assertEachMentions(machine.log, ["disk", path])
  })

  it("a query of the free space that hangs before a compaction is a stall", () => {
    const machine = new Machine().write(bloated)
    machine.platform = { freeBytes: () => Effect.never }
    machine.start(Effect.flatMap(openTable(), ({ put }) => Effect.forever(Effect.delay(put("k", "v"), 100))))
    machine.advance(10_000)
    assertEachMentions(machine.log, ["disk", path])
  })
})

describe("what is no stall", () => {
  it("a disk that takes 3.5 s for each operation does not stall in a replay, in commits or in a compaction", () => {
    const machine = new Machine().write(bloated)
    machine.intercept = intercepting(() => Effect.sleep(3500))
    const writes = Effect.flatMap(openTable(), ({ put }) => Effect.repeat(put("k", "v"), { times: 10 }))
    assert.strictEqual(runOn(machine, Effect.andThen(writes, compactionCount)), 1)
    assert.isEmpty(machine.log)
  })

  it("a background fsync that hangs is no stall while writes are still acknowledged", () => {
    const { fork, getStatus, machine, map } = withHungDisk("sync", { syncsEachCommit: false })
    for (const key of ["a", "b", "c"]) {
      assert.strictEqual(fork(map.put(key, 1)).pollUnsafe()?._tag, "Success")
      machine.advance(10_000)
    }
    assert.isTrue(getStatus().current)
    assert.isEmpty(machine.log)
  })

  it("a pause of the process during an fsync is no stall", () => {
    const { fork, getAvailability, machine, map } = withHungDisk("sync")
    fork(map.put("k", 1))
    machine.advance(1000)
    machine.pause(60_000)
    machine.advance(1000)
    assert.isTrue(getAvailability().isReadable)
    assert.isEmpty(machine.log)
  })
})

/** A running node on a disk whose fsyncs the test completes. */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Queue from "effect/Queue"
import * as Ref from "effect/Ref"
import * as Stream from "effect/Stream"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as Journal from "../../../src/node/runtime/persistence/Journal.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import { print } from "../../../src/node/protocol/JsonText.ts"
import type { Envelope, Outgoing } from "../../../src/node/protocol/Wire.ts"
import { layerRandom } from "../../../src/harness/drivers/testing/TestNode.ts"

/** Lets all other fibers run until they block. */
export const yieldToOthers = Effect.repeat(Effect.yieldNow, { times: 20 })

/** A journal whose fsync completes only when the test calls `sync`. */
export const slowDisk = (entries: ReadonlyArray<Journal.Entry> = []) => {
  const records = [...entries]
  const opened: Array<string> = []
  // The pending fsync; undefined if everything is on disk.
  let pendingSync: Deferred.Deferred<void> | undefined
  const journal: Journal.Keeper = {
    open: (node, start, restore) =>
      Effect.sync(() => {
        opened.push(node)
        return records.reduce(restore, start)
      }),
    note: (more) => {
      records.push(...more)
      if (more.length > 0) pendingSync ??= Deferred.makeUnsafe<void>()
    },
    synced: Effect.interruptible(
      Effect.suspend(() => (pendingSync === undefined ? Effect.void : Deferred.await(pendingSync)))
    )
  }
  /** Completes the pending fsync. */
  const sync = Effect.suspend(() => {
    const done = pendingSync
    pendingSync = undefined
    return Effect.andThen(done === undefined ? Effect.void : Deferred.succeed(done, undefined), yieldToOthers)
  })
  /** Makes later callers of `synced` wait for this fsync. */
  const hold = (fsync: Deferred.Deferred<void> | undefined) => void (pendingSync = fsync)
  return { hold, records, journal, opened, sync }
}

/** Runs a gossip node on this disk, and returns the test's end of its transport. */
export const runNode = Effect.fnUntraced(function* (
  journal: Journal.Keeper,
  parts: Layer.Layer<never, never, Gossip | Node.Provided> = Layer.empty,
  options: Partial<Transport["Service"]> = {}
) {
  const incoming = yield* Queue.unbounded<string>()
  const sent = yield* Ref.make<ReadonlyArray<Outgoing>>([])
  const transport = Transport.of({
    incoming: Stream.fromQueue(incoming),
    send: (messages) => Ref.update(sent, (all) => [...all, ...messages]),
    ...options
  })
  yield* Node.run(Layer.provideMerge(parts, Gossip.layer)).pipe(
    Effect.provideService(Transport, transport),
    Effect.provideService(Journal.Journal, journal),
    Effect.provide(layerRandom(1)),
    Effect.forkScoped
  )
  return {
    /** Delivers messages as one chunk. */
    write: (...messages: ReadonlyArray<Envelope>) =>
      Effect.andThen(Queue.offerAll(incoming, messages.map(print)), yieldToOthers),
    /** Takes the messages sent since the last call. */
    sent: Ref.getAndSet(sent, [])
  }
})

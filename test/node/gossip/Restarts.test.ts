/** A restart of the whole cluster, with no client requests afterwards. */
import { assert, describe, it } from "@effect/vitest"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as Journal from "../../../src/node/runtime/persistence/Journal.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import { print } from "../../../src/node/protocol/JsonText.ts"
import { printer } from "../../../src/node/protocol/Wire.ts"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { layerRandom } from "../../../src/harness/drivers/testing/TestNode.ts"
import { message, names } from "../runtime/Cluster.ts"

/** What each node has on disk. */
const disks = { n1: ["only at n1", "everywhere"], n2: ["everywhere"], n3: ["everywhere"] }

const journal = (values: ReadonlyArray<string>): Journal.Keeper => ({
  ...Journal.none,
  open: (_, start, restore) => Effect.succeed(restore(start, { set: "gossip", kind: "add", at: 0, values }))
})

/** Starts all nodes from their disks. They get their identity from `init`, or from their transport. */
const restarted = Effect.fnUntraced(function* (by: "init" | "members") {
  const inboxes = new Map(
    yield* Effect.forEach(Object.keys(disks), (name) =>
      Effect.map(Queue.unbounded<string>(), (inbox) => [name, inbox] as const)
    )
  )
  const nodes = [...inboxes.keys()]
  const write = (name: string, line: string) => {
    const inbox = inboxes.get(name)
    if (inbox !== undefined) Queue.offerUnsafe(inbox, line)
  }
  return yield* Effect.forEach(Object.entries(disks), ([self, values]) =>
    Effect.gen(function* () {
      const gossip = yield* Deferred.make<Gossip["Service"]>()
      const handOver = Layer.effectDiscard(Effect.flatMap(Gossip, (service) => Deferred.succeed(gossip, service)))
      const inbox = inboxes.get(self) ?? (yield* Queue.unbounded<string>())
      const toLine = printer()
      yield* Node.run(Layer.provideMerge(handOver, Gossip.layer)).pipe(
        Effect.provideService(Journal.Journal, journal(values)),
        Effect.provideService(
          Transport,
          Transport.of({
            incoming: Stream.fromQueue(inbox),
            send: (messages) => Effect.sync(() => messages.forEach((one) => write(one.dest, toLine(one)))),
            ...(by === "members" ? { members: Stream.concat(Stream.succeed({ self, nodes }), Stream.never) } : {})
          })
        ),
        Effect.provide(layerRandom(self)),
        Effect.forkScoped
      )
      if (by === "init") {
        write(self, print(message({ type: "init", msg_id: 1, node_id: self, node_ids: nodes }, "c0", self)))
      }
      return yield* Deferred.await(gossip)
    })
  )
})

describe("a fully restarted cluster without client requests", () => {
  it.effect.each(["init", "members"] as const)(
    "a restarted cluster spreads what only one node has on disk, with identities from %s",
    (by) =>
      Effect.gen(function* () {
        const nodes = yield* restarted(by)
        yield* TestClock.adjust("10 seconds")
        for (const { known } of nodes) assert.sameMembers([...(yield* known)], disks.n1)
      })
  )

  it.effect("a restarted TestCluster spreads what only one node had stored", () =>
    Effect.gen(function* () {
      const { ask, crash, heal, partition, restart } = yield* TestCluster
      yield* partition([["n1"], ["n2", "n3"]])
      yield* ask("n1", { type: "broadcast", message: "x" })
      yield* Effect.forEach(names(3), crash)
      yield* heal
      yield* Effect.forEach(names(3), restart)
      yield* TestClock.adjust("10 seconds")
      for (const name of names(3)) assert.deepInclude(yield* ask(name, { type: "read" }), { messages: ["x"] })
    }).pipe(Effect.provide(TestCluster.layer(Gossip.layer, { nodes: names(3), seed: 1 })))
  )

  it.effect("a node that has received nothing but init sends nothing after a restart", () =>
    Effect.gen(function* () {
      const { restart, sent } = yield* TestCluster
      yield* Effect.forEach(names(2), restart)
      yield* sent
      yield* TestClock.adjust("10 seconds")
      assert.deepStrictEqual(yield* sent, [])
    }).pipe(Effect.provide(TestCluster.layer(Gossip.layer, { nodes: names(2), seed: 1 })))
  )
})

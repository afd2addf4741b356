/** How long `join` waits while NATS is down. */
import { assert, it } from "@effect/vitest"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as Journal from "../../../src/node/runtime/persistence/Journal.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import { awaitData } from "../../../src/service/promises/Startup.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { layerLogFrom } from "../../node/runtime/Levels.ts"

const link = { isConnected: false, connects: 0, isDiscovered: false, hasLostPeers: false, all: "all", maxBytes: 1e6 }

const offline = Transport.of({
  members: Stream.succeed({ self: "a", nodes: ["a"], link }),
  incoming: Stream.never,
  send: () => Effect.void
})

const record = { set: "gossip", kind: "add", at: 0, values: [1] }

const journalOf = (...records: ReadonlyArray<Journal.Entry>): Journal.Keeper => ({
  ...Journal.none,
  open: (_, start, restore) => Effect.sync(() => records.reduce(restore, start))
})

it.effect.each([
  { node: "in memory", journal: Journal.none, outcome: "Failure", seconds: 30 },
  { node: "with a new folder", journal: journalOf(), outcome: "Failure", seconds: 30 },
  {
    node: "whose journal ends in its initial sync",
    journal: journalOf({ ...record, in_initial_sync: true }),
    outcome: "Failure",
    seconds: 30
  },
  { node: "whose journal has finished its initial sync", journal: journalOf(record), outcome: "Success", seconds: 1 }
])("without a connection, the start of a node $node ends in $outcome after $seconds s", (expected) =>
  Effect.gen(function* () {
    const started = yield* Deferred.make<void, Error>()
    const starter = Layer.effectDiscard(Effect.forkScoped(Deferred.into(awaitData, started)))
    yield* Node.run(Layer.provide(starter, Gossip.layer)).pipe(
      Effect.provideService(Transport, offline),
      Effect.provideService(Journal.Journal, expected.journal),
      Effect.forkScoped
    )
    let seconds = 0
    for (; seconds < 60 && !(yield* Deferred.isDone(started)); seconds++) yield* TestClock.adjust("1 second")
    assert.closeTo(seconds, expected.seconds, 1)
    assert.strictEqual((yield* Effect.exit(Deferred.await(started)))._tag, expected.outcome)
  })
)

it.effect("the log of a node that has started without a connection also says when the node has caught up", () =>
  Effect.gen(function* () {
    const log: Array<string> = []
    const online = { self: "a", nodes: ["a"], link: { ...link, isConnected: true, connects: 1, isDiscovered: true } }
    const later = Stream.fromEffect(Effect.as(Effect.sleep("5 seconds"), online))
    const members = Stream.concat(Stream.succeed({ ...online, link }), later)
    yield* Node.run(Layer.provide(Layer.effectDiscard(Effect.forkScoped(awaitData)), Gossip.layer)).pipe(
      Effect.provideService(Transport, { ...offline, members }),
      Effect.provideService(Journal.Journal, journalOf(record)),
      Effect.provide(layerLogFrom("Warn", log)),
      Effect.forkScoped
    )
    yield* Effect.replicateEffect(TestClock.adjust("1 second"), 10)
    assertEachMentions(log, ["has not caught up"], ["has caught up"])
  })
)

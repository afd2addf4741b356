/**
 * Warms a node up by running one meeting (a gossip round) on a throwaway node with a stub transport.
 *
 * The first message of each type takes several times as long as later ones, because its schemas are compiled then. All
 * nodes go to their first meeting at the same moment. If they share a machine, that meeting would be late, and hosts
 * would overestimate their wait for many meetings after it. Under Maelstrom a node wakes on `topology`, before clients
 * begin.
 */
import * as Cause from "effect/Cause"
import * as Clock from "effect/Clock"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Metric from "effect/Metric"
import * as References from "effect/References"
import * as Stream from "effect/Stream"
import { parts } from "../../node/api/Parts.ts"
import * as Journal from "../../node/runtime/persistence/Journal.ts"
import * as Node from "../../node/runtime/loop/Node.ts"
import * as Self from "../../node/runtime/loop/Self.ts"
import { Transport } from "../../node/runtime/transport/Transport.ts"
import { printer } from "../../node/protocol/Wire.ts"

const names = Array.from({ length: 25 }, (_, index) => `n${index}`)

/**
 * The throwaway node's input: one script in which it is a guest of a meeting, and one in which it is the host
 * (coordinator). When its input ends, the node sends its pending messages.
 */
const scripts = (meeting: number) =>
  [
    [
      // With a single host, the throwaway node might be that host, and would then not act as a guest.
      { type: "configure", hosts: 2 },
      { type: "gossip", messages: [1], meeting, wait: 0, needed: 1, ago: 1, count: 0, sum: 0 },
      { type: "broadcast", message: 2 },
      { type: "read" }
    ],
    [
      { type: "configure", fanout: 2 },
      { type: "gossip", messages: [1], until: meeting + 60_000 },
      { type: "gossip", messages: [1, 2], meeting }
    ]
  ].map((bodies) =>
    [{ type: "init", node_id: "n0", node_ids: names }, ...bodies].map((body, msg_id) =>
      JSON.stringify({ src: "n1", dest: "n0", body: { ...body, msg_id } })
    )
  )

/** Runs the scripts, and returns the lines that were sent. It has no journal and no metrics, and logs only problems. */
export const run = Effect.gen(function* () {
  const printed: Array<string> = []
  for (const lines of scripts(yield* Clock.currentTimeMillis)) {
    yield* Node.run(parts({ profile: "fast", settings: {}, peers: "all" })).pipe(
      Effect.provideService(Transport, {
        incoming: Stream.fromArray(lines),
        send: (messages) => Effect.sync(() => void printed.push(...messages.map(printer())))
      }),
      Effect.provideService(Journal.Journal, Journal.none),
      Effect.provideService(Metric.MetricRegistry, new Map()),
      Effect.provideService(References.MinimumLogLevel, "Warn")
    )
  }
  return printed
})

/** Runs the warm-up once the node is awake, if it has peers. */
export const layer = Effect.gen(function* () {
  // `Self.identity` would log a warning if the node stays asleep for long.
  yield* Deferred.await((yield* Self.Self).awake)
  const { nodes } = yield* Self.identity
  if (nodes.length > 1) yield* run
}).pipe(
  Effect.orDie,
  Effect.catchDefect((thrown) => Effect.logError("a defect in the warm-up", Cause.die(thrown))),
  Effect.forkScoped,
  Layer.effectDiscard
)

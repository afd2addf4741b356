/** What a running node logs about being up to date. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Logger from "effect/Logger"
import * as Queue from "effect/Queue"
import * as References from "effect/References"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import type { Identity } from "../../../src/node/runtime/step/State.ts"
import * as Readiness from "../../../src/node/runtime/cluster/Readiness.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"

const states = {
  current: Readiness.current,
  behind: Readiness.catchingUp("behind"),
  explained: Readiness.catchingUp("explained"),
  isolated: Readiness.stale("isolated"),
  unverified: Readiness.stale("unverified"),
  full: { state: "out-of-memory", reason: "full" },
  disconnected: Readiness.disconnected,
  leaving: Readiness.shuttingDown
} satisfies Record<string, Readiness.Readiness>

/** A part whose state is named by the member at this index, so that a test sets it through the transport. */
const part = (index: number, hasBetterPeer: boolean) =>
  Component.layer({
    name: `part ${index}`,
    requests: Message.union(Message.body(`ping${index}`, {})),
    sends: Message.union(Message.body("pong", {})),
    initial: "current" as keyof typeof states,
    step: (state) => [state, []],
    members: (_, { nodes }) => [(nodes[index] ?? "current") as keyof typeof states, []],
    health: (state) => ({
      notCurrent: states[state].reason,
      readiness: states[state],
      isReasonLogged: state === "explained",
      hasBetterPeer,
      undelivered: 0,
      isDraining: false
    })
  })

const link = {
  isConnected: true,
  connects: 1,
  isDiscovered: true,
  hasLostPeers: false,
  all: undefined,
  maxBytes: Infinity
}

/**
 * Runs a node for 100 s through states such as "0 behind, 5 current", with times in s. `a+b` gives two parts their
 * states. Returns its log in the same form: the reason of a warning, `current`, or `dropped`. A `current` that is
 * logged as a warning is `current!`.
 */
const logOf = Effect.fnUntraced(function* (script: string, hasBetterPeer = true) {
  const log = [] as Array<string>
  const members = yield* Queue.unbounded<Identity>()
  const transport = Transport.of({
    members: Stream.fromQueue(members),
    incoming: Stream.never,
    send: () => Effect.void
  })
  const logger = Logger.make(({ logLevel, message }) =>
    log.push(logLevel === "Warn" ? String(message).replace(/is current$/, "$&!") : String(message))
  )
  yield* Node.run(Layer.merge(part(0, hasBetterPeer), part(1, hasBetterPeer))).pipe(
    Effect.provideService(Transport, transport),
    Effect.provide(Logger.layer([logger])),
    Effect.forkScoped
  )
  const changes = new Map(script.split(", ").map((change) => [Number.parseInt(change), change.split(" ")[1] ?? ""]))
  const lines: Array<string> = []
  for (let second = 0; second < 100; second++) {
    const nodes = changes.get(second)?.split("+")
    if (nodes !== undefined) yield* Queue.offer(members, { self: "n1", nodes, link })
    yield* TestClock.adjust(500)
    for (const text of log.splice(0)) lines.push(`${second} ${/dropped/.exec(text)?.[0] ?? text.split(" ").at(-1)}`)
    yield* TestClock.adjust(500)
  }
  return lines.join(", ")
})

it.effect.each([
  ["an ordinary start gets no warning", "0 behind, 19 current", "19 current"],
  ["a node that is current from its start logs nothing", "0 current, 50 leaving", ""],
  [
    "a start that is still behind after 20 s is logged once",
    "0 behind, 9 isolated, 50 current",
    "20 isolated, 50 current"
  ],
  [
    "the time without a connection does not count as being behind",
    "0 current, 1 disconnected, 60 behind, 61 current",
    "61 current"
  ],
  ["a reconnect that is still behind after 20 s is logged", "0 current, 1 disconnected, 5 isolated", "25 isolated"],
  ["a reason that a part has logged is not logged again", "0 behind, 5 explained, 60 current", "60 current"],
  ["a node that falls behind warns at once", "0 current, 5 behind, 6 current", "5 behind, 6 current"],
  [
    "the rate limit delays a second warning",
    "0 current, 5 behind, 6 current, 7 isolated",
    "5 behind, 6 current, 15 isolated"
  ],
  [
    "a delayed warning is dropped if the node is current again",
    "0 current, 5 behind, 6 current, 7 behind, 8 current",
    "5 behind, 6 current"
  ],
  [
    "the rate limit delays the line after a quick reconnect",
    "0 behind, 1 current, 2 disconnected, 3 behind, 4 current",
    "1 current, 11 current"
  ],
  ["a new reason is logged if it lasts 20 s", "0 current, 5 behind, 6 isolated", "5 behind, 26 isolated"],
  [
    "reasons that take turns do not delay the line",
    "0 current, 5 behind, 6 isolated, 16 unverified, 24 isolated",
    "5 behind, 26 isolated"
  ],
  [
    "a part's own reason is repeated after another warning",
    "0 explained, 5 behind, 30 explained",
    "25 behind, 50 explained"
  ],
  ["a passing reason is not logged", "0 current, 5 behind, 6 isolated, 20 behind", "5 behind"],
  [
    "a lasting lack of memory is logged again after a part's own warning",
    "0 full, 5 explained, 9 full",
    "0 full, 29 full"
  ],
  ["a new node that runs out of memory warns at once", "0 behind, 1 full", "1 full"],
  ["a part that is out of memory is logged while another part catches up", "0 behind, 1 behind+full", "1 full"],
  [
    "a warning of being behind does not delay the warning of the memory",
    "0 current, 5 behind, 6 full",
    "5 behind, 6 full"
  ],
  [
    "the warning of the memory is not repeated before the node is current",
    "0 full, 20 disconnected, 30 full, 40 behind, 45 full",
    "0 full"
  ],
  ["a lasting state after the lack of memory is logged", "0 full, 10 isolated", "0 full, 30 isolated"],
  [
    "a node that has dropped writes says so once it is current",
    "0 full, 4 current, 30 behind, 31 current",
    "0 full, 4 current, 4 dropped, 30 behind, 31 current"
  ],
  [
    "a second lack of memory is logged despite the rate limit",
    "0 full, 4 current, 5 full",
    "0 full, 4 current, 4 dropped, 10 full"
  ],
  [
    "writes that were dropped during the rate limit are reported too",
    "0 full, 4 current, 5 full, 6 current",
    "0 full, 4 current, 4 dropped, 14 current, 14 dropped"
  ]
])("%s", ([, script = "", expected]) => Effect.map(logOf(script), (log) => assert.strictEqual(log, expected)))

it.effect("a node that stays ready for lack of a better peer also reports its dropped writes", () =>
  Effect.map(logOf("0 current, 10 full, 50 current", false), (log) =>
    assert.strictEqual(log, "10 full, 50 current, 50 dropped")
  )
)

it.effect.each([
  ["the end of a warning is a warning", "0 current, 5 behind, 6 current", "5 behind, 6 current!"],
  ["the warning of a slow start ends", "0 behind, 30 current", "20 behind, 30 current!"],
  ["a part's own warning ends", "0 behind, 5 explained, 60 current", "60 current!"],
  ["the warning of the memory ends", "0 full, 4 current", "0 full, 4 current!, 4 dropped"],
  ["an ordinary start and reconnect log nothing", "0 behind, 19 current, 30 disconnected, 40 behind, 41 current", ""],
  [
    "a reconnect logs nothing after a warning that has ended",
    "0 current, 5 behind, 6 current, 30 disconnected, 40 behind, 41 current",
    "5 behind, 6 current!"
  ],
  [
    "a warning that the rate limit has dropped gets no end",
    "0 current, 5 behind, 6 current, 7 behind, 8 current",
    "5 behind, 6 current!"
  ]
])("if only warnings are logged, %s", ([, script = "", expected]) =>
  logOf(script).pipe(
    Effect.provideService(References.MinimumLogLevel, "Warn"),
    Effect.map((log) => assert.strictEqual(log, expected))
  )
)

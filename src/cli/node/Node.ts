/**
 * One node on standard input and output, until they end: the executable's main job, and all that it does when it is
 * started without arguments.
 */
import * as Config from "effect/Config"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import type * as LogLevel from "effect/LogLevel"
import * as Queue from "effect/Queue"
import * as Stdio from "effect/Stdio"
import * as Stream from "effect/Stream"
import type { Gossip, LocalNode } from "../../gossip/Gossip.ts"
import { type Options, parts, peerChoices } from "../../gossip/Parts.ts"
import * as Settings from "../../gossip/Settings.ts"
import * as Status from "../../gossip/Status.ts"
import * as Node from "../../node/Node.ts"
import { NodeState } from "../../node/State.ts"
import type { Transport } from "../../node/Transport.ts"
import * as Range from "../../text/Range.ts"
import * as StdioTransport from "../../transport/StdioTransport.ts"
import * as Process from "../Process.ts"
import * as MeetingWarmUp from "./MeetingWarmUp.ts"

export { type Options, parts, peerChoices }

/** The environment variable that says how a node chooses its peers. */
export const peersVariable = "MAELSTROM_GOSSIP_PEERS"

/** The environment variable that limits the memory of a node's values. */
export const maxMemoryVariable = "MAELSTROM_GOSSIP_MAX_MEMORY_MB"

/** The environment variable that makes a node refuse `configure`. */
export const refuseConfigureVariable = "MAELSTROM_GOSSIP_REFUSE_CONFIGURE"

/** The options as the environment has them, each read from its variable. */
export const config = {
  settings: Config.all(Settings.config),
  profile: Settings.profileConfig,
  peers: Config.Literals(peerChoices, peersVariable).pipe(Config.withDefault("all")),
  maxMemoryMb: Config.withDefault(Config.schema(Range.fromText(Settings.maxMemoryRange), maxMemoryVariable), undefined),
  refuseConfigure: Config.withDefault(Config.Boolean(refuseConfigureVariable), false)
}

const reportSettings = ({ peers, profile, publish, settings }: Options) =>
  Effect.annotateLogs(Effect.logInfo("settings"), {
    profile,
    ...Settings.change(Settings.profiles[profile], settings),
    peers,
    ...(publish === true ? { spreading: "publish" } : {})
  })

const reportCounters = (level: LogLevel.Severity) =>
  Effect.flatMap(Status.counters, (counters) => Effect.annotateLogs(Effect.logWithLevel(level)("counters"), counters))

/** How often the counters are logged at level debug. Maelstrom kills its nodes, so these never come to the last report. */
const reportInterval = "5 seconds"

/** Maelstrom's clients wait for 5 seconds. It reads nothing more of a node that answers one of them later. */
const latestReply = "4 seconds"

/** Emits once for every SIGUSR2 that the process gets. */
const userSignals = Stream.callback<void>((queue) =>
  Effect.acquireRelease(
    Effect.sync(() => {
      const listener = () => Queue.offerUnsafe(queue, undefined)
      // oxlint-disable-next-line no-restricted-globals -- Effect has no service for signals
      process.on("SIGUSR2", listener)
      return listener
    }),
    // oxlint-disable-next-line no-restricted-globals -- see above
    (listener) => Effect.sync(() => process.off("SIGUSR2", listener))
  )
)

const greet = Effect.gen(function* () {
  const { stdinIsTerminal } = yield* Stdio.Stdio
  if (!(yield* stdinIsTerminal)) return
  yield* Console.error(
    "This is a node for Maelstrom. It waits on standard input for messages, one JSON object a line, the first an init:\n" +
      '{"src":"c0","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2"]}}\n' +
      "Ctrl-D ends it; --help tells more."
  )
})

/**
 * Runs a node over this transport, with further parts, which may use the set. Its log begins with the settings, and ends with the counters.
 */
export const operate = Effect.fnUntraced(function* <E, R, E2 = never>(
  options: Options,
  transport: Layer.Layer<Transport, E, R>,
  further: Layer.Layer<never, E2, Node.Provided | Gossip | LocalNode>
) {
  yield* reportSettings(options)
  // Immediately: the signal ends a process that does not listen yet.
  yield* Effect.forkScoped(
    Stream.runForEach(userSignals, () => reportCounters("Info")),
    { startImmediately: true }
  )
  yield* Effect.forkScoped(Effect.forever(Effect.delay(reportCounters("Debug"), reportInterval)))
  yield* Effect.addFinalizer(() => reportCounters("Info"))
  yield* Effect.provide(Node.runIn(yield* NodeState, Layer.provideMerge(further, parts(options))), transport)
}, Effect.scoped)

/** Runs the node on standard input and output. It ends when standard output takes nothing any more. */
export const serve = Effect.fnUntraced(
  function* (options: Options) {
    yield* greet
    const node = operate(options, StdioTransport.layer, MeetingWarmUp.layer).pipe(Effect.provide(NodeState.layer()))
    yield* Effect.provideService(node, Node.LatestReply, latestReply)
  },
  Effect.catchTag("OutputClosed", (error) =>
    // Any other reason is reported when the process ends.
    Process.isReaderGone(error) ? Effect.logInfo("standard output was closed by its reader") : Effect.void
  )
)

/** Runs a node as this process, its options read from the environment. */
export const main = (): void =>
  Effect.flatMap(Config.all(config), serve).pipe(
    Effect.catchTag("ConfigError", (error) => new Process.UsageError({ message: Process.formatConfigError(error) })),
    Process.run
  )

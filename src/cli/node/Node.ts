/**
 * Runs one node on stdin and stdout. This is all that the executable does without a command.
 */
import * as Config from "effect/Config"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as LogLevel from "effect/LogLevel"
import * as Stdio from "effect/Stdio"
import { type Options, parts, peerChoices } from "../../node/api/Parts.ts"
import * as Settings from "../../node/api/Settings.ts"
import * as Status from "../../node/api/Status.ts"
import * as Node from "../../node/runtime/loop/Node.ts"
import { NodeState } from "../../node/runtime/step/State.ts"
import * as Range from "../../node/text/Range.ts"
import * as StdioTransport from "../../node/runtime/transport/StdioTransport.ts"
import * as Process from "../Process.ts"
import * as MeetingWarmUp from "./MeetingWarmUp.ts"
import * as ReadAhead from "./ReadAhead.ts"

export { type Options, parts, peerChoices }

/** The environment variable for the peer selection. */
export const peersVariable = "MAELSTROM_GOSSIP_PEERS"

/** The environment variable that limits the memory of a node's values. */
export const maxMemoryVariable = "MAELSTROM_GOSSIP_MAX_MEMORY_MB"

/** The environment variable that makes a node refuse `configure`. */
export const refuseConfigureVariable = "MAELSTROM_GOSSIP_REFUSE_CONFIGURE"

/** The environment variable for the data folder. */
export const dataVariable = "MAELSTROM_GOSSIP_DATA"

/** The environment variable for the durability of the journal. */
export const durabilityVariable = "MAELSTROM_GOSSIP_DURABILITY"

/** The node's options, read from environment variables. */
export const config = {
  settings: Config.all(Settings.config),
  profile: Settings.profileConfig,
  peers: Config.Literals(peerChoices, peersVariable).pipe(Config.withDefault("all")),
  maxMemoryMb: Config.withDefault(Config.schema(Range.fromText(Settings.maxMemoryRange), maxMemoryVariable), undefined),
  refuseConfigure: Config.withDefault(Config.Boolean(refuseConfigureVariable), false)
}

const logSettings = ({ peers, profile, publish, settings }: Options) =>
  Effect.annotateLogs(Effect.logInfo("settings"), {
    profile,
    ...Settings.change(Settings.profiles[profile], settings),
    peers,
    ...(publish === true ? { spreading: "publish" } : {})
  })

const logCounters = (level: LogLevel.Severity) =>
  Effect.flatMap(Status.counters, (counters) => Effect.annotateLogs(Effect.logWithLevel(level)("counters"), counters))

/** How often the counters are logged at level debug. Maelstrom kills its nodes, so they never log the final report. */
const reportInterval = "5 seconds"

/**
 * Maelstrom's clients time out after 5 seconds, and Maelstrom stops reading from a node that replies later than that.
 */
const latestReply = "4 seconds"

/** Logs the counters on each SIGUSR2, until the scope closes. */
const logCountersOnSignal = Effect.gen(function* () {
  const context = yield* Effect.context<NodeState>()
  const listener = () => Effect.runForkWith(context)(logCounters("Info"))
  yield* Effect.acquireRelease(
    // oxlint-disable-next-line no-restricted-globals -- Effect has no service for signals
    Effect.sync(() => process.on("SIGUSR2", listener)),
    (self) => Effect.sync(() => self.off("SIGUSR2", listener))
  )
})

const explainIfInteractive = Effect.gen(function* () {
  const { stdinIsTerminal } = yield* Stdio.Stdio
  if (!(yield* stdinIsTerminal)) return
  yield* Console.error(
    "This is a node for Maelstrom. It reads messages from standard input, one JSON object per line, the first an init:\n" +
      '{"src":"c0","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2"]}}\n' +
      "Ctrl-D ends it; see --help."
  )
})

/** Runs a node with a state of its own. It logs its settings first and its counters last. */
export const withReports = Effect.fnUntraced(
  function* <E, R>(options: Options, node: Effect.Effect<void, E, R>) {
    yield* logSettings(options)
    yield* logCountersOnSignal
    if (yield* LogLevel.isEnabled("Debug")) {
      yield* Effect.forkScoped(Effect.forever(Effect.delay(logCounters("Debug"), reportInterval)))
    }
    yield* Effect.addFinalizer(() => logCounters("Info"))
    yield* node
  },
  Effect.scoped,
  Effect.provide(NodeState.layer())
)

/** Runs the node on stdin and stdout, until either is closed. */
export const serve = Effect.fnUntraced(
  function* (options: Options) {
    yield* explainIfInteractive
    const node = Effect.flatMap(NodeState, (state) =>
      Node.runIn(state, Layer.provideMerge(MeetingWarmUp.layer, parts(options)))
    )
    yield* withReports(options, Effect.provide(node, Layer.provide(StdioTransport.layer, ReadAhead.layer))).pipe(
      Effect.provideService(Node.LatestReply, latestReply)
    )
  },
  Effect.catchTag("OutputClosed", (error) =>
    // Any other error is reported when the process exits.
    Process.isBrokenPipe(error) ? Effect.logInfo("standard output was closed by its reader") : Effect.void
  )
)

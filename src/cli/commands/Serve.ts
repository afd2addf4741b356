/**
 * `serve`: runs a node of a cluster on NATS, or a standalone node.
 */
import { hostname } from "node:os"
import * as Config from "effect/Config"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as Parts from "../../node/gossip/Parts.ts"
import { ReplicatedMap } from "../../service/map/ReplicatedMap.ts"
import { NodeState } from "../../node/runtime/State.ts"
import * as NatsTransport from "../../service/nats/NatsTransport.ts"
import { variables } from "../../service/nats/Options.ts"
import * as StandaloneTransport from "../../service/StandaloneTransport.ts"
import type { Transport } from "../../node/runtime/Transport.ts"
import * as Storage from "../node/Storage.ts"
import * as Flags from "../flags/Flags.ts"
import * as NodeFlags from "../flags/NodeFlags.ts"
import * as Monitor from "../../service/metrics/Monitor.ts"
import * as NatsFlags from "../flags/NatsFlags.ts"
import * as Node from "../node/Node.ts"
import * as Process from "../Process.ts"
import * as Sidecar from "../node/Sidecar.ts"

/** Makes a required NATS flag optional, because a standalone node needs none. Its variable is not read here. */
const unlessStandalone = (name: string, metavar: string, { flag, description }: Flags.Doc) =>
  Flags.describe(flag, description, Flags.optionalText(name, metavar))

/** The flags, apart from the gossip settings. */
export const described = {
  ...NatsFlags.described,
  nats: unlessStandalone("nats", "urls", NatsFlags.described.nats),
  cluster: unlessStandalone("cluster", "name", NatsFlags.described.cluster),
  standalone: Flags.toggle("standalone", "Runs a cluster of one, without NATS; it needs no --cluster"),
  node: Flags.describe(
    "--node NAME",
    "The name of this node, unique among the cluster's running nodes (the host name, or standalone)",
    Flags.optionalText("node", "name")
  ),
  ...NodeFlags.storage,
  ...NodeFlags.guards,
  ...Sidecar.described,
  metricsPort: Flags.describe(
    "--metrics-port PORT",
    "Serves /metrics for Prometheus, /healthz and /readyz at this port",
    Flags.optionalPort("metrics-port")
  ),
  metricsHost: {
    ...Flags.describe(
      "--metrics-host HOST",
      "The address that the metrics port listens on (127.0.0.1)",
      Flags.last(Flag.String("metrics-host")).pipe(Flag.withMetavar("host"), Flag.withDefault("127.0.0.1"))
    ),
    defaultText: "127.0.0.1"
  }
}

/** Without a listener, SIGUSR1 opens Node's inspector, through which any local user could run code as the node. */
const disableInspectorSignal = Effect.sync(() => {
  // oxlint-disable-next-line no-restricted-globals -- Effect has no service for signals
  process.on("SIGUSR1", constVoid)
})

/** A node without a disk that could not hand its writes to a peer has lost them. Its log says how many. */
const failIfUndelivered = Effect.flatMap(Effect.flatMap(NodeState, Ref.get), ({ health }) =>
  (health?.undelivered ?? 0) === 0 ? Effect.void : Process.markFailed
)

interface TransportFlags extends Omit<NatsFlags.Options, "cluster" | "nats"> {
  readonly nats: string | undefined
  readonly cluster: string | undefined
  readonly standalone: boolean
  readonly data: string | undefined
}

const usage = (message: string) => new Process.UsageError({ message })

/** Standalone is never the default: a node whose `--nats` was forgotten would look healthy and replicate nothing. */
const transportOf = Effect.fnUntraced(function* (
  { cluster, data, nats, standalone, ...flags }: TransportFlags,
  node: string
): Effect.fn.Return<Layer.Layer<Transport, NatsTransport.NatsError>, Process.UsageError> {
  if (standalone) {
    if (nats !== undefined) return yield* usage("--standalone: runs without NATS; leave out either it or --nats")
    return StandaloneTransport.layer(node)
  }
  const servers = nats ?? (yield* Effect.orDie(Config.withDefault(Config.String(variables.servers), undefined)))
  if (servers === undefined) {
    return yield* usage(`Missing required flag: --nats, or ${variables.servers}; --standalone runs a cluster of one`)
  }
  if (cluster === undefined) return yield* usage("Missing required flag: --cluster (see --help)")
  const connection = NatsFlags.connection({ ...flags, cluster, nats: servers })
  return NatsTransport.layer({ ...connection, cluster, node, waitForServer: data === undefined })
})

/** The subcommand. */
export const serve = Command.make(
  "serve",
  { ...Flags.parsers(described), options: { ...NodeFlags.options, profile: NodeFlags.givenProfile } },
  Effect.fnUntraced(function* (flags) {
    const {
      cluster,
      data,
      durability,
      maxMemoryMb,
      metricsHost,
      metricsPort,
      node = flags.standalone ? StandaloneTransport.defaultName : hostname(),
      refuseConfigure
    } = flags
    const transport = yield* transportOf(flags, node)
    // An unset shell variable expands to "", and Node would then listen on all addresses.
    if (metricsHost === "") return yield* usage("--metrics-host: is empty; name an address, or leave it out")
    const http = yield* Sidecar.configure(flags)
    if (flags.standalone && http === undefined)
      yield* Effect.logWarning("without --http-port, no client reaches this node")
    yield* disableInspectorSignal
    const options = Parts.ofService({ ...flags.options, maxMemoryMb, refuseConfigure })
    const map = Layer.provide(ReplicatedMap.layerNoDeps, Parts.configuration(options))
    const parts = http === undefined ? map : Layer.provide(Layer.effectDiscard(Sidecar.serve(http)), map)
    yield* Monitor.withMetrics({ host: metricsHost, port: metricsPort }, node, (monitor) =>
      Storage.withJournal(
        { data, durability, cluster, hasDefaultName: flags.node === undefined },
        Node.runOn(options, transport, Layer.merge(parts, monitor))
      )
    ).pipe(
      Effect.catchTag("OutputClosed", (error) => Effect.fail(NatsTransport.reasonOf(error))),
      Effect.catchTag("NatsError", ({ message }) => Effect.fail(new Process.Failed({ message }))),
      Effect.onInterrupt(() => (data === undefined ? failIfUndelivered : Effect.void)),
      Effect.provide(NodeState.layer())
    )
  })
).pipe(
  Command.withDescription(
    "Runs a node of a cluster whose machines talk over a NATS server. " +
      "With --http-port, programs in any language use it over HTTP. SIGTERM shuts the node down gracefully."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} serve --nats nats://m1 --cluster shop --data /var/lib/gossip`,
      description: "the same on every machine"
    },
    {
      command: `${Process.executablePath()} serve --standalone --http-port 8080`,
      description: "a cluster of one, to try with curl"
    }
  ])
)

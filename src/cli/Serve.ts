/**
 * `serve`: a node of a cluster on several machines, which talk over NATS.
 */
import { hostname } from "node:os"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as Parts from "../gossip/Parts.ts"
import { ReplicatedMap } from "../map/ReplicatedMap.ts"
import { NodeState } from "../node/State.ts"
import * as NatsTransport from "../transport/NatsTransport.ts"
import * as Data from "./Data.ts"
import * as Flags from "./Flags.ts"
import * as Monitor from "./Monitor.ts"
import * as Nats from "./Nats.ts"
import * as Node from "./Node.ts"
import * as Process from "./Process.ts"

/** The flags besides those of every node. */
export const described = {
  ...Nats.described,
  node: Flags.free(
    "--node NAME",
    "The name of this node, which no other living node of the cluster may have; that of the machine unless given",
    Flags.last(Flag.String("node")).pipe(
      Flag.withMetavar("name"),
      Flag.map((name): string | undefined => name),
      Flag.withDefault(undefined)
    )
  ),
  ...Flags.kept,
  ...Flags.guards,
  metricsPort: Flags.free(
    "--metrics-port PORT",
    "Serves /metrics for Prometheus, /healthz and /readyz at this port",
    Flags.number("metrics-port", { minimum: 1, maximum: 65_535, isInteger: true }).pipe(
      Flag.map((port): number | undefined => port),
      Flag.withDefault(undefined)
    )
  ),
  metricsHost: {
    ...Flags.free(
      "--metrics-host HOST",
      "The address of that port; only this machine reaches it unless told otherwise (127.0.0.1)",
      Flags.last(Flag.String("metrics-host")).pipe(Flag.withMetavar("host"), Flag.withDefault("127.0.0.1"))
    ),
    usual: "127.0.0.1"
  }
}

/** Without a listener, this signal opens Node's debugger, where everybody on the machine may run code as the node. */
const withoutDebugger = Effect.sync(() => {
  // oxlint-disable-next-line no-restricted-globals -- Effect has no service for signals
  process.on("SIGUSR1", constVoid)
})

/** A node without a disk that could not hand its writes to a peer has lost them. Its log says how many. */
const failIfUndelivered = Effect.flatMap(Effect.flatMap(NodeState, Ref.get), ({ health }) =>
  (health?.undelivered ?? 0) === 0 ? Effect.void : Process.markFailed
)

/** The subcommand. */
export const serve = Command.make(
  "serve",
  { ...Flags.parsers(described), options: { ...Flags.node, profile: Flags.givenProfile } },
  Effect.fnUntraced(function* (flags) {
    const {
      cluster,
      data,
      durability,
      maxMemoryMb,
      metricsHost,
      metricsPort,
      node = hostname(),
      refuseConfigure
    } = flags
    // As from a variable that is not set. Node would listen on all addresses.
    if (metricsHost === "") {
      return yield* new Process.UsageError({ message: "--metrics-host: is empty; name an address, or leave it out" })
    }
    yield* withoutDebugger
    const options = Parts.ofService({ ...flags.options, maxMemoryMb, refuseConfigure })
    const map = Layer.provide(ReplicatedMap.layerNoDeps, Parts.configuration(options))
    const transport = NatsTransport.layer({
      ...Nats.connection(flags),
      cluster,
      node,
      waitForServer: data === undefined
    })
    yield* Monitor.monitored({ host: metricsHost, port: metricsPort }, node, (monitor) =>
      Data.keep({ data, durability, cluster }, Node.operate(options, transport, Layer.merge(map, monitor)))
    ).pipe(
      Effect.catchTag("OutputClosed", (error) => Effect.fail(NatsTransport.reasonOf(error))),
      Effect.catchTag("NatsError", ({ message }) => Effect.fail(new Process.Failed({ message }))),
      Effect.onInterrupt(() => (data === undefined ? failIfUndelivered : Effect.void)),
      Effect.provide(NodeState.layer())
    )
  })
).pipe(
  Command.withDescription(
    "Runs a node of a cluster on several machines. They talk over NATS, whose server runs beside them. " +
      "SIGTERM ends the node in good order."
  ),
  Command.withExamples([
    {
      command: `${Process.called()} serve --nats nats://m1 --cluster shop --data /var/lib/gossip`,
      description: "the same on every machine"
    }
  ])
)

/**
 * `serve`: runs a node of a cluster on NATS, or a standalone node. In the executable it is a bundle of its own, the
 * only one with the HTTP server.
 */
import { hostname } from "node:os"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Layer from "effect/Layer"
import * as Command from "effect/cli/Command"
import { variableOf } from "../Environment.ts"
import manifest from "../../../package.json" with { type: "json" }
import * as Parts from "../../node/api/Parts.ts"
import * as AcceptPriority from "../../service/http/AcceptPriority.ts"
import * as Http from "../../service/http/Server.ts"
import * as Monitor from "../../service/metrics/Monitor.ts"
import * as Inbox from "../../service/nats/Inbox.ts"
import * as Service from "../../service/Service.ts"
import * as StandaloneTransport from "../../service/StandaloneTransport.ts"
import * as CommandLine from "../CommandLine.ts"
import * as FailureTimeoutFlag from "../flags/FailureTimeoutFlag.ts"
import * as NatsFlags from "../flags/NatsFlags.ts"
import * as ServeFlags from "../flags/ServeFlags.ts"
import * as Node from "../node/Node.ts"
import * as Sidecar from "../flags/Sidecar.ts"
import * as Storage from "../node/Storage.ts"
import * as Process from "../Process.ts"

/** Without a listener, SIGUSR1 opens Node's inspector, through which any local user could run code as the node. */
const disableInspectorSignal = Effect.sync(() => {
  // oxlint-disable-next-line no-restricted-globals -- Effect has no service for signals
  process.on("SIGUSR1", constVoid)
})

/** Standalone is never the default: a node whose `--nats` was forgotten would look healthy and replicate nothing. */
const natsOptionsOf = (
  flags: NatsFlags.Options & { readonly standalone: boolean | undefined }
): Effect.Effect<Service.Options["nats"], Process.UsageError> => {
  if (!flags.standalone) return NatsFlags.connection(flags, "--standalone runs a cluster of one")
  return flags.nats === undefined
    ? Effect.undefined
    : Effect.fail(
        Process.usage(`--standalone (${variableOf("standalone")}): runs without NATS; leave out either it or --nats`)
      )
}

const failureTimeoutOf = (text: string | undefined): Effect.Effect<number | undefined, Process.UsageError> => {
  if (text === undefined) return Effect.undefined
  const flag = `--failure-timeout (${variableOf("failure-timeout")})`
  return Effect.mapError(FailureTimeoutFlag.parseMs(text), (reason) => Process.usage(`${flag}: ${reason}`))
}

/** Gives new connections priority over a node's other work, except while its NATS inbox has a backlog. */
const withAcceptPriority = <A, E, R>(node: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.suspend(() => {
    let hasBacklog = false
    const reporting = Effect.provideService(node, Inbox.ReportBacklog, (reported) => void (hasBacklog = reported))
    return AcceptPriority.provide(reporting, () => hasBacklog)
  })

const serve = Command.withHandler(
  ServeFlags.command,
  Effect.fnUntraced(function* (flags) {
    yield* Process.refuseUnknownVariables
    const { cluster, maxMemoryMb, metricsPort, node, refuseConfigure } = flags
    const nats = yield* natsOptionsOf(flags)
    const failureTimeout = yield* failureTimeoutOf(flags.failureTimeout)
    const metricsHost = yield* Sidecar.addressOf("--metrics-host", flags.metricsHost)
    const http = yield* Sidecar.configure(flags)
    const journal = yield* Storage.choose(flags)
    const options: Service.Options = {
      nats: nats && { ...nats, failureTimeout },
      node,
      journal: journal && { ...journal, cluster },
      gossip: Parts.ofService({ ...flags.options, maxMemoryMb, refuseConfigure })
    }
    const name = node ?? (flags.standalone ? StandaloneTransport.defaultName : hostname())
    const identity = { ...(cluster !== undefined && { cluster }), node: name, version: manifest.version }
    yield* Effect.annotateLogs(Effect.logInfo("starting"), identity)
    if (flags.standalone && http === undefined)
      yield* Effect.logWarning("without --http-port, no client reaches this node")
    yield* disableInspectorSignal
    const api = http === undefined ? Layer.empty : Layer.effectDiscard(Http.serve(http))
    // Exit with 1 if the shutdown loses writes. No message is needed here, because the node has logged their number.
    const markIfUndelivered = Effect.catch(Service.checkDelivered(options), () => Process.markFailed)
    yield* Monitor.withMetrics({ cluster, host: metricsHost, port: metricsPort }, name, (monitor) =>
      Node.withReports(
        options.gossip,
        Service.run(options, Layer.merge(api, monitor)).pipe(
          Effect.onInterrupt(() => markIfUndelivered),
          Effect.onError(Storage.markJournalFailure)
        )
      )
    ).pipe(
      (running) => (http === undefined ? running : withAcceptPriority(running)),
      Effect.catchTags({
        NatsError: ({ message }) => new Process.Failed({ message }),
        StrayName: ({ message }) => Process.usage(message),
        JournalError: (error) => Effect.fail(Storage.toProcessError(error)),
        ListenError: ({ message, port, server }) => Process.usage(`--${server}-port ${port}: ${message}`)
      })
    )
  })
)

/** Runs a command line of `serve`. */
export const command = CommandLine.run(Command.withSubcommands(CommandLine.root, [serve]))

/** Runs `serve` as this process. */
export const main = (): void => {
  CommandLine.runAsProcess(command)
  Process.outliveTerminal()
}

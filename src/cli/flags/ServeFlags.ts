/**
 * The flags and the help of `serve`. They are apart from its handler, so that other commands need not load the service.
 */
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as Process from "../Process.ts"
import * as Flags from "./Flags.ts"
import * as NatsFlags from "./NatsFlags.ts"
import * as NodeFlags from "./NodeFlags.ts"

/** Where the node's ports listen by default. */
export const defaultHost = "127.0.0.1"

/** The flags, apart from the gossip settings. */
export const described = {
  ...NatsFlags.described,
  standalone: Flags.toggle("standalone", "Runs a cluster of one, without NATS; it needs no --cluster"),
  node: Flags.describe(
    "--node NAME",
    "The name of this node, unique among the cluster's running nodes (the host name, or standalone)",
    Flags.optionalText("node", "name")
  ),
  ...NodeFlags.storage,
  ...NodeFlags.guards,
  httpPort: Flags.describe(
    "--http-port PORT",
    "Serves the map and the set over HTTP at this port; /openapi.json describes the API",
    Flags.optionalPort("http-port")
  ),
  httpHost: {
    ...Flags.describe(
      "--http-host HOST",
      `The address that the HTTP API listens on; any but loopback needs --http-token-file (${defaultHost})`,
      Flags.optionalText("http-host", "host")
    ),
    defaultText: defaultHost
  },
  httpTokenFile: Flags.describe(
    "--http-token-file FILE",
    "A file with the bearer token that every HTTP request must carry",
    Flags.optionalText("http-token-file", "file")
  ),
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

/** The subcommand, without its handler. */
export const command = Command.make("serve", {
  ...Flags.parsers(described),
  options: { ...NodeFlags.options, profile: NodeFlags.givenProfile }
}).pipe(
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

/**
 * The flags and the help of `serve`. They are apart from its handler, so that other commands need not load the service.
 */
import * as Config from "effect/Config"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import { variableOf } from "../Environment.ts"
import * as Range from "../../node/text/Range.ts"
import * as FailureTimeout from "../../service/nats/FailureTimeout.ts"
import * as Storage from "../node/Storage.ts"
import * as Process from "../Process.ts"
import * as Flags from "./Flags.ts"
import * as NatsFlags from "./NatsFlags.ts"
import * as NodeFlags from "./NodeFlags.ts"

/** Where the node's ports listen by default. */
export const defaultHost = "127.0.0.1"

/** A flag that falls back to its variable, and then to undefined. */
const optional = <A>(
  name: string,
  placeholder: string,
  description: string,
  parser: Flag.Flag<A>,
  config: (variable: string) => Config.Config<A>
): Flags.Described<A | undefined> =>
  Flags.describe(
    `--${name} ${placeholder}`.trimEnd(),
    `${description} (${variableOf(name)})`,
    Flags.orVariable<A | undefined>(Config.withDefault(config(variableOf(name)), undefined))(parser)
  )

const text = (name: string, metavar: string, description: string) =>
  optional(
    name,
    metavar.toUpperCase(),
    description,
    Flag.withMetavar(Flags.last(Flag.String(name)), metavar),
    Config.String
  )

const host = (name: string, description: string) => ({ ...text(name, "host", description), defaultText: defaultHost })

const ports: Range.Range = { minimum: 1, maximum: 65_535, isInteger: true }

const port = (name: string, description: string) =>
  optional(name, "PORT", description, Flags.number(name, ports), (variable) =>
    Config.schema(Range.fromText(ports), variable)
  )

/** The flags, apart from the gossip settings. */
export const described = {
  ...NatsFlags.described,
  standalone: optional(
    "standalone",
    "",
    "Runs a single node without NATS; --cluster is then not needed",
    Flags.last(Flag.Boolean("standalone")),
    Config.Boolean
  ),
  node: text(
    "node",
    "name",
    "The name of this node, unique among the cluster's running nodes; by default the host name, or with --standalone the name standalone"
  ),
  failureTimeout: {
    ...text(
      "failure-timeout",
      "time",
      "How long the peers of this node wait for a message from it before they declare it dead"
    ),
    accepts: FailureTimeout.expected,
    defaultText: `${FailureTimeout.defaultMs / 1000}s`
  },
  ...NodeFlags.storage,
  inMemory: Flags.describe(
    "--in-memory",
    "Keeps nothing on disk; a node needs this flag or --data. The data ends with the last node that has it, " +
      `and a killed node can lose the acknowledged writes of about its last 80 ms (${Storage.inMemoryVariable})`,
    Flag.withDefault(Flags.last(Flag.Boolean("in-memory")), undefined)
  ),
  ...NodeFlags.guards,
  httpPort: port("http-port", "Serves the map and the set over HTTP at this port; /openapi.json describes the API"),
  httpHost: host(
    "http-host",
    `The address of the HTTP port, by default ${defaultHost}; an address other than loopback needs --http-token-file`
  ),
  httpTokenFile: text("http-token-file", "file", "A file with the bearer token that every HTTP request must carry"),
  metricsPort: port(
    "metrics-port",
    "Serves /metrics for Prometheus, and the health probes such as /readyz, at this port"
  ),
  metricsHost: host(
    "metrics-host",
    `The address of the metrics port, by default ${defaultHost}; the address :: means all IPv4 and IPv6 addresses`
  )
}

/** The subcommand, without its handler. */
export const command = Command.make("serve", {
  ...Flags.parsers(described),
  options: { ...NodeFlags.options, profile: NodeFlags.givenProfile }
}).pipe(
  Command.withDescription(
    "Runs a node of a cluster whose machines talk over a NATS server. " +
      "With --http-port, programs in any language can use the node over HTTP. SIGTERM shuts the node down gracefully."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} serve --nats nats://m1 --cluster shop --data /var/lib/gossip`,
      description: "run the same command on every machine"
    },
    {
      command: `${Process.executablePath()} serve --standalone --data data --http-port 8080`,
      description: "a single node, to try with curl"
    }
  ])
)

/**
 * The flags that locate a cluster on NATS. Flags and variables have the same names as in NATS's own tools.
 */
import * as Effect from "effect/Effect"
import * as Flag from "effect/cli/Flag"
import * as Endpoints from "../../service/nats/Endpoints.ts"
import { givenOrStripped, givenOrVariable, variables, withEnvironment } from "../../service/nats/Options.ts"
import * as Process from "../Process.ts"
import * as Flags from "./Flags.ts"

/** The variable of `--cluster`. */
export const clusterVariable = "MAELSTROM_GOSSIP_CLUSTER"

/** An optional flag whose help names its variable. The variable is read later, and only if it is needed. */
export const text = (name: string, metavar: string, description: string, variableName: string) =>
  Flags.describe(
    `--${name} ${metavar.toUpperCase()}`,
    `${description} (${variableName})`,
    Flags.optionalText(name, metavar)
  )

/** `--cluster`, without the fallback to its variable. */
export const cluster = text(
  "cluster",
  "name",
  "The name of the gossip cluster; several clusters may share the same NATS servers",
  clusterVariable
)

/** The flags of all commands for a cluster on NATS. {@link connection} says which are required. */
export const described = {
  nats: Flags.describe(
    "--nats URLS",
    "NATS servers of one NATS cluster, separated by commas: nats://host, or tls://user:password@host:4222 " +
      `(${variables.servers}, ${variables.user}, ${variables.password})`,
    // The error does not quote the URLs, which may have passwords.
    Flags.singleText("nats", "urls", () => "give it once, with commas between the servers: --nats nats://a,nats://b")
  ),
  cluster: {
    ...cluster,
    parser: Flag.mapEffect(cluster.parser, (name) => givenOrVariable(name, clusterVariable))
  },
  creds: text("creds", "file", "A NATS credentials file (.creds), or a user's NKey seed", variables.credentials),
  tlsca: text("tlsca", "file", "The CA certificate that verifies the NATS servers", variables.ca),
  tlscert: text("tlscert", "file", "The client certificate, for mutual TLS", variables.certificate),
  tlskey: text("tlskey", "file", "The private key of the client certificate", variables.key),
  tlsfirst: Flags.describe(
    "--tlsfirst",
    `Begins with the TLS handshake, for NATS servers that set handshake_first (${variables.tlsFirst})`,
    Flag.withDefault(Flags.last(Flag.withOptionalValue(Flag.Boolean("tlsfirst"), "true")), undefined)
  )
}

/** The parsed flags. */
export interface Options {
  readonly nats: string | undefined
  readonly cluster: string | undefined
  readonly creds: string | undefined
  readonly tlsca: string | undefined
  readonly tlscert: string | undefined
  readonly tlskey: string | undefined
  readonly tlsfirst: boolean | undefined
}

/** The options of a connection, from flags and variables. `alternative` tells a user without NATS what to do. */
export const connection = Effect.fnUntraced(function* (flags: Options, alternative: string) {
  const servers = yield* givenOrStripped(flags.nats, variables.servers)
  if (servers === undefined)
    return yield* Process.usage(`Missing required flag: --nats, or ${variables.servers}; ${alternative}`)
  const name = yield* givenOrVariable(flags.cluster, clusterVariable)
  if (name === undefined)
    return yield* Process.usage(`Missing required flag: --cluster, or ${clusterVariable} (see --help)`)
  const files = { ca: flags.tlsca, certificate: flags.tlscert, key: flags.tlskey }
  const tls = Object.values(files).some((file) => file !== undefined) ? files : undefined
  return yield* withEnvironment({
    servers,
    cluster: name,
    credentials: flags.creds,
    tls,
    tlsFirst: flags.tlsfirst
  }).pipe(
    // A URL that can never work is a mistake of the user, not a server that is down.
    Effect.tap((options) => Effect.fromResult(Endpoints.parse(options))),
    Effect.mapError(({ message }) => Process.usage(message))
  )
})

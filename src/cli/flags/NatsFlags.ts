/**
 * The flags that locate a cluster on NATS. Flags and variables have the same names as in NATS's own tools.
 */
import * as Config from "effect/Config"
import * as Effect from "effect/Effect"
import * as CliError from "effect/cli/CliError"
import * as Flag from "effect/cli/Flag"
import { type Options as ConnectionOptions, variables } from "../../service/nats/Options.ts"
import * as Flags from "./Flags.ts"

const text = (name: string, metavar: string) => Flags.last(Flag.String(name)).pipe(Flag.withMetavar(metavar))

const variable = (name: string) => Config.withDefault(Config.String(name), undefined)

/** An optional flag that falls back to one of NATS's environment variables. */
const optional = (
  flag: string,
  metavar: string,
  description: string,
  name: string
): Flags.Described<string | undefined> =>
  Flags.describe(
    `--${flag} ${metavar.toUpperCase()}`,
    `${description} (${name})`,
    text(flag, metavar).pipe(
      Flag.map((value): string | undefined => value),
      Flags.orVariable(variable(name))
    )
  )

/** The flags of all commands for a cluster on NATS. */
export const described = {
  nats: Flags.describe(
    "--nats URLS",
    `NATS servers of one NATS cluster, separated by commas: nats://host, or tls://user:password@host:4222 (${variables.servers})`,
    text("nats", "urls").pipe(
      Flags.orVariable(variable(variables.servers)),
      Flag.mapEffect((urls) =>
        urls === undefined ? Effect.fail(new CliError.MissingOption({ option: "nats" })) : Effect.succeed(urls)
      )
    )
  ),
  cluster: Flags.describe(
    "--cluster NAME",
    "The name of the gossip cluster; several may share the same NATS servers",
    text("cluster", "name")
  ),
  creds: optional("creds", "file", "A NATS credentials file (.creds)", variables.credentials),
  tlsca: optional("tlsca", "file", "The CA certificate that verifies the servers", variables.ca),
  tlscert: optional("tlscert", "file", "The client certificate, for mutual TLS", variables.certificate),
  tlskey: optional("tlskey", "file", "The private key of the client certificate", variables.key)
}

/** The parsed flags. */
export interface Options {
  readonly nats: string
  readonly cluster: string
  readonly creds: string | undefined
  readonly tlsca: string | undefined
  readonly tlscert: string | undefined
  readonly tlskey: string | undefined
}

/** Converts the flags to connection options. */
export const connection = ({ creds, nats, tlsca, tlscert, tlskey }: Options): ConnectionOptions => ({
  servers: nats,
  credentials: creds,
  tls:
    tlsca === undefined && tlscert === undefined && tlskey === undefined
      ? undefined
      : { ca: tlsca, certificate: tlscert, key: tlskey }
})

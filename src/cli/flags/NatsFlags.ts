/**
 * Where a cluster on NATS is, on the command line. The flags and variables have the names that NATS's own tools use.
 */
import * as Config from "effect/Config"
import * as Effect from "effect/Effect"
import * as CliError from "effect/cli/CliError"
import * as Flag from "effect/cli/Flag"
import { type Options as ConnectionOptions, variables } from "../../transport/nats/Options.ts"
import * as Flags from "./Flags.ts"

const text = (name: string, metavar: string) => Flags.last(Flag.String(name)).pipe(Flag.withMetavar(metavar))

const variable = (name: string) => Config.withDefault(Config.String(name), undefined)

/** A flag that may be left out, and whose variable is NATS's own. */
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
    "The name of the cluster; several may share their servers",
    text("cluster", "name")
  ),
  creds: optional("creds", "file", "A file with credentials, as NATS's tools write it", variables.credentials),
  tlsca: optional("tlsca", "file", "The authority that has signed the certificate of the servers", variables.ca),
  tlscert: optional("tlscert", "file", "A certificate for this process", variables.certificate),
  tlskey: optional("tlskey", "file", "The key of that certificate", variables.key)
}

/** What these flags say. */
export interface Options {
  readonly nats: string
  readonly cluster: string
  readonly creds: string | undefined
  readonly tlsca: string | undefined
  readonly tlscert: string | undefined
  readonly tlskey: string | undefined
}

/** How to connect. */
export const connection = ({ creds, nats, tlsca, tlscert, tlskey }: Options): ConnectionOptions => ({
  servers: nats,
  credentials: creds,
  tls:
    tlsca === undefined && tlscert === undefined && tlskey === undefined
      ? undefined
      : { ca: tlsca, certificate: tlscert, key: tlskey }
})

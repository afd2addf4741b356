/** NATS connection options, and their environment variables, which have the names that NATS's own tools use. */
import * as Config from "effect/Config"
import * as ConfigProvider from "effect/ConfigProvider"
import * as Effect from "effect/Effect"
import * as Stray from "../../node/text/Stray.ts"
import { NatsError } from "./NatsError.ts"

/**
 * The servers to connect to, and the client's credentials.
 *
 * @category models
 * @since 0.2.0
 */
export interface Options {
  /**
   * The URLs of servers of one NATS cluster, as a list or separated by commas: `nats://host`, or `tls://host`. Each URL may have its
   * own user and password, or token: `nats://user:password@host`. A URL with neither uses those of the last URL that has them.
   */
  readonly servers: string | ReadonlyArray<string>
  /**
   * The user, if no URL has one. Without a password, it is a token.
   *
   * @since 0.4.0
   */
  readonly user?: string | undefined
  /**
   * The password of `user`.
   *
   * @since 0.4.0
   */
  readonly password?: string | undefined
  /** A `.creds` file, as NATS's own tools write it, or a file with a user's NKey seed. It is read again for every connection attempt. */
  readonly credentials?: string | undefined
  /**
   * Files for TLS: the certificate authority (CA) of the server, and the client's own certificate with its key. They
   * are read again for every connection attempt.
   */
  readonly tls?:
    | { readonly ca?: string | undefined; readonly certificate?: string | undefined; readonly key?: string | undefined }
    | undefined
  /**
   * Begins with the TLS handshake, for servers with `handshake_first`. Default: false; such a server is then recognised
   * only when it gives up waiting, two seconds into each attempt.
   *
   * @since 0.4.0
   */
  readonly tlsFirst?: boolean | undefined
  /** The connection's name in the server's monitoring. */
  readonly name?: string | undefined
}

/** The environment variable of each option. */
export const variables = {
  servers: "NATS_URL",
  user: "NATS_USER",
  password: "NATS_PASSWORD",
  credentials: "NATS_CREDS",
  ca: "NATS_CA",
  certificate: "NATS_CERT",
  key: "NATS_KEY",
  tlsFirst: "NATS_TLSFIRST"
} as const

/** Options of which any may be missing. */
export interface Given extends Omit<Options, "servers"> {
  readonly servers?: Options["servers"] | undefined
}

/** The given value, or else that of an environment variable. An empty variable counts as unset. */
export const givenOrVariable = <A>(given: A | undefined, name: string): Effect.Effect<A | string | undefined> =>
  given === undefined ? Effect.orDie(Config.withDefault(Config.String(name), undefined)) : Effect.succeed(given)

/** The same for a URL, a file or a switch, in which a variable's line end or quotes cannot be meant. In a login they can. */
export const givenOrStripped = <A>(given: A | undefined, name: string): Effect.Effect<A | string | undefined> =>
  given === undefined
    ? Effect.map(givenOrVariable<string>(undefined, name), (text = "") => Stray.strip(text) || undefined)
    : Effect.succeed(given)

const tlsFirstVariable = Effect.flatMap(givenOrStripped(undefined, variables.tlsFirst), (text) =>
  Effect.mapError(
    Config.withDefault(Config.Boolean("value"), undefined).parse(ConfigProvider.fromEnvRecord({ value: text })),
    () => new NatsError({ message: `${variables.tlsFirst}: must be true or false` })
  )
)

/** Fills each option that is not given from its variable. Other fields stay as they are. */
export const withEnvironment = Effect.fnUntraced(function* <A extends Given>(given: A) {
  const servers = yield* givenOrStripped(given.servers, variables.servers)
  if (servers === undefined) {
    return yield* new NatsError({ message: `servers: no NATS server is named; give one, or set ${variables.servers}` })
  }
  const files = {
    ca: yield* givenOrStripped(given.tls?.ca, variables.ca),
    certificate: yield* givenOrStripped(given.tls?.certificate, variables.certificate),
    key: yield* givenOrStripped(given.tls?.key, variables.key)
  }
  const filled: Omit<Options, "name"> = {
    servers,
    user: yield* givenOrVariable(given.user, variables.user),
    password: yield* givenOrVariable(given.password, variables.password),
    credentials: yield* givenOrStripped(given.credentials, variables.credentials),
    // Even an empty `tls` object requires TLS.
    tls: Object.values(files).some((file) => file !== undefined) ? files : given.tls,
    tlsFirst: given.tlsFirst ?? (yield* tlsFirstVariable)
  }
  return { ...given, ...filled }
})

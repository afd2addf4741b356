/** NATS connection options, and their environment variables, which have the names that NATS's own tools use. */
import * as Config from "effect/Config"
import * as ConfigProvider from "effect/ConfigProvider"
import * as Effect from "effect/Effect"
import * as Stray from "../../node/text/Stray.ts"
import { NatsError } from "./NatsError.ts"

/**
 * The NATS servers to connect to, and the client's credentials.
 *
 * @category models
 * @since 0.2.0
 */
export interface Options {
  /**
   * The URLs of servers of one NATS cluster, as a list or separated by commas: `nats://host`, or `tls://host`. A URL
   * may include a login, which is a user and password (`nats://user:password@host`) or a token (`nats://token@host`). A
   * URL without a login uses the login of the last URL that has one.
   */
  readonly servers: string | ReadonlyArray<string>
  /**
   * The user to log in as, if no URL has a login. Without `password`, it is sent as a token. Default: none, but `join`
   * of the promises API reads `NATS_USER`.
   *
   * @since 0.4.0
   */
  readonly user?: string | undefined
  /**
   * The password of `user`. Default: none, but `join` of the promises API reads `NATS_PASSWORD`.
   *
   * @since 0.4.0
   */
  readonly password?: string | undefined
  /**
   * The path of a `.creds` file, as NATS's own tools write it, or of a file with a user's NKey seed. The file is read
   * again for every connection attempt. Default: none, but `join` of the promises API reads `NATS_CREDS`.
   */
  readonly credentials?: string | undefined
  /**
   * The paths of the files for TLS: the certificate authority (CA) of the NATS server, and the client's own certificate
   * and key. The files are read again for every connection attempt. If this option is given, TLS is required. Default:
   * none, but `join` of the promises API reads `NATS_CA`, `NATS_CERT` and `NATS_KEY`.
   */
  readonly tls?:
    | { readonly ca?: string | undefined; readonly certificate?: string | undefined; readonly key?: string | undefined }
    | undefined
  /**
   * Whether to begin each connection with the TLS handshake, as a NATS server with `handshake_first` expects. Default:
   * false, but `join` of the promises API reads `NATS_TLSFIRST`.
   *
   * If it is false and TLS is required, the client can still connect to such a server: each attempt first waits two
   * seconds, until the server closes the connection, and then tries again with the handshake first.
   *
   * @since 0.4.0
   */
  readonly tlsFirst?: boolean | undefined
  /** The connection's name in the NATS server's monitoring. Default: none. */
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

/** The options as a caller gives them. Even `servers` may be missing, because it can come from the environment. */
export interface Given extends Omit<Options, "servers"> {
  readonly servers?: Options["servers"] | undefined
}

/** The given value, or else the value of an environment variable. An empty variable counts as unset. */
export const givenOrVariable = <A>(given: A | undefined, name: string): Effect.Effect<A | string | undefined> =>
  given === undefined ? Effect.orDie(Config.withDefault(Config.String(name), undefined)) : Effect.succeed(given)

/**
 * Like {@link givenOrVariable}, but strips stray line ends and quotes from the variable. Use it for a URL, a path or a
 * boolean, where they cannot be intended. In a user name or a password they can.
 */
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

/** Fills each option that is not given from its environment variable. Other fields stay as they are. */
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

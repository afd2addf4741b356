/**
 * How the client commands reach a cluster: their flags, and a connection over NATS or to one node's HTTP port.
 */
import * as Effect from "effect/Effect"
import * as Logger from "effect/Logger"
import * as Predicate from "effect/Predicate"
import * as Flag from "effect/cli/Flag"
import * as Terminal from "../../harness/report/Terminal.ts"
import { type Client, type Failure, NotCurrent } from "../../service/client/Client.ts"
import * as HttpClient from "../../service/client/http/HttpClient.ts"
import * as NatsClient from "../../service/client/nats/NatsClient.ts"
import { givenOrVariable } from "../../service/nats/Options.ts"
import * as Flags from "../flags/Flags.ts"
import * as NatsFlags from "../flags/NatsFlags.ts"
import { readToken } from "../flags/Sidecar.ts"
import * as Process from "../Process.ts"
import { checkEncoding } from "./Input.ts"

const variables = {
  node: "MAELSTROM_GOSSIP_NODE",
  url: "MAELSTROM_GOSSIP_URL",
  tokenFile: "MAELSTROM_GOSSIP_HTTP_TOKEN_FILE"
}

/** The flags of these commands. */
export const flags = Flags.parsers({
  ...NatsFlags.described,
  cluster: NatsFlags.cluster,
  node: NatsFlags.text("node", "name", "The node to ask over NATS; by default any", variables.node),
  url: NatsFlags.text("url", "url", "A node's HTTP port, in the place of NATS: http://localhost:8080", variables.url),
  tokenFile: NatsFlags.text("http-token-file", "file", "A file with the token of that port", variables.tokenFile)
})

/**
 * A boolean flag for a command with positional arguments. Unlike `Flags.toggle`, it never takes a following `1` or `on`
 * for its own value.
 */
export const toggle = (name: string, description: string): Flag.Flag<boolean> =>
  Flags.last(Flag.withOptionalValue(Flag.Boolean(name), "true")).pipe(
    Flag.withDefault(false),
    Flag.withDescription(description)
  )

/** The parsed flags. */
export interface Options extends NatsFlags.Options {
  readonly node: string | undefined
  readonly url: string | undefined
  readonly tokenFile: string | undefined
}

/** Errors do not quote the URL, which might have a password. */
const parseUrl = (text: string, name: string): Effect.Effect<URL, Process.UsageError> => {
  const url = URL.parse(text.includes("://") ? text : `http://${text}`)
  if (url === null || !/^https?:$/.test(url.protocol) || url.search + url.hash !== "") {
    return Effect.fail(
      Process.usage(`${name}: must be http://host:port or https://host:port; for a NATS server, use --nats`)
    )
  }
  return url.username + url.password === "" && !url.pathname.includes("@")
    ? Effect.succeed(url)
    : Effect.fail(Process.usage(`${name}: takes no user or password; the token goes into a file, --http-token-file`))
}

const natsOnlyFlags = ["nats", "node", "cluster", "creds", "tlsca", "tlscert", "tlskey", "tlsfirst"] as const

const connect = Effect.fnUntraced(function* (options: Options) {
  const natsFlag = natsOnlyFlags.find((name) => options[name] !== undefined)
  if (options.url !== undefined && natsFlag !== undefined) {
    return yield* Process.usage(`--url: names one node, without NATS; leave out either it or --${natsFlag}`)
  }
  // A flag that points at NATS wins over the variable, which may be for another cluster.
  const url = natsFlag === undefined ? yield* givenOrVariable(options.url, variables.url) : undefined
  if (url === undefined) {
    if (options.tokenFile !== undefined) return yield* Process.usage("--http-token-file: needs --url")
    const connection = yield* NatsFlags.connection(options, "--url asks a node at its HTTP port")
    return yield* NatsClient.connect(connection, (yield* givenOrVariable(options.node, variables.node)) || undefined)
  }
  const tokenFile = yield* givenOrVariable(options.tokenFile, variables.tokenFile)
  return yield* HttpClient.connect({
    url: yield* parseUrl(url, options.url === undefined ? variables.url : "--url"),
    token: tokenFile === undefined ? undefined : yield* readToken(tokenFile)
  })
})

/** Errors and warnings quote names and texts from the cluster, so their control characters are escaped. */
const toProcessError = (error: Failure) => {
  const fields = { message: Terminal.line(error.message) }
  if (error instanceof Process.UsageError) return new Process.UsageError(fields)
  const hasNoResult = error instanceof Process.NoResult || error instanceof NotCurrent
  return hasNoResult ? new Process.NoResult(fields) : new Process.Failed(fields)
}

const escaping = (logger: Logger.Logger<unknown, unknown>) =>
  Logger.make(({ message, ...rest }) =>
    logger.log({
      ...rest,
      message: [message].flat().map((part) => (Predicate.isString(part) ? Terminal.line(part) : part))
    })
  )

/** Runs a client command, and turns any error into a one-line message. A failed request has exit code 1. */
export const runCommand = <A, E extends Failure, R>(work: Effect.Effect<A, E, R>) =>
  checkEncoding.pipe(
    Effect.andThen(work),
    Effect.scoped,
    Effect.mapError(toProcessError),
    Effect.updateService(Logger.CurrentLoggers, (loggers) => new Set([...loggers].map(escaping)))
  )

/** Runs a command that is connected to a cluster for as long as `use` runs. */
export const withClient = <A, E extends Failure, R>(
  options: Options,
  use: (client: Client) => Effect.Effect<A, E, R>
) => runCommand(Effect.flatMap(connect(options), use))

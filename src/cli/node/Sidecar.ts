/**
 * `--http-port`: the flags of a node's HTTP API, and the part of the node that serves it.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Predicate from "effect/Predicate"
import * as Redacted from "effect/Redacted"
import * as References from "effect/References"
import manifest from "../../../package.json" with { type: "json" }
import * as Backend from "../../service/http/Backend.ts"
import { isLoopback } from "../../service/http/Loopback.ts"
import * as Flags from "../flags/Flags.ts"
import * as Process from "../Process.ts"

const defaultHost = "127.0.0.1"

/** The flags. */
export const described = {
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
  )
}

/** The parsed flags. */
export interface Given {
  readonly httpPort: number | undefined
  readonly httpHost: string | undefined
  readonly httpTokenFile: string | undefined
}

/** The listen address and the bearer token. */
export interface Options {
  readonly host: string
  readonly port: number
  readonly token: Redacted.Redacted | undefined
}

const usage = (message: string) => new Process.UsageError({ message })

/** Printable ASCII, which an HTTP header carries unaltered in any language. */
const tokenPattern = /^[!-~]{1,4096}$/

/** Reads the token, trimming white space and a byte order mark. Errors never quote the file, because it is a secret. */
const readToken = Effect.fnUntraced(function* (file: string) {
  const fs = yield* FileSystem.FileSystem
  const refusal = (reason: string) => usage(`--http-token-file ${file}: ${reason}`)
  const text = yield* Effect.mapError(fs.readFileString(file), ({ message }) => refusal(`cannot be read (${message})`))
  const token = text.trim()
  if (tokenPattern.test(token)) return Redacted.make(token)
  const reason = token === "" ? "is empty" : "must be one line of at most 4096 ASCII characters, without spaces"
  return yield* refusal(`${reason}; "openssl rand -hex 32" makes a token`)
})

/** Validates the flags, and reads the token. Returns undefined if the HTTP API is off. */
export const configure = Effect.fnUntraced(function* ({
  httpHost,
  httpPort: port,
  httpTokenFile
}: Given): Effect.fn.Return<Options | undefined, Process.UsageError, FileSystem.FileSystem> {
  if (port === undefined) {
    if (httpHost === undefined && httpTokenFile === undefined) return undefined
    return yield* usage(`${httpHost === undefined ? "--http-token-file" : "--http-host"}: needs --http-port`)
  }
  const host = httpHost?.replace(/^\[(.*)\]$/, "$1") ?? defaultHost
  // An unset shell variable expands to "", and Node would then listen on all addresses.
  if (host === "") return yield* usage("--http-host: is empty; name an address, or leave it out")
  if (httpTokenFile !== undefined) return { host, port, token: yield* readToken(httpTokenFile) }
  if (isLoopback(host)) return { host, port, token: undefined }
  return yield* usage(`--http-host ${host}: other machines could read and write, so it needs --http-token-file`)
})

/** Serves the HTTP API of the enclosing node until the scope closes. */
export const serve = Effect.fnUntraced(function* ({ host, port, token }: Options) {
  const options = {
    backend: yield* Backend.make,
    host,
    port,
    token: token && Redacted.value(token),
    version: manifest.version,
    logLevel: yield* References.MinimumLogLevel
  }
  yield* Effect.acquireRelease(
    Effect.tryPromise({
      try: async () => (await import("../../service/http/Server.ts")).open(options),
      catch: (error) => usage(`--http-port ${port}: ${Predicate.isError(error) ? error.message : String(error)}`)
    }),
    // The server's own grace period is shorter. This bounds the withdrawal of an announcement that waits for a failed
    // disk.
    (close) => Effect.promise(close).pipe(Effect.interruptible, Effect.timeoutOption("300 millis"))
  )
  yield* Effect.logInfo(`serving HTTP at http://${host.includes(":") ? `[${host}]` : host}:${port}`)
})

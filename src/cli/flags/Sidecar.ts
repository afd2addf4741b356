/**
 * `--http-port`: validates the flags of a node's HTTP API, and reads its token.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Redacted from "effect/Redacted"
import { variableOf } from "../Environment.ts"
import * as Encoding from "../../node/text/Encoding.ts"
import { isLoopback } from "../../service/http/Access.ts"
import type { Options } from "../../service/http/Server.ts"
import { defaultHost } from "./ServeFlags.ts"
import * as Process from "../Process.ts"

/** The parsed flags. */
export interface HttpFlags {
  readonly httpPort: number | undefined
  readonly httpHost: string | undefined
  readonly httpTokenFile: string | undefined
}

/** Printable ASCII, which an HTTP header carries unaltered in any language. */
const tokenPattern = /^[!-~]{1,4096}$/

/** Reads the token, without white space around it. Errors never quote the file, because it is a secret. */
export const readToken = Effect.fnUntraced(function* (file: string) {
  const fs = yield* FileSystem.FileSystem
  const refusal = (reason: string) => Process.usage(`--http-token-file ${file}: ${reason}`)
  const bytes = yield* Effect.mapError(fs.readFile(file), ({ message }) => refusal(`cannot be read (${message})`))
  const token = Encoding.decode(bytes).trim()
  if (tokenPattern.test(token)) return Redacted.make(token)
  const reason = token === "" ? "is empty" : "must be one line of at most 4096 ASCII characters, without spaces"
  return yield* refusal(`${reason}; "openssl rand -hex 32" makes a token`)
})

/**
 * The address to listen on, without the brackets of an IPv6 address. An empty address is refused: an unset shell
 * variable expands to "", and Node would then listen on all addresses.
 */
export const addressOf = (flag: string, given = defaultHost): Effect.Effect<string, Process.UsageError> => {
  const host = given.replace(/^\[(.*)\]$/, "$1")
  return host === ""
    ? Effect.fail(Process.usage(`${flag}: is empty; name an address, or leave it out`))
    : Effect.succeed(host)
}

/** Validates the flags, and reads the token. Returns undefined if the HTTP API is off. */
export const configure = Effect.fnUntraced(function* ({
  httpHost,
  httpPort: port,
  httpTokenFile
}: HttpFlags): Effect.fn.Return<Options | undefined, Process.UsageError, FileSystem.FileSystem> {
  if (port === undefined) {
    if (httpHost === undefined && httpTokenFile === undefined) return undefined
    const name = httpHost === undefined ? "http-token-file" : "http-host"
    return yield* Process.usage(`--${name} (${variableOf(name)}): needs --http-port`)
  }
  const host = yield* addressOf("--http-host", httpHost)
  if (httpTokenFile !== undefined) return { host, port, token: yield* readToken(httpTokenFile) }
  if (isLoopback(host)) return { host, port, token: undefined }
  return yield* Process.usage(`--http-host ${host}: other machines could read and write, so it needs --http-token-file`)
})

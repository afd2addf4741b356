/**
 * The servers that a connection may dial: those of the URLs, and those that their cluster advertises.
 */
import * as Result from "effect/Result"
import * as Stray from "../../node/text/Stray.ts"
import { NatsError } from "./NatsError.ts"
import type { Options } from "./Options.ts"

/** The part of a URL before the `@`. Without a password, the user is a token. */
export interface Login {
  readonly user: string
  readonly password: string
}

/** One server, and how to connect to it. */
export interface Endpoint {
  /** `host:port`. */
  readonly address: string
  /** The server's certificate must match one of these host names or IP addresses. */
  readonly tlsNames: ReadonlyArray<string>
  readonly requiresTls: boolean
  readonly login: Login | undefined
}

/** The servers of its cluster that a server has listed. */
export interface Advertised {
  /** Each as `host:port`. */
  readonly addresses: ReadonlyArray<string>
  /** How the list came: in a session without TLS, in the clear before the handshake, or from the verified server. */
  readonly channel: "plain" | "before-tls" | "tls"
}

const defaultPort = "4222"

const parseUrl = (text: string): Endpoint | undefined =>
  Result.getOrUndefined(
    Result.try(() => {
      const url = new URL(text.includes("://") ? text : `nats://${text}`)
      // With an unencoded "/" in a password, the user is parsed as the host and the rest as the path.
      if (url.hostname === "" || `${url.pathname}${url.search}${url.hash}`.includes("@")) return undefined
      const login = { user: decodeURIComponent(url.username), password: decodeURIComponent(url.password) }
      return {
        address: `${url.hostname}:${url.port || defaultPort}`,
        tlsNames: [url.hostname.replaceAll(/[[\]]/g, "")],
        requiresTls: url.protocol === "tls:",
        login: login.user === "" ? undefined : login
      }
    })
  )

const urlsOf = (servers: Options["servers"]): ReadonlyArray<string> =>
  (typeof servers === "string" ? servers.split(",") : servers).map((url) => url.trim())

/** Any other scheme is refused. Taken for `nats://`, one that promises encryption would send the password in the clear. */
const schemes = new Set(["nats", "tls"])

/** Why a URL cannot be used. It is not quoted, because any part of it might be a password. */
const flawOf = (url: string): string | undefined => {
  const scheme = /^[a-z][a-z\d+.-]*(?=:\/\/)/i.exec(url)?.[0].toLowerCase() ?? "nats"
  if (!schemes.has(scheme)) {
    return `has the scheme ${scheme}://, which is not supported; write tls:// or nats://, with the server's port for clients (${defaultPort})`
  }
  // Without its slashes, a scheme would be taken for the user, and the login would go in the clear.
  const lacksSlashes = /^(tls|wss?|https?):(?!\/\/)[^@]*:[^@]*@/i.test(url)
  if (!lacksSlashes && parseUrl(url) !== undefined) return undefined
  const stray = Stray.describe(url)
  return `${stray === undefined ? "is not valid" : `has ${stray}`}; write nats://host:4222 or tls://user:password@host, with commas between several, and percent-encode , / ? # % in a password`
}

const refuse = (reason: string) => Result.fail(new NatsError({ message: `cannot connect to NATS: ${reason}` }))

/** The servers that the options name. If one needs TLS, all do. */
export const parse = (options: Options): Result.Result<ReadonlyArray<Endpoint>, NatsError> => {
  const { password = "", servers, tls, tlsFirst = false, user = "" } = options
  const urls = urlsOf(servers)
  if (urls.length === 0) return refuse("the list of servers is empty")
  for (const [index, url] of urls.entries()) {
    const flaw = flawOf(url)
    if (flaw !== undefined)
      return refuse(`${urls.length > 1 ? `URL ${index + 1} of ${urls.length}` : "the URL"} ${flaw}`)
  }
  const endpoints = urls.flatMap((url) => parseUrl(url) ?? [])
  const requiresTls = tls !== undefined || tlsFirst || endpoints.some((endpoint) => endpoint.requiresTls)
  const fallback =
    endpoints.findLast(({ login }) => login !== undefined)?.login ?? (user === "" ? undefined : { user, password })
  return Result.succeed(endpoints.map((endpoint) => ({ ...endpoint, requiresTls, login: endpoint.login ?? fallback })))
}

/** Formats valid URLs for a message, without their logins. */
export const describe = (servers: Options["servers"]): string =>
  urlsOf(servers)
    .map((url) => url.replace(/^(?<scheme>\w+:\/\/)?.*@/, "$<scheme>"))
    .join(", ")

/**
 * The configured servers, and the others that the server `source` has advertised, which get its login.
 *
 * If `source` spoke TLS, they must prove that they belong to its cluster: by a certificate for a configured name, or by
 * one for their own name if a verified server has listed it. That may have been in an earlier session, whose endpoints
 * are `known`.
 */
export const withAdvertised = (
  configured: ReadonlyArray<Endpoint>,
  source: Endpoint,
  { addresses, channel }: Advertised,
  known: ReadonlyArray<Endpoint>
): ReadonlyArray<Endpoint> => {
  const configuredNames = configured.flatMap(({ tlsNames }) => tlsNames)
  const namesOf = ({ address, tlsNames }: Endpoint): ReadonlyArray<string> =>
    channel === "before-tls"
      ? (known.find((endpoint) => endpoint.requiresTls && endpoint.address === address)?.tlsNames ?? configuredNames)
      : [...tlsNames, ...configuredNames]
  const others = addresses
    .flatMap((url) => parseUrl(url) ?? [])
    .filter(({ address }) => !configured.some((endpoint) => endpoint.address === address))
    .map((endpoint) => ({
      address: endpoint.address,
      tlsNames: namesOf(endpoint),
      requiresTls: channel !== "plain",
      login: source.login
    }))
  return [...configured, ...others]
}

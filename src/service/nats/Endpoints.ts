/**
 * The NATS servers that a connection may dial: the servers in the configured URLs, and the servers that those
 * advertise.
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

/** An address as `node:net` takes it: an IPv6 address has no brackets. */
export interface HostAndPort {
  readonly host: string
  readonly port: number
}

/** The list in which a NATS server advertises the servers of its cluster. */
export interface Advertised {
  /** Each as `host:port`. */
  readonly addresses: ReadonlyArray<string>
  /**
   * How the list arrived: in a session without TLS (`plain`), unencrypted before the TLS handshake (`before-tls`), or
   * through TLS from the verified server (`tls`).
   */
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

/**
 * The supported schemes. Any other is refused: if a scheme that promises encryption, such as `wss://`, were treated as
 * `nats://`, the password would be sent unencrypted.
 */
const schemes = new Set(["nats", "tls"])

/**
 * Why a URL cannot be used; undefined if it can. The reason does not quote the URL, because any part of it might be a
 * password.
 */
const flawOf = (url: string): string | undefined => {
  const scheme = /^[a-z][a-z\d+.-]*(?=:\/\/)/i.exec(url)?.[0].toLowerCase() ?? "nats"
  if (!schemes.has(scheme)) {
    return `has the scheme ${scheme}://, which is not supported; write tls:// or nats://, with the server's port for clients (${defaultPort})`
  }
  // In `tls:user:password@host`, which lacks the slashes, `tls` would be parsed as the user, and the login would be
  // sent unencrypted.
  const lacksSlashes = /^(tls|wss?|https?):(?!\/\/)[^@]*:[^@]*@/i.test(url)
  if (!lacksSlashes && parseUrl(url) !== undefined) return undefined
  return `${Stray.isIn(url) ? `has ${Stray.description}` : "is not valid"}; write nats://host:4222 or tls://user:password@host, with commas between several, and percent-encode , / ? # % in a password`
}

const refuse = (reason: string) => Result.fail(new NatsError({ message: `cannot connect to NATS: ${reason}` }))

/** Parses the servers in the options. If any of them requires TLS, TLS is required for all of them. */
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
 * The configured servers, followed by the other servers that the server `source` has advertised. The advertised servers
 * get the login of `source`.
 *
 * If the session with `source` used TLS, an advertised server must prove that it belongs to the same cluster. Its
 * certificate must be for one of these names:
 *
 * - the name of a configured server
 * - its own name, but only if a verified server has listed it through TLS. That may have happened in an earlier
 *   session; `known` holds the endpoints from then.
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

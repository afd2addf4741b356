/**
 * The servers that a connection may dial: those of the URLs, and those that their cluster advertises.
 */
import * as Result from "effect/Result"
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

/** The servers that the options name. If one needs TLS, all do. */
export const parse = ({ servers, tls }: Options): Result.Result<ReadonlyArray<Endpoint>, NatsError> => {
  const parsed = urlsOf(servers).map(parseUrl)
  const endpoints = parsed.filter((endpoint) => endpoint !== undefined)
  if (endpoints.length === 0 || endpoints.length < parsed.length) {
    // The URL is not quoted, because any part of it might be a password.
    const which = parsed.length > 1 ? `URL ${parsed.indexOf(undefined) + 1} of ${parsed.length}` : "the URL"
    const hint = "write nats://host:4222 or tls://user:password@host, and percent-encode , / ? # % in a password"
    return Result.fail(new NatsError({ message: `cannot connect to NATS: ${which} is not valid; ${hint}` }))
  }
  const requiresTls = tls !== undefined || endpoints.some((endpoint) => endpoint.requiresTls)
  const fallback = endpoints.findLast(({ login }) => login !== undefined)?.login
  return Result.succeed(endpoints.map((endpoint) => ({ ...endpoint, requiresTls, login: endpoint.login ?? fallback })))
}

/** Formats valid URLs for a message, without their logins. */
export const describe = (servers: Options["servers"]): string =>
  urlsOf(servers)
    .map((url) => url.replace(/^(?<scheme>\w+:\/\/)?.*@/, "$<scheme>"))
    .join(", ")

/**
 * The configured servers, and the others that the server `source` has advertised. These get its login. Servers
 * advertise IP addresses while certificates mostly have names, so a certificate for a configured server is accepted for
 * them too.
 */
export const withAdvertised = (
  configured: ReadonlyArray<Endpoint>,
  source: Endpoint,
  advertised: ReadonlyArray<string>
): ReadonlyArray<Endpoint> => [
  ...configured,
  ...advertised
    .flatMap((url) => parseUrl(url) ?? [])
    .filter(({ address }) => !configured.some((endpoint) => endpoint.address === address))
    .map(({ address, tlsNames }) => ({
      ...source,
      address,
      tlsNames: [...tlsNames, ...configured.flatMap((endpoint) => endpoint.tlsNames)]
    }))
]

/**
 * Access control. It admits programs on this machine, or programs with the token, but never a web page.
 *
 * A web page can make a browser send requests to loopback. No response has a CORS header, but that is not enough: a
 * form could still write, and a page whose host name resolves to 127.0.0.1 could still read (DNS rebinding).
 */
import { createHash, timingSafeEqual } from "node:crypto"
import type { IncomingHttpHeaders as Headers, IncomingMessage } from "node:http"
import { BlockList, isIPv6 } from "node:net"
import { BadRequest, Forbidden, Unauthorized } from "./Problems.ts"

/** Compares parsed addresses, because an IPv6 address has many spellings, and may be IPv4-mapped. */
const loopbackAddresses = new BlockList()
loopbackAddresses.addAddress("::1", "ipv6")
loopbackAddresses.addSubnet("127.0.0.0", 8)

/** Whether a host name or an address, without brackets, is one of the loopback interface, whatever DNS says. */
export const isLoopback = (host: string): boolean =>
  /^(?:localhost|127(?:\.\d{1,3}){3})$/i.test(host) || (isIPv6(host) && loopbackAddresses.check(host, "ipv6"))

/**
 * The allowed values of `Sec-Fetch-Site`. `none` means that the user typed the URL. This server has no pages, so
 * `same-origin` means that somebody has deliberately proxied it under their own site.
 */
const allowedSites = new Set<unknown>([undefined, "none", "same-origin"])

const checkBrowser = (headers: Headers): Forbidden | undefined =>
  headers["origin"] === undefined && allowedSites.has(headers["sec-fetch-site"])
    ? undefined
    : new Forbidden({ detail: "web pages may not use this node: the request has Origin or Sec-Fetch-Site" })

/**
 * Requires a loopback `Host`. Any port is allowed, because a tunnel or a container may map ports. A missing host is
 * allowed too: a health check may omit it, but a browser never does.
 */
const checkHost = (host: string): Forbidden | undefined =>
  host === "" || isLoopback(host.replace(/^\[|\]?(?::\d*)?$/g, ""))
    ? undefined
    : new Forbidden({ detail: "Host: must be localhost, 127.0.0.1 or [::1], unless the node has --http-token-file" })

/** Digests have a fixed length, so the timing of a comparison does not leak the token's length either. */
const digestOf = (token: string): Buffer => createHash("sha256").update(token).digest()

const checkToken = (token: string): ((headers: Headers) => Unauthorized | undefined) => {
  const expected = digestOf(token)
  return ({ authorization = "" }) =>
    timingSafeEqual(digestOf(/^bearer +(\S+)$/i.exec(authorization)?.[1] ?? ""), expected)
      ? undefined
      : new Unauthorized({ detail: 'send "Authorization: Bearer TOKEN", with the token in --http-token-file' })
}

/** HTTP/1.1 demands exactly one `Host` (RFC 9112, section 3.2). Node's `headers` would hide a second one. */
const checkHostCount = ({ httpVersion, rawHeaders }: IncomingMessage): BadRequest | undefined => {
  const count = rawHeaders.filter((text, index) => index % 2 === 0 && /^host$/i.test(text)).length
  return count === 1 || (count === 0 && httpVersion === "1.0")
    ? undefined
    : new BadRequest({ detail: "Host: a request of HTTP/1.1 must have exactly one" })
}

/** Checks a request. `authority` is the host in its target, if that has one. */
export type Check = (
  incoming: IncomingMessage,
  authority: string | undefined
) => BadRequest | Forbidden | Unauthorized | undefined

/** Makes the check. With a token, any `Host` is allowed, because a web page cannot know the token. */
export const make = (token: string | undefined): Check => {
  const checkBearer = token === undefined ? undefined : checkToken(token)
  return (incoming, authority = incoming.headers.host ?? "") =>
    checkHostCount(incoming) ??
    checkBrowser(incoming.headers) ??
    (checkBearer === undefined ? checkHost(authority) : checkBearer(incoming.headers))
}

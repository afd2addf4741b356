/**
 * Access control. Allowed are programs on this machine, or those with the token, but never a web page.
 *
 * A browser sends a page's requests to loopback too. No response has a CORS header, but that alone would not stop a
 * form from writing, or a page from reading whose own name resolves to 127.0.0.1 (DNS rebinding).
 */
import { createHash, timingSafeEqual } from "node:crypto"
import type { IncomingHttpHeaders as Headers, IncomingMessage } from "node:http"
import { BlockList, isIPv6 } from "node:net"
import { BadRequest, Forbidden, Unauthorized } from "./Problems.ts"

/** An IPv6 address has many spellings, and may stand for one of IPv4. */
const loopbackAddresses = new BlockList()
loopbackAddresses.addAddress("::1", "ipv6")
loopbackAddresses.addSubnet("127.0.0.0", 8)

/** Whether a host name or an address, without brackets, is one of the loopback interface, whatever DNS says. */
export const isLoopback = (host: string): boolean =>
  /^(?:localhost|127(?:\.\d{1,3}){3})$/i.test(host) || (isIPv6(host) && loopbackAddresses.check(host, "ipv6"))

/**
 * `none` is the address bar. This server has no pages, so `same-origin` comes only through a proxy that somebody has
 * set up for theirs.
 */
const allowedSites = new Set<unknown>([undefined, "none", "same-origin"])

const checkBrowser = (headers: Headers): Forbidden | undefined =>
  headers["origin"] === undefined && allowedSites.has(headers["sec-fetch-site"])
    ? undefined
    : new Forbidden({ detail: "web pages may not use this node: the request has Origin or Sec-Fetch-Site" })

/**
 * Any port will do, because a tunnel or a container may forward another one. A browser always names a host; a health
 * check may not.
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

/** Makes the check. A page cannot know the token, so with one the server may have any name. */
export const make = (token: string | undefined): Check => {
  const checkBearer = token === undefined ? undefined : checkToken(token)
  return (incoming, authority = incoming.headers.host ?? "") =>
    checkHostCount(incoming) ??
    checkBrowser(incoming.headers) ??
    (checkBearer === undefined ? checkHost(authority) : checkBearer(incoming.headers))
}

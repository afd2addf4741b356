/**
 * Access control. Allowed are programs on this machine, or those with the token, but never a web page.
 *
 * A browser sends a page's requests to loopback too. No response has a CORS header, but that alone would not stop a form from writing, or a page
 * from reading whose own name resolves to 127.0.0.1 (DNS rebinding).
 */
import { createHash, timingSafeEqual } from "node:crypto"
import type { Headers } from "effect/http/Headers"
import { Forbidden, Unauthorized } from "./Problems.ts"

/** Whether a host name or an address, without brackets, is one of the loopback interface, whatever DNS says. */
export const isLoopback = (host: string): boolean => /^(?:localhost|127(?:\.\d{1,3}){3}|::1)$/i.test(host)

/** `none` is the address bar. This server has no pages, so `same-origin` comes only through a proxy that somebody has set up for theirs. */
const allowedSites = new Set([undefined, "none", "same-origin"])

const checkBrowser = (headers: Headers): Forbidden | undefined =>
  headers["origin"] === undefined && allowedSites.has(headers["sec-fetch-site"])
    ? undefined
    : new Forbidden({ detail: "web pages may not use this node: the request has Origin or Sec-Fetch-Site" })

/** Any port will do, because a tunnel or a container may forward another one. */
const checkHost = ({ host = "" }: Headers): Forbidden | undefined =>
  isLoopback(host.replace(/:\d+$/, "").replace(/^\[(.*)\]$/, "$1"))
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

/** Makes the check of a request's headers. A page cannot know the token, so with one the server may have any name. */
export const make = (token: string | undefined): ((headers: Headers) => Forbidden | Unauthorized | undefined) => {
  const checkClient = token === undefined ? checkHost : checkToken(token)
  return (headers) => checkBrowser(headers) ?? checkClient(headers)
}

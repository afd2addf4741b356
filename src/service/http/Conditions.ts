/**
 * Conditional requests (RFC 9110, section 13). The ETag of a key is its version. Resources have no modification date,
 * so conditions on dates are ignored, and so is `Range`.
 */
import type { IncomingHttpHeaders } from "node:http"
import { BadRequest, PreconditionFailed } from "./Problems.ts"
import { empty, problem, type Response } from "./Responses.ts"

/** The ETag of a version. */
export const etagOf = (version: string): string => `"${version}"`

/** The version in an ETag. Any other text stays as it is. */
export const versionOf = (etag: string): string => etag.replace(/^(?:W\/)?"(.*)"$/, "$1")

/**
 * Whether a condition names an ETag. A weak tag counts only in a weak comparison, and a version may lack its quotes.
 */
const names = (condition: string, etag: string | undefined, comparison: "strong" | "weak"): boolean =>
  condition === "*" ||
  (condition.match(/(?:"[^"]*"|[^\s,])+/g) ?? []).some(
    (tag) => etagOf(versionOf(tag)) === etag && (comparison === "weak" || !tag.startsWith("W/"))
  )

/** Applies the conditions of a GET or HEAD to the response that it would get without them. */
export const applyToRead = (headers: IncomingHttpHeaders, response: Response): Response => {
  const { "if-match": ifMatch, "if-none-match": ifNoneMatch } = headers
  if (response.status !== 200) return response
  const { etag } = response.headers
  if (ifMatch !== undefined && !names(ifMatch, etag, "strong")) {
    const detail = `If-Match: ${etag === undefined ? "this resource has no ETag" : `the ETag is ${etag}`}`
    return problem(new PreconditionFailed({ detail }))
  }
  return ifNoneMatch !== undefined && names(ifNoneMatch, etag, "weak") ? empty(304, response.headers) : response
}

/** Refuses a conditional write with 400. On a 412, a client would read the key again and retry for ever. */
export const checkWrite = (headers: IncomingHttpHeaders): BadRequest | undefined => {
  const name = ["if-match", "if-none-match"].find((header) => header in headers)
  if (name === undefined) return undefined
  const detail = `${name}: there is no compare-and-set, because other nodes take writes concurrently; nothing was written`
  return new BadRequest({ detail })
}

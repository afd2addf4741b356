/**
 * Conditional requests. The ETag of a key is its version.
 */
import type { Headers } from "effect/http/Headers"
import { BadRequest } from "./Problems.ts"

/** The ETag of a version. */
export const etagOf = (version: string): string => `"${version}"`

/** The version in an ETag. Any other text stays as it is. */
export const versionOf = (etag: string): string => etag.replace(/^(?:W\/)?"(.*)"$/, "$1")

/** Whether an `If-Match` or an `If-None-Match` names a version. */
export const matches = (etags: string, version: string): boolean =>
  etags === "*" || etags.split(",").some((etag) => versionOf(etag.trim()) === version)

/** Whether a method only reads. */
export const isRead = (method: string): boolean => method === "GET" || method === "HEAD"

const preconditions = ["if-match", "if-none-match", "if-unmodified-since"]

/** Refuses a conditional write. With 412, a client would read the key again and retry for ever. */
export const checkWrite = (method: string, headers: Headers): BadRequest | undefined => {
  const name = isRead(method) ? undefined : preconditions.find((header) => header in headers)
  if (name === undefined) return undefined
  const detail = `${name}: there is no compare-and-set, because other nodes take writes concurrently; nothing was written`
  return new BadRequest({ detail })
}

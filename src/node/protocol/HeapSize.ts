/** Estimates how much of V8's heap parsed JSON takes, for whoever bounds a batch of it. */
import { Printed } from "./JsonText.ts"

/** About what V8 takes for an array or an object, however small. */
const containerBytes = 64

/** The size of a part that is not printed yet is unknown. Most are a page, and none is much more than a megabyte. */
const printedBytes = 256 * 1024

/** Roughly the bytes of a value, or of the body of a message. */
export const of = (json: unknown): number => {
  if (typeof json !== "object" || json === null) return typeof json === "string" ? json.length : 8
  if (json instanceof Printed) return printedBytes
  let bytes = containerBytes
  for (const member of Array.isArray(json) ? json : Object.values(json)) bytes += of(member)
  return bytes
}

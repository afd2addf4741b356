/** Estimates how much of V8's heap parsed JSON takes, so that callers can limit the memory of a batch. */
import { Printed } from "./JsonText.ts"

/** About what V8 takes for an array or an object, however small. */
const containerBytes = 64

/**
 * The size that is assumed for a {@link Printed} part, whose real size is unknown until it is printed. Most such parts
 * are one page of results or one pull response, and none is much larger than a megabyte.
 */
const printedBytes = 256 * 1024

/** Estimates the heap bytes of a value, or of the body of a message. */
export const of = (json: unknown): number => {
  if (typeof json !== "object" || json === null) return typeof json === "string" ? json.length : 8
  if (json instanceof Printed) return printedBytes
  let bytes = containerBytes
  for (const member of Array.isArray(json) ? json : Object.values(json)) bytes += of(member)
  return bytes
}

/** Estimates how much of V8's heap a message takes, so that callers can limit the memory of a batch. */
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

/** Like {@link of}, for what a user's schema has decoded. That may have bytes, a `Map`, a `Set`, or a cycle. */
export const ofDecoded = (message: object): number => {
  let bytes = 0
  // The loop also visits the objects that it adds, and each only once.
  const objects = new Set([message])
  for (const one of objects) {
    bytes += containerBytes
    if (ArrayBuffer.isView(one)) bytes += one.byteLength
    else {
      const members: Iterable<unknown> = one instanceof Map || one instanceof Set ? one : Object.values(one)
      for (const member of members) {
        if (typeof member === "object" && member !== null) objects.add(member)
        else bytes += of(member)
      }
    }
  }
  return bytes
}

/**
 * How deep a value nests. Most walks over a value are recursive, and one that nests many thousands deep would exhaust the stack.
 */

/** Whether arrays and objects nest at most this deep in a value: `[]` has depth 1. It recurses no deeper than that itself. */
export const nestsWithin = (value: unknown, depth: number): boolean => {
  if (typeof value !== "object" || value === null) return true
  if (depth === 0) return false
  for (const member of Array.isArray(value) ? value : Object.values(value)) {
    if (!nestsWithin(member, depth - 1)) return false
  }
  return true
}

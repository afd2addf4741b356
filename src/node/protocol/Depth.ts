/**
 * The nesting depth of a value. Most traversals are recursive, so a value nested many thousands deep would overflow the
 * stack.
 */

/** How deep arrays and objects may nest in one value. */
export const maxDepth = 1000

/**
 * Whether arrays and objects nest at most `depth` deep in a value: `[]` has depth 1. The check itself recurses no
 * deeper than that.
 */
export const nestsWithin = (value: unknown, depth: number): boolean => {
  if (typeof value !== "object" || value === null) return true
  if (depth === 0) return false
  for (const member of Array.isArray(value) ? value : Object.values(value)) {
    if (!nestsWithin(member, depth - 1)) return false
  }
  return true
}

/**
 * Binary search in sorted arrays.
 */

/**
 * The index of the first element for which `holds` is true, or the length if there is none. `holds` must be false up to
 * some index, and true from there on.
 */
export const firstIndexWhere = <A>(sorted: ArrayLike<A>, holds: (element: A) => boolean): number => {
  let low = 0
  let high = sorted.length
  while (low < high) {
    const middle = (low + high) >>> 1
    const element = sorted[middle]
    if (element !== undefined && holds(element)) high = middle
    else low = middle + 1
  }
  return low
}

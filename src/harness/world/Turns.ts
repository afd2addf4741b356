/**
 * Whose turn it is: the place whose client makes the next request.
 */
import type * as Random from "effect/Random"

/** Chooses one of the places that are free; undefined if none is. */
export type Turns = (isFree: (place: number) => boolean) => number | undefined

/** The first free place from `turn` on, or else the first free one at all, among those from `start` to before `end`. */
const firstFree = (
  isFree: (place: number) => boolean,
  turn: number,
  start: number,
  end: number
): number | undefined => {
  for (let place = Math.max(start, turn); place < end; place++) if (isFree(place)) return place
  for (let place = start; place < end; place++) if (isFree(place)) return place
  return undefined
}

/** One of so many places after the other, so that each has the same share. */
export const even = (count: number): Turns => {
  let turn = 0
  return (isFree) => {
    const place = firstFree(isFree, turn, 0, count)
    if (place !== undefined) turn = place + 1
    return place
  }
}

/**
 * Jepsen's way. Places form pools of `size`, of which one is drawn. The turn goes round all places and the nemesis, one step a request.
 * A turn outside the pool falls to the pool's first free place, so the first place has the largest share.
 */
export const jepsen = (count: number, size: number, random: Random.Random): Turns => {
  const pools = Math.ceil(count / size)
  let turn = 0
  return (isFree) => {
    const drawn = Math.floor(random.nextDoubleUnsafe() * pools)
    for (let tried = 0; tried < pools; tried++) {
      const start = ((drawn + tried) % pools) * size
      const place = firstFree(isFree, turn, start, Math.min(start + size, count))
      if (place === undefined) continue
      turn = (turn + 1) % (count + 1)
      return place
    }
    return undefined
  }
}

/**
 * Client scheduling: picks the slot whose client makes the next request.
 */
import type * as Random from "effect/Random"

/** Picks an idle slot; undefined if all are busy. */
export type SlotPicker = (isIdle: (slot: number) => boolean) => number | undefined

/** The first idle slot in [`start`, `end`), searching from `cursor` and wrapping around. */
const firstIdle = (
  isIdle: (slot: number) => boolean,
  cursor: number,
  start: number,
  end: number
): number | undefined => {
  for (let slot = Math.max(start, cursor); slot < end; slot++) if (isIdle(slot)) return slot
  for (let slot = start; slot < end; slot++) if (isIdle(slot)) return slot
  return undefined
}

/** Round robin over `count` slots, so that all get the same number of requests. */
export const roundRobin = (count: number): SlotPicker => {
  let cursor = 0
  return (isIdle) => {
    const slot = firstIdle(isIdle, cursor, 0, count)
    if (slot !== undefined) cursor = slot + 1
    return slot
  }
}

/**
 * Jepsen's scheduling. Slots form pools of `size`, and each request picks a random pool. A cursor cycles through all
 * slots plus the nemesis, one step per request. A cursor outside the pool falls back to the pool's first idle slot, so
 * that slot gets the most requests.
 */
export const jepsen = (count: number, size: number, random: Random.Random): SlotPicker => {
  const pools = Math.ceil(count / size)
  let cursor = 0
  return (isIdle) => {
    const drawn = Math.floor(random.nextDoubleUnsafe() * pools)
    for (let tried = 0; tried < pools; tried++) {
      const start = ((drawn + tried) % pools) * size
      const slot = firstIdle(isIdle, cursor, start, Math.min(start + size, count))
      if (slot === undefined) continue
      cursor = (cursor + 1) % (count + 1)
      return slot
    }
    return undefined
  }
}

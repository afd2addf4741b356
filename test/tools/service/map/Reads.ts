/**
 * `map_get` and `map_list` of random keys, in a large map and in one with a tenth of its keys.
 */
import * as Effect from "effect/Effect"
import type { Request, Sent } from "../../../../src/service/map/Messages.ts"
import { LoneMap } from "../../../service/map/LoneMap.ts"
import { formatNumber, median } from "../../Results.ts"
import { keyOf, put, scaled, type Scenario, shuffled, timeCpuMs } from "./Scenario.ts"

const keyCounts = { small: 100_000, large: 1_000_000 }

/** The two maps take turns, so that other work on the machine slows both. */
const turns = 9

/** A turn takes at least this many reads, so that it outlasts a tick of the kernel. */
const minReadsPerTurn = 2000

const fill = (count: number) => {
  const map = new LoneMap("reads")
  const order = shuffled(count, 0)
  for (const index of order) put(map, index, 0)
  return { map, order: shuffled(count, 1) }
}

interface Read {
  readonly request: (key: string) => Request
  readonly isRight: (reply: Sent | undefined) => boolean
}

const get: Read = {
  request: (key) => ({ type: "map_get", key }),
  isRight: (reply) => reply?.type === "map_get_ok" && reply.entry !== null
}

const list: Read = {
  request: (key) => ({ type: "map_list", prefix: key.slice(0, -1) }),
  isRight: (reply) => reply?.type === "map_list_ok" && reply.entries.length === 10
}

const timeUs = ({ map, order }: ReturnType<typeof fill>, { isRight, request }: Read, turn: number, count: number) => {
  const requests = Array.from({ length: count }, (_, index) =>
    request(keyOf(order[(turn * count + index) % order.length] ?? 0))
  )
  const elapsedMs = timeCpuMs(() => {
    for (const one of requests) if (!isRight(map.ask(one))) throw new Error(`${JSON.stringify(one)} has a wrong reply`)
  })
  return (1000 * elapsedMs) / count
}

export const reads: Scenario = {
  name: "reads",
  rows: ({ scale }) => {
    const [small, large] = [keyCounts.small, keyCounts.large].map((count) => formatNumber(scaled(count, scale)))
    return [
      { id: "getUs", label: `processor µs for a get among ${small} keys` },
      { id: "get", label: `among ${large}, × that` },
      { id: "listUs", label: `processor µs for a list of 10 keys among ${small}` },
      { id: "list", label: `among ${large}, × that` }
    ]
  },
  run: ({ scale }) =>
    Effect.sync(() => {
      const small = fill(scaled(keyCounts.small, scale))
      const large = fill(scaled(keyCounts.large, scale))
      const readsPerTurn = Math.max(minReadsPerTurn, scaled(20_000, scale))
      const compare = (read: Read) => {
        const pairs = Array.from({ length: turns }, (_, turn) => ({
          smallUs: timeUs(small, read, turn, readsPerTurn),
          largeUs: timeUs(large, read, turn, readsPerTurn)
        }))
        return [
          median(pairs.map(({ smallUs }) => smallUs)),
          median(pairs.map(({ largeUs, smallUs }) => largeUs / smallUs))
        ] as const
      }
      const [getUs, getRatio] = compare(get)
      const [listUs, listRatio] = compare(list)
      return { getUs, get: getRatio, listUs, list: listRatio }
    })
}

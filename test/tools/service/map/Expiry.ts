/**
 * The steps of a map whose keys all expire in the same millisecond, until nothing is left of them.
 */
import * as Effect from "effect/Effect"
import { sumAll } from "effect/Number"
import type { Request } from "../../../../src/service/map/Messages.ts"
import { tableOf } from "../../../../src/service/map/State.ts"
import type { Input } from "../../../../src/node/runtime/parts/Component.ts"
import { LoneMap } from "../../../service/map/LoneMap.ts"
import { formatNumber, quantile } from "../../Results.ts"
import { advance, heapMB, put, scaled, type Scenario, shuffled, timeCpuMs } from "./Scenario.ts"

const keyCount = 1_000_000
const ttlMs = 60_000

/** A list has to skip the keys that have expired and are still held, so it is among the steps. */
const ticksPerList = 20
const list: Input<Request> = {
  _tag: "Received",
  from: "c0",
  to: "n0",
  id: 1,
  isReply: false,
  message: { type: "map_list" }
}

/** A step, with its records as the journal prints them. */
const timeStepMs = (map: LoneMap, input: Input<Request>): number =>
  timeCpuMs(() => {
    const before = map.state
    map.step(input)
    JSON.stringify(map.component.persistence?.added(before, map.state))
  })

export const expiry: Scenario = {
  name: "expiry",
  rows: ({ scale }) => [
    {
      id: "longestMs",
      label: `processor ms of the longest step, with ${formatNumber(scaled(keyCount, scale))} keys that expire together`
    },
    { id: "p99Ms", label: "of the step at p99" },
    { id: "totalSeconds", label: "processor seconds of all steps, until nothing is left" },
    { id: "leftMB", label: "MB of heap that are left" }
  ],
  run: ({ scale }) =>
    Effect.sync(() => {
      const count = scaled(keyCount, scale)
      const map = new LoneMap("expiry")
      const emptyMB = heapMB()
      for (const index of shuffled(count, 0)) put(map, index, 0, ttlMs)
      advance(map, ttlMs)
      if (tableOf(map.state).size !== count) throw new Error("keys have expired early")
      // The garbage of the puts is not that of the steps.
      heapMB()
      const stepsMs: Array<number> = []
      for (let tick = 0; tableOf(map.state).keys.slots.size > 0; tick++) {
        if (map.dueMs === Infinity) throw new Error("expired keys are held for ever")
        map.nowMs = Math.max(map.nowMs, map.dueMs)
        stepsMs.push(timeStepMs(map, { _tag: "Tick" }))
        if (tick % ticksPerList === 0) stepsMs.push(timeStepMs(map, list))
      }
      const leftMB = heapMB() - emptyMB
      // This also keeps the map from being collected before it is measured.
      if (tableOf(map.state).keys.counts.expiries !== count) throw new Error("not every key has expired once")
      return {
        longestMs: quantile(stepsMs, 1),
        p99Ms: quantile(stepsMs, 0.99),
        totalSeconds: sumAll(stepsMs) / 1000,
        leftMB
      }
    })
}

/**
 * The processor time for a small difference, at one size and at ten times that.
 */
import * as Effect from "effect/Effect"
import { partitionableServers } from "../../../nats/Servers.ts"
import * as Nodes from "../Nodes.ts"
import { cpuMs } from "../Usage.ts"
import { dataFolder } from "./Journals.ts"
import { formatScaled, type Options, scaled, type Scenario, settle, untilRepaired } from "./Scenario.ts"

const missing = 10
const smallCount = 20_000
const largeCount = 200_000

/** The two nodes start on either side of a partition, so that their start-up is over when the repair begins. */
const repair = Effect.fnUntraced(function* (valueCount: number, options: Options) {
  const { dist } = options
  const { cut, heal, urls } = yield* partitionableServers
  yield* cut
  const data = yield* dataFolder({ holder: valueCount, behind: valueCount - missing })
  const pids = [
    yield* Nodes.serve({ dist, data, url: urls[0], name: "holder" }),
    yield* Nodes.serve({ dist, data, url: urls[1], name: "behind" })
  ]
  const near = yield* Nodes.client(urls[0])
  const far = yield* Nodes.client(urls[1])
  const ready = Effect.all([near.untilReady(["holder"], valueCount), far.untilReady(["behind"], valueCount - missing)])
  yield* settle(ready, pids, options)

  const beforeMs = cpuMs(pids)
  yield* heal
  const { timeouts } = yield* untilRepaired({ client: far, name: "behind", valueCount }, pids, options)
  return { cpuMs: cpuMs(pids) - beforeMs, timeouts }
}, Effect.scoped)

export const difference: Scenario = {
  name: "difference",
  rows: (options) => [
    {
      id: "smallMs",
      label: `two sets of ${formatScaled(smallCount, options)} differ in ${missing}: processor ms of both nodes`
    },
    {
      id: "largeMs",
      label: `two sets of ${formatScaled(largeCount, options)} differ in ${missing}: processor ms of both nodes`
    },
    { id: "ratio", label: "the larger ÷ the smaller" }
  ],
  run: Effect.fnUntraced(function* (options) {
    const small = yield* repair(scaled(smallCount, options), options)
    const large = yield* repair(scaled(largeCount, options), options)
    return {
      smallMs: small.cpuMs,
      largeMs: large.cpuMs,
      ratio: large.cpuMs / small.cpuMs,
      timeouts: small.timeouts + large.timeouts
    }
  })
}

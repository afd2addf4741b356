/**
 * A node returns or joins, and catches up with one holder: how long either is silent, and the holder's memory.
 */
import * as Effect from "effect/Effect"
import * as Nodes from "../Nodes.ts"
import { natsServer } from "../Processes.ts"
import type { Row } from "../Benchmark.ts"
import { trackMemory } from "../Usage.ts"
import { dataFolder } from "./Journals.ts"
import { formatScaled, type Options, scaled, type Scenario, settle, untilRepaired } from "./Scenario.ts"
import { trackSilence } from "./Silence.ts"

const catchUp = Effect.fnUntraced(function* (valueCount: number, missing: number, options: Options) {
  const { url } = yield* natsServer()
  const data = yield* dataFolder({ holder: valueCount, ...(missing < valueCount && { behind: valueCount - missing }) })
  const client = yield* Nodes.client(url)
  const gcPauseMs = { holder: 0, behind: 0 }
  const serve = (name: keyof typeof gcPauseMs) => {
    const onGcPause = (pauseMs: number) => (gcPauseMs[name] = Math.max(gcPauseMs[name], pauseMs))
    return Nodes.serve({ dist: options.dist, url, data, name, onGcPause })
  }
  const holder = yield* serve("holder")
  yield* settle(client.untilReady(["holder"], valueCount), [holder], options)

  gcPauseMs.holder = 0
  const memory = trackMemory(holder)
  const holderSilenceMs = yield* trackSilence(client, "holder", holder)
  const behind = yield* serve("behind")
  const behindSilenceMs = yield* trackSilence(client, "behind", behind)
  const outcome = yield* untilRepaired({ client, name: "behind", valueCount }, [holder, behind], options)
  return {
    ...outcome,
    holderSilenceMs: holderSilenceMs(),
    behindSilenceMs: behindSilenceMs(),
    holderGcMs: gcPauseMs.holder,
    behindGcMs: gcPauseMs.behind,
    beforeMiB: memory.beforeMiB,
    memoryRatio: memory.peakMiB() / memory.beforeMiB
  }
})

const catchUpRows = (situation: string, node: string): ReadonlyArray<Row> => [
  { id: "seconds", label: `${situation}: seconds from its start until it has all` },
  { id: "holderSilenceMs", label: "longest silence of the holder, processor ms" },
  { id: "behindSilenceMs", label: `longest silence of the ${node}, processor ms` },
  { id: "holderGcMs", label: "longest garbage collection of the holder, wall ms" },
  { id: "behindGcMs", label: `longest garbage collection of the ${node}, wall ms` }
]

const returningSet = { valueCount: 130_000, missing: 3000 }

export const returning: Scenario = {
  name: "return",
  rows: (options) =>
    catchUpRows(
      `a node lacks ${formatScaled(returningSet.missing, options)} of ${formatScaled(returningSet.valueCount, options)}`,
      "returning node"
    ),
  run: (options) => catchUp(scaled(returningSet.valueCount, options), scaled(returningSet.missing, options), options)
}

const joinedCount = 1_000_000

export const joining: Scenario = {
  name: "join",
  rows: (options) => [
    ...catchUpRows(`a node joins ${formatScaled(joinedCount, options)}`, "joiner"),
    { id: "beforeMiB", label: "resident MiB of the holder before the join" },
    { id: "memoryRatio", label: "its peak during the join ÷ that" }
  ],
  run: (options) => catchUp(scaled(joinedCount, options), scaled(joinedCount, options), options)
}

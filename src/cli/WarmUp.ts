/**
 * A short trial before a busy one, against a stand-in that answers at once.
 *
 * V8 compiles the network and the clients during their first few thousand requests. That holds answers up for some ms, which would be
 * counted against the nodes. At a low rate it is spread too thinly to be worth the wait.
 */
import { execPath } from "node:process"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import { defaults } from "../harness/drivers/Scenario.ts"
import { echo } from "../harness/workload/Echo.ts"
import * as ProcessRun from "../harness/drivers/process/ProcessRun.ts"
import * as Optimiser from "./Optimiser.ts"

/** From so many requests a second on, a trial is busy. */
const busy = 500

/** How long each stand-in is asked, in ms. The first only shows V8 how a trial ends, which would make it discard what it has compiled. */
const rounds = [100, 1200]

const standIn = `require("node:readline").createInterface(process.stdin).on("line", (line) => {
  const { src, dest, body } = JSON.parse(line)
  const reply = { type: body.type + "_ok", echo: body.echo, in_reply_to: body.msg_id }
  console.log(JSON.stringify({ src: dest, dest: src, body: reply }))
})`

/** Warms up for a trial at this rate, and returns what the stand-in was asked. If that fails, the trial only begins cold. */
export const before = Effect.fnUntraced(function* (rate: number) {
  if (rate < busy) return []
  const histories = yield* Effect.forEach(rounds, (time_limit) =>
    ProcessRun.run({
      file: execPath,
      args: ["--eval", standIn],
      folder: ".",
      log: constVoid,
      nodes: ["n0"],
      clients: 4,
      workload: echo,
      scenario: { ...defaults, node_count: 1, latency: 0, nemesis: [], rate: 20_000, time_limit, quiet: 0 }
    })
  )
  // V8 would otherwise optimise the rest in the first seconds of the trial.
  yield* Optimiser.putOff
  return histories.flatMap(({ operations }) => operations)
})

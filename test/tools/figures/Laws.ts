/**
 * Theory compared with measurement: meetings against their cost model.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Forecast from "../../../src/harness/planning/Forecast.ts"
import { profiles } from "../../../src/node/gossip/Settings.ts"
import { standard } from "../../harness/drivers/simulation/Standard.ts"
import * as Picture from "./Picture.ts"
import * as Sample from "./Sample.ts"

const clusterSizes = [5, 10, 25, 50, 100, 200, 500]

/** Plots the messages of the profile `fast` at many cluster sizes, predicted and measured. */
export const draw = Effect.fnUntraced(function* (folder: string) {
  const compared = yield* Effect.forEach(
    clusterSizes,
    Effect.fnUntraced(function* (node_count) {
      yield* Console.error(`meetings of ${node_count} nodes`)
      const sample = yield* Sample.take({ profile: "fast", scenario: { node_count }, seeds: node_count < 100 ? 5 : 2 })
      return { node_count, sample, forecast: Forecast.of({ ...standard, node_count }, profiles.fast) }
    })
  )
  yield* Picture.write(`${folder}/meetings.svg`, {
    title: `Meetings every ${profiles.fast.meeting_ms} ms at 100 requests a second: messages per request`,
    x: { name: "nodes", log: true },
    y: { name: "messages per request", log: true },
    series: [
      {
        name: "formula",
        as: "law",
        points: compared.map(({ forecast, node_count }) => ({ x: node_count, y: forecast.messages }))
      },
      {
        name: "measured",
        as: "dots",
        points: compared.map(({ node_count, sample }) => ({ x: node_count, y: sample.messages.mean }))
      }
    ]
  })
})

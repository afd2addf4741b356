/**
 * Simulates a run for the playground, and converts it to the data that the page shows.
 */
import * as Effect from "effect/Effect"
import * as Report from "../checker/Report.ts"
import { headline } from "../report/recording/Headline.ts"
import { record } from "../report/recording/Recorder.ts"
import { type Columns, pack } from "../report/recording/Recording.ts"
import * as Run from "../drivers/simulation/Run.ts"
import type * as Scenario from "../drivers/Scenario.ts"
import { play } from "../drivers/Script.ts"
import { broadcast } from "../workload/Broadcast.ts"
import type { Play } from "./Address.ts"
import * as Flags from "./Flags.ts"
import * as Limits from "./Limits.ts"
import { parts } from "./Node.ts"
import { applyScript } from "../drivers/ActionScript.ts"

/** The result of a simulation, as the page needs it. */
export interface RunData {
  readonly columns: Columns
  /** When clients started, in µs since the start of the run. The times in a script are relative to it. */
  readonly clientStartUs: number
  /** When clients stop and all faults end, in ms since clients started. */
  readonly timeLimitMs: number
  /** The texts of the messages. */
  readonly texts: ReadonlyArray<string>
  readonly headline: string
}

const toRunData = (scenario: Scenario.Scenario, history: Report.BroadcastReport["history"]): RunData => {
  const report = Report.assessBroadcast(scenario, broadcast, history)
  const recording = record(report)
  const clientStartUs = Math.round(1000 * (history.lastRequestsAt - scenario.quiet - scenario.time_limit))
  return {
    // Extend the recording until clients stop, because the user can add actions until then.
    columns: pack({ ...recording, end: Math.max(recording.end, clientStartUs + 1000 * scenario.time_limit) }),
    clientStartUs,
    timeLimitMs: scenario.time_limit,
    texts: recording.messages.map(({ id }) => history.transmissions[id]?.text ?? ""),
    headline: headline(report, recording)
  }
}

/** Simulates a run, or fails if its flags or script are invalid. `progress` is called with the fraction completed. */
export const simulate = Effect.fnUntraced(function* (inputs: Play, progress: (share: number) => Effect.Effect<void>) {
  const { node, scenario: unscripted } = yield* Flags.read(inputs.flags)
  yield* Limits.checkScenario(unscripted, inputs)
  const scenario = yield* applyScript(unscripted, inputs.script)
  const durationMs = scenario.time_limit + scenario.quiet
  const run = yield* Run.start({ scenario, parts: parts(node), workload: broadcast }, ({ at }) =>
    progress(at / durationMs)
  )
  const history = yield* play(run, scenario)
  yield* Limits.checkHistory(history, inputs)
  return toRunData(scenario, history)
}, Effect.scoped)

/**
 * Simulates a run for the playground, and makes of it what a page shows.
 */
import * as Effect from "effect/Effect"
import { parts } from "../../gossip/Parts.ts"
import * as Report from "../checker/Report.ts"
import { gist } from "../report/recording/Headline.ts"
import { record } from "../report/recording/Recorder.ts"
import { type Columns, pack } from "../report/recording/Recording.ts"
import * as Run from "../drivers/simulation/Run.ts"
import type * as Scenario from "../drivers/Scenario.ts"
import { play } from "../drivers/Script.ts"
import { broadcast } from "../workload/Broadcast.ts"
import type { Play } from "./Address.ts"
import * as Flags from "./Flags.ts"
import { applyScript } from "./Script.ts"

/** A run, or what has happened in it so far. */
export interface Shown {
  readonly columns: Columns
  /** When clients began, in µs since the start. The times of a script count from then. */
  readonly begin: number
  /** The texts of the messages. */
  readonly texts: ReadonlyArray<string>
  readonly gist: string
}

const show = (scenario: Scenario.Scenario, history: Report.BroadcastReport["history"]): Shown => {
  const report = Report.assessBroadcast(scenario, broadcast, history)
  const recording = record(report)
  const begin = Math.round(1000 * (history.lastRequestsAt - scenario.quiet - scenario.time_limit))
  return {
    // Something may yet be done until clients stop.
    columns: pack({ ...recording, end: Math.max(recording.end, begin + 1000 * scenario.time_limit) }),
    begin,
    texts: recording.messages.map(({ id }) => history.transmissions[id]?.text ?? ""),
    gist: gist(report, recording)
  }
}

/** Simulates a run. Fails if it is impossible. `progress` is called with the share of it that is done. */
export const simulate = Effect.fnUntraced(function* (
  { flags, script }: Play,
  progress: (share: number) => Effect.Effect<void>
) {
  const { node, scenario: unattended } = yield* Flags.read(flags)
  const scenario = yield* applyScript(unattended, script)
  const length = scenario.time_limit + scenario.quiet
  const run = yield* Run.start({ scenario, parts: parts(node), workload: broadcast }, ({ at }) => progress(at / length))
  return show(scenario, yield* play(run, scenario))
}, Effect.scoped)

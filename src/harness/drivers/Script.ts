/**
 * What is done to a run at given times: faults and requests of a scenario, as if by hand.
 */
import * as Effect from "effect/Effect"
import type { InvalidOptions } from "../world/ClusterError.ts"
import type { Operation } from "../history/History.ts"
import type { Run } from "./VirtualRun.ts"
import type { Scenario, TimedFault } from "./Scenario.ts"

/** Something that is done to a run at a time, in ms since clients began. */
interface Act {
  readonly at: number
  readonly perform: Effect.Effect<void, InvalidOptions>
}

/** The acts of a scenario in their order. Of those at one time, the faults come first, in the order listed. */
const acts = <Op extends Operation, E>(run: Run<Op, E>, { faults, requests = [] }: Scenario): ReadonlyArray<Act> => {
  const begun = new Map<TimedFault, Effect.Effect<void>>()
  const all = [
    ...faults.flatMap((timed): ReadonlyArray<Act> => [
      { at: timed.from, perform: Effect.map(run.inflict(timed.fault), ({ end }) => void begun.set(timed, end)) },
      { at: timed.to, perform: Effect.suspend(() => begun.get(timed) ?? Effect.void) }
    ]),
    ...requests.map(({ at, node, request }): Act => ({ at, perform: run.ask(node, request) }))
  ]
  return all.toSorted((a, b) => a.at - b.at)
}

/** Does to a run what its scenario says, each thing at its time, and lets it end. */
export const play = Effect.fnUntraced(function* <Op extends Operation, E>(run: Run<Op, E>, scenario: Scenario) {
  for (const { at, perform } of acts(run, scenario)) {
    yield* run.advance(at)
    if (yield* run.isOver) break
    yield* perform
  }
  return yield* run.finish
})

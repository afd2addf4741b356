/**
 * Applies the scripted faults and requests of a scenario to a run, through the same interface as manual control.
 */
import * as Effect from "effect/Effect"
import type { InvalidOptions } from "../world/ClusterError.ts"
import type { Operation } from "../history/History.ts"
import type { Run } from "./VirtualRun.ts"
import type { Scenario, TimedFault } from "./Scenario.ts"

/** What a script needs of a run, in real or in virtual time. */
export type Player<Op extends Operation, E> = Pick<Run<Op, E>, "advance" | "ask" | "finish" | "inflict" | "isOver">

type Scripted = Pick<Scenario, "faults" | "requests">

/** A scripted action, at a time in ms since the start of the workload. */
interface Action {
  readonly at: number
  readonly perform: Effect.Effect<void, InvalidOptions>
}

/** The actions of a scenario in time order. At equal times, faults come first, in the order listed. */
const actionsOf = <Op extends Operation, E>(
  run: Player<Op, E>,
  { faults, requests = [] }: Scripted
): ReadonlyArray<Action> => {
  const healers = new Map<TimedFault, Effect.Effect<void>>()
  const all = [
    ...faults.flatMap((timed): ReadonlyArray<Action> => [
      { at: timed.from, perform: Effect.map(run.inflict(timed.fault), ({ end }) => void healers.set(timed, end)) },
      { at: timed.to, perform: Effect.suspend(() => healers.get(timed) ?? Effect.void) }
    ]),
    ...requests.map(({ at, node, request }): Action => ({ at, perform: run.ask(node, request) }))
  ]
  return all.toSorted((a, b) => a.at - b.at)
}

/** Performs each scripted action at its time, and then runs to the end. */
export const play = Effect.fnUntraced(function* <Op extends Operation, E>(run: Player<Op, E>, scenario: Scripted) {
  for (const { at, perform } of actionsOf(run, scenario)) {
    yield* run.advance(at)
    if (yield* run.isOver) break
    yield* perform
  }
  return yield* run.finish
})

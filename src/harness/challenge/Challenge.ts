/**
 * The challenges of Gossip Glomers, for the tests of your nodes. `--challenge` runs the same challenges.
 *
 * @module
 * @since 0.14.0
 */
import * as Effect from "effect/Effect"
import * as Struct from "effect/Struct"
import { list } from "../../node/text/Words.ts"
import type { Report } from "../checker/Report.ts"
import type { Scenario } from "../drivers/Scenario.ts"
import * as Simulation from "../drivers/simulation/Simulation.ts"
import type { Outcome } from "../report/ChallengeText.ts"
import * as Workloads from "../workload/Workloads.ts"
import { InvalidOptions } from "../world/ClusterError.ts"
import * as Pass from "./Pass.ts"
import { type Challenge, challenges, scenarioOf } from "./Table.ts"

export type { Measured, Outcome } from "../report/ChallengeText.ts"
export { type Challenge, challenges, type Limit, scenarioOf } from "./Table.ts"

/**
 * The challenge and the nodes. The seed and the topology leave a challenge intact; their defaults are a scenario's.
 *
 * @category models
 * @since 0.14.0
 */
export interface Options<A, E, R>
  extends Pick<Simulation.Options<A, E, R>, "parts">, Partial<Pick<Scenario, "seed" | "topology">> {
  /** One part of a challenge, such as `3d`. */
  readonly name: string
}

/**
 * The outcome of a challenge, and the report on its run. If the second run of 3d fails, the report is on that run.
 *
 * @category models
 * @since 0.14.0
 */
export interface Result extends Outcome {
  readonly report: Report<Scenario>
}

const simulate = <A, E, R>(
  challenge: Challenge,
  options: Options<A, E, R>
): Simulation.Simulated<{ readonly report: Report<Scenario> }, E, R> => {
  const { parts } = options
  const scenario = { ...scenarioOf(challenge), ...Struct.pick(options, ["seed", "topology"]) }
  const simulated: Simulation.Simulated<Report<Scenario>, E, R> = challenge.workload === "broadcast"
    ? Simulation.simulate({ scenario, parts })
    : Workloads.workloads[challenge.workload]((make) =>
        Simulation.simulate({ scenario, parts, workload: make(Struct.pick(challenge, ["consistencyModels"])) })
      )
  return Effect.map(simulated, (report) => ({ report }))
}

/**
 * Simulates a challenge. Fails only if the nodes cannot start, or if there is no such challenge.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import { Challenge, Gossip } from "maelstrom-gossip"
 *
 * const { passed } = await Effect.runPromise(Challenge.run({ name: "3c", parts: Gossip.Gossip.layer }))
 * assert.equal(passed, true)
 * ```
 *
 * @category running
 * @since 0.14.0
 */
export const run = <A, E, R>(options: Options<A, E, R>): Simulation.Simulated<Result, E, R> =>
  Effect.gen(function* () {
    const challenge = challenges.find(({ name }) => name === options.name)
    if (challenge === undefined) {
      const names = challenges.map(({ name }) => name).toSorted()
      return yield* new InvalidOptions({ message: `name: must be ${list(names, "or")}, not ${options.name}` })
    }
    const first = yield* simulate(challenge, options)
    const decided = yield* Pass.decide(challenge, first, (second) => simulate(second, options))
    return { ...decided.outcome, ...decided.run }
  })

/**
 * The limits of a run in the playground. A link may ask for anything, and a tab that draws too much stops responding.
 */
import * as Effect from "effect/Effect"
import { number } from "../../node/text/Words.ts"
import type { Scenario } from "../drivers/Scenario.ts"
import type { History } from "../history/History.ts"
import { InvalidOptions } from "../world/ClusterError.ts"
import { commandOf, type Play } from "./Address.ts"

/** The largest cluster. */
export const maxNodes = 200

const maxRequests = 10_000
const maxMessages = 500_000

const refuseAbove = (limit: number, count: number, what: string, play: Play): Effect.Effect<void, InvalidOptions> =>
  count <= limit
    ? Effect.void
    : Effect.fail(
        new InvalidOptions({
          message: `This run has ${number(count)} ${what}, and the playground shows at most ${number(limit)}. This command runs it: ${commandOf(play)}`
        })
      )

/** Refuses a scenario that is certain to be too large, before it is simulated. */
export const checkScenario = (
  { node_count, rate, time_limit }: Scenario,
  play: Play
): Effect.Effect<void, InvalidOptions> =>
  Effect.andThen(
    refuseAbove(maxNodes, node_count, "nodes", play),
    refuseAbove(maxRequests, Math.round((rate * time_limit) / 1000), "requests", play)
  )

/** Refuses a run that has turned out too large to draw. */
export const checkHistory = ({ transmissions }: History, play: Play): Effect.Effect<void, InvalidOptions> =>
  refuseAbove(maxMessages, transmissions.length, "messages", play)

/**
 * The challenges of Gossip Glomers with which a search compares a failing run. A node that was written for a challenge
 * may rely on its settings.
 */
import { type Challenge, challenges, scenarioOf } from "../challenge/Table.ts"
import { fromScenario, type Script } from "./Script.ts"
import type { Settings } from "./Swarm.ts"
import type { Failure } from "./Trial.ts"

/** The run that `test` makes with the command of a challenge. */
export const toScript = (challenge: Challenge): Script => fromScenario(challenge.workload, scenarioOf(challenge))

/**
 * 3c is 3b with faults, and 6c is 6b with a stronger model. From each pair, this accepts only the challenge that
 * matches the script's faults or consistency models. 3e and 5c only repeat the commands of 3d and 5b.
 */
const fits = ({ name }: Challenge, { consistency_models = [], faults }: Script): boolean =>
  name !== "3e" &&
  name !== "5c" &&
  name !== (faults.length === 0 ? "3c" : "3b") &&
  name !== (consistency_models.every((model) => model === "read-uncommitted") ? "6c" : "6b")

/** The challenges for which the nodes of a failing run may have been written, the most likely first. */
export const candidatesFor = (failure: Failure, fixed: Settings): ReadonlyArray<Challenge> => {
  const { cause, hasServerMessages, hasSilence = false, script } = failure
  if (fixed.publish === true) return []
  const all = challenges.filter((one) => one.workload === script.workload && fits(one, script))
  const chosen = all.filter(({ node_count }) => node_count === fixed.node_count)
  if (chosen.length > 0) return chosen
  // Most bugs vanish on a single node. So consider a single-node challenge only if the nodes never tried to
  // communicate.
  const mayNeedOne = !hasServerMessages && !hasSilence
  // A large cluster may pass only because its redundancy hides the effect of faults. So consider the other multi-node
  // challenges only if faults do not explain the failure: there were none, a process failed, or a node wrote to an
  // unknown destination.
  const mayNeedMany = script.faults.length === 0 || hasSilence || cause !== undefined
  return all.filter(
    ({ node_count }, index) =>
      index === 0 || (fixed.node_count === undefined && (node_count === 1 ? mayNeedOne : mayNeedMany))
  )
}

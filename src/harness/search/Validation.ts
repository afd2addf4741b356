/**
 * Validates a script before it runs, so that errors refer to the fields of the script, not of its scenario.
 */
import * as Effect from "effect/Effect"
import { names as serviceNames } from "../../node/kv/Services.ts"
import * as Validation from "../drivers/Validation.ts"
import type { Operation } from "../history/History.ts"
import { defaultId } from "../history/Inputs.ts"
import type { Workload } from "../workload/Workload.ts"
import { InvalidOptions } from "../world/ClusterError.ts"
import * as NodeNames from "../world/nodes/NodeNames.ts"
import { type Script, toScenario } from "./Script.ts"

/** Fails if the script is of another workload, or has an invalid node name, request, fault or fate. */
export const validate = Effect.fnUntraced(function* <Op extends Operation>(script: Script, workload: Workload<Op>) {
  const { nodes } = script
  if (script.workload !== workload.name) {
    return yield* new InvalidOptions({ message: `workload: is ${script.workload}, but must be ${workload.name}` })
  }
  yield* NodeNames.validate(nodes, serviceNames)
  const scenario = { ...toScenario(script), requests: [], client_requests: [] }
  const causes = new Set(script.fates.map(({ cause }) => String(cause)))
  for (const [index, request] of script.requests.entries()) {
    const reason = Validation.invalidRequestReason({ client: 0, ...request }, workload, nodes, scenario)
    if (reason !== undefined) return yield* new InvalidOptions({ message: `requests.${index}.${reason}` })
    const { at, client, id, node, request: body } = request
    // The messages that a temporary client causes always have the default id.
    const isNamed = id !== undefined && id !== defaultId(node, at) && causes.has(String(id))
    if (client === undefined && body !== undefined && isNamed) {
      return yield* new InvalidOptions({
        message: `requests.${index}.client: is missing, but a fate names this request by its id; add "client": 0`
      })
    }
  }
  yield* Validation.validate(scenario, nodes)
  yield* Validation.validateInputs(scenario, workload, nodes)
})

/** Converts a script to a scenario for simulated nodes. Fails on the fault `kill`, which only executables have. */
export const toSimulated = (script: Script) => {
  const { nemesis = [] } = script
  return nemesis.includes("kill")
    ? Effect.fail(new InvalidOptions({ message: "nemesis: kill is for executables; use crash or amnesia" }))
    : Effect.succeed(toScenario({ ...script, nemesis: nemesis.filter((kind) => kind !== "kill") }))
}

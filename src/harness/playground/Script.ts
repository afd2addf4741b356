/**
 * Scripts of manual actions for a broadcast run, one action per line. For example, `2000 cut-off n4` partitions n4 from
 * all other nodes 2000 ms after clients start.
 */
import * as Effect from "effect/Effect"
import * as Record from "effect/Record"
import * as Result from "effect/Result"
import { readValue } from "../../protocol/Literals.ts"
import type { NodeId } from "../../protocol/Message.ts"
import * as Scenario from "../drivers/Scenario.ts"
import { list, number } from "../../text/Words.ts"
import { InvalidOptions } from "../world/ClusterError.ts"
import { Fault } from "../history/History.ts"

/** The faults that a script can inject. Each lasts until its node is healed. */
const faults: Readonly<Record<string, (node: NodeId, others: ReadonlyArray<NodeId>) => Fault>> = {
  pause: (node) => Fault.Pause({ nodes: [node] }),
  crash: (node) => Fault.Crash({ nodes: [node] }),
  wipe: (node) => Fault.Amnesia({ nodes: [node] }),
  "cut-off": (node, others) => Fault.Partition({ groups: [[node], others] })
}

/** The verbs that a script accepts. */
const verbs = ["broadcast", ...Record.keys(faults), "heal"]

/** One line of a script. */
interface Action {
  /** In ms since clients started. */
  readonly at: number
  readonly verb: string
  readonly node: NodeId
  /** The value to broadcast; undefined for other actions. */
  readonly message: unknown
}

/** Parses a line, or fails with the reason. */
const parseLine = (
  line: string,
  { node_count, quiet, time_limit }: Scenario.Scenario
): Result.Result<Action, string> => {
  const [, time = "", verb = "", node = "", rest = ""] = /^(\S+)\s*(\S*)\s*(\S*)\s*(.*)$/.exec(line) ?? []
  const at = Number(time)
  const nodes = Scenario.nodeIds(node_count)
  if (!/^\d+(?:\.\d+)?$/.test(time)) return Result.fail("it must begin with a time in ms, as in 2000 cut-off n4")
  if (!verbs.includes(verb)) return Result.fail(`the action must be ${list(verbs, "or")}`)
  if (!nodes.includes(node)) return Result.fail(`the nodes are n0 to n${node_count - 1}`)
  if (at >= time_limit + quiet) return Result.fail(`the run ends at ${number(time_limit + quiet)} ms`)
  if (verb === "broadcast") {
    const value = readValue(rest, "value", "a value is JSON, as in 2000 broadcast n4 17")
    return Result.map(value, (message) => ({ at, verb, node, message }))
  }
  if (rest !== "") return Result.fail(`nothing may follow the node, as in ${time} ${verb} ${node}`)
  if (at < time_limit) return Result.succeed({ at, verb, node, message: undefined })
  return Result.fail(`clients stop at ${number(time_limit)} ms, and everything is healed then`)
}

/** Adds a script's faults and broadcasts to a scenario. A fault that no line heals ends when clients stop. */
export const applyScript = Effect.fnUntraced(function* (scenario: Scenario.Scenario, lines: ReadonlyArray<string>) {
  const actions: Array<Action> = []
  for (const [index, line] of lines.entries()) {
    if (line.trim() === "") continue
    const refuse = (reason: string) =>
      new InvalidOptions({ message: `line ${index + 1} of the script, ${JSON.stringify(line)}: ${reason}` })
    actions.push(yield* Effect.mapError(Effect.fromResult(parseLine(line.trim(), scenario)), refuse))
  }
  actions.sort((a, b) => a.at - b.at)
  const heals = actions.filter(({ verb }) => verb === "heal")
  const nodes = Scenario.nodeIds(scenario.node_count)
  const scripted: Scenario.Scenario = {
    ...scenario,
    faults: actions.flatMap(({ at: from, node, verb }) => {
      const fault = faults[verb]?.(
        node,
        nodes.filter((other) => other !== node)
      )
      const to = heals.find((heal) => heal.node === node && heal.at > from)?.at ?? scenario.time_limit
      return fault === undefined ? [] : [{ fault, from, to }]
    }),
    requests: actions.flatMap(({ at, message, node, verb }) =>
      verb === "broadcast" ? [{ at, node, request: { type: verb, message } }] : []
    )
  }
  return scripted
})

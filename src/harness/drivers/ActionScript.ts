/**
 * Scripts of manual actions for a run, one action per line. For example, `2000 cut-off n4` partitions n4 from
 * all other nodes 2000 ms after clients start.
 */
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as Record from "effect/Record"
import * as Result from "effect/Result"
import { readValue } from "../../node/protocol/Literals.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import * as Scenario from "./Scenario.ts"
import { list, number } from "../../node/text/Words.ts"
import { Fault } from "../history/History.ts"

/** A line of a script is invalid. */
export class InvalidLine extends Data.TaggedError("InvalidLine")<{
  /** Quotes the line, and gives the reason. */
  readonly message: string
  readonly reason: string
}> {}

/** The faults that a script can inject. Each lasts until its node is healed. */
const faults: Readonly<Record<string, (node: NodeId, others: ReadonlyArray<NodeId>, age: number) => Fault>> = {
  pause: (node) => Fault.Pause({ nodes: [node] }),
  crash: (node) => Fault.Crash({ nodes: [node] }),
  wipe: (node) => Fault.Amnesia({ nodes: [node] }),
  "cut-off": (node, others) => Fault.Partition({ groups: [[node], others] }),
  restore: (node, _, age) => Fault.Restore({ nodes: [node], age }),
  leave: (node) => Fault.Leave({ nodes: [node] })
}

/** The verbs that a script accepts. */
const verbs = ["broadcast", ...Record.keys(faults), "join", "heal"]

/** One line of a script. */
interface Action {
  /** In ms since clients started. */
  readonly at: number
  readonly verb: string
  readonly node: NodeId
  /** The value to broadcast; undefined for other actions. */
  readonly message: unknown
  /** The age of the backup to restore, in ms; 0 for other actions. */
  readonly age: number
}

const isMs = (text: string): boolean => /^\d+(?:\.\d+)?$/.test(text)

/** Parses a line, or fails with the reason. */
const parseLine = (
  line: string,
  { node_count, quiet, random_names = false, time_limit }: Scenario.Scenario
): Result.Result<Action, string> => {
  const [, time = "", verb = "", node = "", rest = ""] = /^(\S+)\s*(\S*)\s*(\S*)\s*(.*)$/.exec(line) ?? []
  const at = Number(time)
  const nodes = Scenario.nodeIds(node_count)
  if (!isMs(time)) return Result.fail("it must begin with a time in ms, as in 2000 cut-off n4")
  if (!verbs.includes(verb)) return Result.fail(`the action must be ${list(verbs, "or")}`)
  if (random_names)
    return Result.fail("with --random-names, each seed gives the nodes other names; leave out that flag")
  if (!nodes.includes(node)) return Result.fail(`the nodes are n0 to n${node_count - 1}`)
  if (at >= time_limit + quiet)
    return Result.fail(`the run ends at ${number(time_limit + quiet)} ms; choose an earlier time`)
  if (verb === "broadcast") {
    const value = readValue(rest, "value", "a value is JSON, as in 2000 broadcast n4 17")
    return Result.map(value, (message) => ({ at, verb, node, message, age: 0 }))
  }
  const age = Number(rest)
  if (verb === "restore" && !(isMs(rest) && age > 0)) {
    return Result.fail(`the age of the backup in ms must follow the node, as in ${time} restore ${node} 1500`)
  }
  if (verb === "join" && at === 0) return Result.fail("all nodes are members at 0 ms; a node can only join later")
  if (verb !== "restore" && rest !== "")
    return Result.fail(`nothing may follow the node, as in ${time} ${verb} ${node}`)
  if (at < time_limit) return Result.succeed({ at, verb, node, message: undefined, age })
  return Result.fail(`clients stop at ${number(time_limit)} ms, and everything is healed then; choose an earlier time`)
}

/**
 * Adds a script's faults and broadcasts to a scenario. A fault that no line heals ends when clients stop. A node with a
 * `join` line is absent until that line's time, starting from its last `leave`, or from the start of the run if it has
 * none.
 */
export const applyScript = Effect.fnUntraced(function* (scenario: Scenario.Scenario, lines: ReadonlyArray<string>) {
  const actions: Array<Action> = []
  for (const [index, line] of lines.entries()) {
    if (line.trim() === "") continue
    const refuse = (reason: string) =>
      new InvalidLine({ reason, message: `line ${index + 1} of the script, ${JSON.stringify(line)}: ${reason}` })
    actions.push(yield* Effect.mapError(Effect.fromResult(parseLine(line.trim(), scenario)), refuse))
  }
  actions.sort((a, b) => a.at - b.at)
  const heals = actions.filter(({ verb }) => verb === "heal" || verb === "join")
  const nodes = Scenario.nodeIds(scenario.node_count)
  const scripted: Scenario.Scenario = {
    ...scenario,
    faults: actions.flatMap(({ age, at: from, node, verb }) => {
      if (verb === "join") {
        const left = actions.findLast((other) => other.verb === "leave" && other.node === node && other.at < from)
        return [{ fault: Fault.Join({ nodes: [node] }), from: left?.at ?? 0, to: from }]
      }
      const fault = faults[verb]?.(
        node,
        nodes.filter((other) => other !== node),
        age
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

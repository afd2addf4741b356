/**
 * What is done by hand to a run of the workload broadcast, as text: a line for each deed, such as `2000 cut-off n4`. That one cuts
 * n4 off from all others 2000 ms after clients begin.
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

/** What can be inflicted on a node. It lasts until the node is healed. */
const faults: Readonly<Record<string, (node: NodeId, others: ReadonlyArray<NodeId>) => Fault>> = {
  pause: (node) => Fault.Pause({ nodes: [node] }),
  crash: (node) => Fault.Crash({ nodes: [node] }),
  wipe: (node) => Fault.Amnesia({ nodes: [node] }),
  "cut-off": (node, others) => Fault.Partition({ groups: [[node], others] })
}

/** The words for all that can be done. */
const words = ["broadcast", ...Record.keys(faults), "heal"]

/** What is done to a node. */
interface Deed {
  /** In ms since clients began. */
  readonly at: number
  readonly word: string
  readonly node: NodeId
  /** What is broadcast; undefined if it is something else that is done. */
  readonly message: unknown
}

/** Reads a line. Fails with what is wrong with it. */
const read = (line: string, { node_count, quiet, time_limit }: Scenario.Scenario): Result.Result<Deed, string> => {
  const [, time = "", word = "", node = "", rest = ""] = /^(\S+)\s*(\S*)\s*(\S*)\s*(.*)$/.exec(line) ?? []
  const at = Number(time)
  const nodes = Scenario.nodeIds(node_count)
  if (!/^\d+(?:\.\d+)?$/.test(time)) return Result.fail("it begins with a time in ms, as in 2000 cut-off n4")
  if (!words.includes(word)) return Result.fail(`what can be done is ${list(words, "or")}`)
  if (!nodes.includes(node)) return Result.fail(`the nodes are n0 to n${node_count - 1}`)
  if (at >= time_limit + quiet) return Result.fail(`the run ends at ${number(time_limit + quiet)} ms`)
  if (word === "broadcast") {
    const value = readValue(rest, "value", "a value is JSON, as in 2000 broadcast n4 17")
    return Result.map(value, (message) => ({ at, word, node, message }))
  }
  if (rest !== "") return Result.fail(`nothing follows the node, as in ${time} ${word} ${node}`)
  if (at < time_limit) return Result.succeed({ at, word, node, message: undefined })
  return Result.fail(`clients stop at ${number(time_limit)} ms, and everything is healed then`)
}

/** A scenario in which all this is done. What no line heals ends when clients stop. */
export const applyScript = Effect.fnUntraced(function* (scenario: Scenario.Scenario, lines: ReadonlyArray<string>) {
  const deeds: Array<Deed> = []
  for (const [place, line] of lines.entries()) {
    if (line.trim() === "") continue
    const refuse = (reason: string) =>
      new InvalidOptions({ message: `line ${place + 1} of the script, ${JSON.stringify(line)}: ${reason}` })
    deeds.push(yield* Effect.mapError(Effect.fromResult(read(line.trim(), scenario)), refuse))
  }
  deeds.sort((a, b) => a.at - b.at)
  const heals = deeds.filter(({ word }) => word === "heal")
  const nodes = Scenario.nodeIds(scenario.node_count)
  const done: Scenario.Scenario = {
    ...scenario,
    faults: deeds.flatMap(({ at: from, node, word }) => {
      const fault = faults[word]?.(
        node,
        nodes.filter((other) => other !== node)
      )
      const to = heals.find((heal) => heal.node === node && heal.at > from)?.at ?? scenario.time_limit
      return fault === undefined ? [] : [{ fault, from, to }]
    }),
    requests: deeds.flatMap(({ at, message, node, word }) =>
      word === "broadcast" ? [{ at, node, request: { type: word, message } }] : []
    )
  }
  return done
})

/**
 * The flags that name the nodes of `test`. As in Jepsen, the names from `--node`, `--nodes` and `--nodes-file` are
 * combined, and `--node-count` overrides them all.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import * as Flag from "effect/cli/Flag"
import * as Scenario from "../../harness/drivers/Scenario.ts"
import * as NodeNames from "../../harness/world/nodes/NodeNames.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import { names as serviceNames } from "../../node/kv/Services.ts"
import * as Encoding from "../../node/text/Encoding.ts"
import * as Range from "../../node/text/Range.ts"
import * as Flags from "./Flags.ts"
import * as Process from "../Process.ts"
import type { FlagValues } from "./ScenarioFlags.ts"

/** The nodes of `test`, unless a flag names or counts them. */
const defaultNames: ReadonlyArray<NodeId> = ["n1", "n2", "n3", "n4", "n5"]
const defaultNodes = defaultNames.join()
const countRange = Scenario.ranges.node_count

const nodeCount = (): Flags.Described<Option.Option<number>> => {
  const description = "The number of nodes, named n0, n1 and so on; overrides --nodes, --node and --nodes-file"
  const accepts = Range.describe(countRange)
  const parser = Flags.number("node-count", countRange).pipe(
    Flag.optional,
    Flag.withDescription(`${description}. ${accepts}`)
  )
  return { flag: "--node-count", description, accepts, defaultText: "", parser }
}

const nodeList = (): Flags.Described<Option.Option<string>> => {
  const description = "The names of the nodes, separated by commas"
  const parser = Flags.last(Flag.String("nodes")).pipe(
    Flag.withMetavar("names"),
    Flag.optional,
    Flag.withDescription(`${description} (${defaultNodes})`)
  )
  return { flag: "--nodes NAMES", description, accepts: "", defaultText: Flags.code(defaultNodes), parser }
}

/** The flags, as the documentation shows them. */
export const described = {
  node_count: nodeCount(),
  nodes: nodeList(),
  node: Flags.describe(
    "-n, --node NAME",
    "The name of one node; may be repeated",
    Flag.String("node").pipe(Flag.withAlias("n"), Flag.withMetavar("name"), Flag.atLeast(0))
  ),
  nodes_file: Flags.describe(
    "--nodes-file FILE",
    "A file with the names of nodes, one per line",
    Flags.last(Flag.String("nodes-file")).pipe(Flag.withMetavar("file"), Flag.optional)
  )
}

/** The values of these flags. */
export interface ParsedFlags {
  readonly node_count: Option.Option<number>
  readonly nodes: Option.Option<string>
  readonly node: ReadonlyArray<string>
  readonly nodes_file: Option.Option<string>
}

const split = (list: string): ReadonlyArray<NodeId> => list.split(",").map((name) => name.trim())

const readNames = Effect.fnUntraced(function* (path: string) {
  const bytes = yield* FileSystem.FileSystem.use((fs) => fs.readFile(path)).pipe(
    Effect.mapError(({ reason }) => Process.usage(`--nodes-file: ${path} cannot be read (${reason._tag})`))
  )
  const names = Encoding.decode(bytes)
    .split("\n")
    .flatMap((line) => line.trim() || [])
  return names.length === 0 ? yield* Process.usage(`--nodes-file: ${path} names no node`) : names
})

/** Resolves the flags to the names of the nodes, and to the shortest flags that give the same names. */
export const resolve = Effect.fnUntraced(function* ({ node, node_count, nodes, nodes_file }: ParsedFlags) {
  if (Option.isSome(node_count)) {
    const flags: FlagValues = [["node_count", node_count.value]]
    return { names: NodeNames.numbered(node_count.value), flags }
  }
  const fromFile = Option.isSome(nodes_file) ? yield* readNames(nodes_file.value) : []
  const given = [...fromFile, ...Option.toArray(nodes).flatMap(split), ...node.flatMap(split)]
  if (given.length > countRange.maximum) {
    return yield* Process.usage(
      `--nodes: there are ${Range.format(given.length)}; the limit is ${Range.format(countRange.maximum)}`
    )
  }
  const names = given.length === 0 ? defaultNames : given
  yield* Effect.mapError(NodeNames.validate(names, serviceNames), ({ message }) => Process.usage(`--${message}`))
  const flags: FlagValues = names.join() === defaultNodes ? [] : [["nodes", names.join()]]
  return { names, flags }
})

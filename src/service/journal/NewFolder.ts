/**
 * Refuses to create a folder where that is most likely a mistake. The node would start with an empty journal, and
 * would answer "not found" for the keys in its real one.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Result from "effect/Result"
import type { NodeId } from "../../node/protocol/Message.ts"
import { quote } from "../../node/text/Shell.ts"
import * as Stray from "../../node/text/Stray.ts"
import * as Words from "../../node/text/Words.ts"
import { type JournalError, refusal } from "./JournalError.ts"
import * as Lock from "./lock/Lock.ts"
import * as NodeFolder from "./NodeFolder.ts"

const exists = (path: string): Effect.Effect<boolean, never, FileSystem.FileSystem> =>
  FileSystem.FileSystem.use((fs) => Effect.orElseSucceed(fs.exists(path), () => false))

/** Whether `parent` has a journal of this node. */
export const hasJournal = (parent: string, node: NodeId): Effect.Effect<boolean, never, FileSystem.FileSystem> =>
  exists(`${parent}/${NodeFolder.nameOf(node)}/journal`)

/** Refuses a data folder that has stray characters around its path, unless it exists under exactly that path. */
export const checkPath = Effect.fnUntraced(function* (
  folder: string
): Effect.fn.Return<void, JournalError, FileSystem.FileSystem> {
  if (!Stray.isIn(folder) || (yield* exists(folder))) return
  return yield* refusal(
    `the data folder ${JSON.stringify(folder)} has ${Stray.description}, and does not exist: ` +
      "remove them, or create the folder if they are meant"
  )
})

/** The nodes that have a journal in `parent`, and are not running. */
const stoppedNodesIn = Effect.fnUntraced(function* (parent: string) {
  const folders = yield* FileSystem.FileSystem.use((fs) => Effect.orElseSucceed(fs.readDirectory(parent), () => []))
  const nodes: Array<NodeId> = []
  for (const folder of folders.toSorted()) {
    if (!(yield* exists(`${parent}/${folder}/journal`))) continue
    if (yield* Effect.orElseSucceed(Lock.isHeld(`${parent}/${folder}`), () => false)) continue
    nodes.push(
      Result.getOrElse(
        Result.try(() => decodeURIComponent(folder)),
        () => folder
      )
    )
  }
  return nodes
})

/**
 * For a node with a default name, such as the host name, which changes whenever a container is created anew. Refuses to
 * create the node's folder beside the journal of a stopped node, which is probably this node under an earlier name.
 */
export const checkDefaultName = Effect.fnUntraced(function* (
  parent: string,
  node: NodeId
): Effect.fn.Return<void, JournalError, FileSystem.FileSystem> {
  if (yield* exists(`${parent}/${NodeFolder.nameOf(node)}`)) return
  const flags = (yield* stoppedNodesIn(parent)).map((name) => `--node ${quote(name)}`)
  if (flags.length === 0) return
  return yield* refusal(
    `${parent} has no journal under this node's default name, ${node}, but has one under another name: ` +
      `to go on with that data, give ${Words.shortList(flags, "or")} (in a program, the option node); ` +
      `to start with an empty journal, give --node ${quote(node)}`
  )
})

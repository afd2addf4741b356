/**
 * Refuses to create a folder where that is most likely a mistake, and warns where it may be one. The node would start
 * with an empty journal, and would answer "not found" for the keys in its real one.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import type * as Path from "effect/Path"
import * as Stream from "effect/Stream"
import type { NodeId } from "../../node/protocol/Message.ts"
import { quote } from "../../node/text/Shell.ts"
import * as Stray from "../../node/text/Stray.ts"
import * as Words from "../../node/text/Words.ts"
import { type JournalError, refusal } from "./JournalError.ts"
import * as Lock from "./lock/Lock.ts"
import * as NodeFolder from "./NodeFolder.ts"
import * as Records from "./Records.ts"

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

/** Whether a path is a file that begins with the header of a journal. */
const isJournal = Effect.fnUntraced(
  function* (path: string) {
    const fs = yield* FileSystem.FileSystem
    if ((yield* fs.stat(path)).type !== "File") return false
    const bytes = yield* (yield* fs.open(path)).readAlloc(Records.maxHeaderBytes)
    return Option.exists(bytes, (start) => Records.decodeHeader(start) !== undefined)
  },
  Effect.scoped,
  Effect.orElseSucceed(() => false)
)

/** Refuses to create a journal beneath the folder of a node, which was given in the place of its parent. */
export const checkParent = Effect.fnUntraced(function* (
  parent: string,
  node: NodeId,
  path: Path.Path
): Effect.fn.Return<void, JournalError, FileSystem.FileSystem> {
  if ((yield* hasJournal(parent, node)) || !(yield* isJournal(`${parent}/journal`))) return
  const folder = yield* FileSystem.FileSystem.use((fs) => Effect.orElseSucceed(fs.realPath(parent), () => parent))
  const owner = NodeFolder.nodeOf(path.basename(folder))
  // The folder may have been renamed, or mounted into a container, where its parent is out of reach.
  const ifRenamed = ` and ${owner} as the node's name, or move that journal into ${folder}/${NodeFolder.nameOf(node)}/`
  return yield* refusal(
    `${folder} has a journal, so it is the folder of one node, and not the data folder that holds such folders: ` +
      `give ${path.dirname(folder)} as the data folder${owner === node ? "" : ifRenamed}`
  )
})

/** The nodes that have a journal in `parent`, and are not running. */
const stoppedNodesIn = Effect.fnUntraced(function* (parent: string) {
  const folders = yield* FileSystem.FileSystem.use((fs) => Effect.orElseSucceed(fs.readDirectory(parent), () => []))
  const nodes: Array<NodeId> = []
  for (const folder of folders.toSorted()) {
    if (!(yield* exists(`${parent}/${folder}/journal`))) continue
    if (yield* Effect.orElseSucceed(Lock.isHeld(`${parent}/${folder}`), () => false)) continue
    nodes.push(NodeFolder.nodeOf(folder))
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
      `to start with an empty journal, give --node ${quote(node)}; ` +
      "if that journal is damaged, move its folder out of the data folder"
  )
})

/** Whether a journal has never been opened in a cluster. If it began in one, the search ends at its first record. */
const hasNoCluster = (path: string): Effect.Effect<boolean, never, FileSystem.FileSystem> =>
  FileSystem.FileSystem.use((fs) =>
    fs.stream(path).pipe(
      Stream.decodeText(),
      Stream.splitLines,
      Stream.filter(Records.isClusterLine),
      Stream.runHead,
      Effect.map(Option.isNone),
      Effect.orElseSucceed(() => false)
    )
  )

/**
 * Warns if a node begins its journal beside that of a stopped standalone node, whose data the operator may expect it to
 * have. Only a node of a cluster can tell a standalone node that was given a name: that node's journal has no cluster.
 */
export const warnOfStandalone = Effect.fnUntraced(function* (
  parent: string,
  node: NodeId,
  cluster: string | undefined
): Effect.fn.Return<void, never, FileSystem.FileSystem> {
  if (yield* hasJournal(parent, node)) return
  const own = `${parent}/${NodeFolder.nameOf(node)}`
  for (const name of yield* stoppedNodesIn(parent)) {
    const other = `${parent}/${NodeFolder.nameOf(name)}`
    const isStandalone =
      name === NodeFolder.standaloneName || (cluster !== undefined && (yield* hasNoCluster(`${other}/journal`)))
    if (!isStandalone) continue
    yield* Effect.logWarning(
      `this node begins an empty journal, and does not read ${other}/journal, which a standalone node has left: ` +
        `to take that data over, stop this node, move ${own} out of the data folder, and rename ${other} to ${own}`
    )
  }
})

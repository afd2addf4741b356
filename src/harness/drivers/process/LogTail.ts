/**
 * The tail of each node's stderr.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"

/** The limits on each tail: enough for an error with its stack trace. */
const [maxBytes, maxLines] = [4096, 25]

const decoder = new TextDecoder()

const appendTail = (before: Uint8Array, added: Uint8Array): Uint8Array => {
  const kept = before.subarray(Math.max(0, before.length + added.length - maxBytes))
  const last = added.subarray(Math.max(0, added.length - maxBytes))
  const joined = new Uint8Array(kept.length + last.length)
  joined.set(kept)
  joined.set(last, kept.length)
  return joined
}

const linesOf = (bytes: Uint8Array): ReadonlyArray<string> =>
  decoder
    .decode(bytes)
    .split(/\r?\n/)
    .filter((line) => line.trim() !== "")
    .slice(-maxLines)

/** Go says first why it ends, and may then print the stacks of thousands of goroutines. */
const goCrash = /^(?:panic|fatal error): .{0,500}/m

/** How much of a tail is searched again with the next chunk, because a line may span both. */
const overlapBytes = 600

/** Keeps the log tails of these nodes. */
export const make = (nodes: ReadonlyArray<NodeId>) => {
  const tails = new Map<NodeId, Uint8Array>(nodes.map((node) => [node, new Uint8Array()]))
  const crashes = new Map<NodeId, string>()
  const linesWithCrash = (node: NodeId, bytes: Uint8Array): ReadonlyArray<string> => {
    const [crash, lines] = [crashes.get(node), linesOf(bytes)]
    return crash === undefined || lines.some((line) => line.startsWith(crash)) ? lines : [crash, "…", ...lines.slice(2)]
  }
  return {
    add: (node: NodeId, bytes: Uint8Array): void => {
      const tail = tails.get(node) ?? new Uint8Array()
      const [crash] = goCrash.exec(decoder.decode(tail.subarray(-overlapBytes)) + decoder.decode(bytes)) ?? []
      if (crash !== undefined) crashes.set(node, crash)
      tails.set(node, appendTail(tail, bytes))
    },
    all: (): Readonly<Record<NodeId, ReadonlyArray<string>>> =>
      Object.fromEntries([...tails].map(([node, bytes]) => [node, linesWithCrash(node, bytes)]))
  }
}

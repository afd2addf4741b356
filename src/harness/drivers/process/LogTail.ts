/**
 * The last lines that nodes have written to their logs.
 */
import type { NodeId } from "../../../protocol/Message.ts"

/** How much of each log is kept, in bytes and in lines. */
const [mostBytes, mostLines] = [4096, 10]

const decoder = new TextDecoder()

const join = (before: Uint8Array, added: Uint8Array): Uint8Array => {
  const kept = before.subarray(Math.max(0, before.length + added.length - mostBytes))
  const last = added.subarray(Math.max(0, added.length - mostBytes))
  const whole = new Uint8Array(kept.length + last.length)
  whole.set(kept)
  whole.set(last, kept.length)
  return whole
}

const linesOf = (bytes: Uint8Array): ReadonlyArray<string> =>
  decoder
    .decode(bytes)
    .split(/\r?\n/)
    .filter((line) => line.trim() !== "")
    .slice(-mostLines)

/** Keeps the last lines of these nodes. */
export const make = (nodes: ReadonlyArray<NodeId>) => {
  const tails = new Map<NodeId, Uint8Array>(nodes.map((node) => [node, new Uint8Array()]))
  return {
    add: (node: NodeId, bytes: Uint8Array): void =>
      void tails.set(node, join(tails.get(node) ?? new Uint8Array(), bytes)),
    all: (): Readonly<Record<NodeId, ReadonlyArray<string>>> =>
      Object.fromEntries([...tails].map(([node, bytes]) => [node, linesOf(bytes)]))
  }
}

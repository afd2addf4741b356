/**
 * What a run keeps of each node's stderr: its end, and its first uncaught error, however much was logged after that.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import * as Crashes from "../../history/Crashes.ts"

/** How many characters are kept of the log's tail, and of an uncaught error. That is enough for a long stack trace. */
const keptChars = 65_536

/** How much of a log's tail goes into the run's history. */
const maxChars = 4096
const maxLines = 25

/** How much of a tail is searched again with the next chunk, because a line may span both. */
const overlapChars = 600

class Log {
  readonly #decoder = new TextDecoder()
  #tail = ""
  /** The log from its first uncaught error on. */
  #uncaught: string | undefined
  /** When its first uncaught error was logged. Until there is one, when anything was last logged. */
  crashedAt = 0

  add(bytes: Uint8Array, now: number): void {
    const text = this.#decoder.decode(bytes, { stream: true })
    if (this.#uncaught === undefined) {
      this.crashedAt = now
      const recent = this.#tail.slice(-overlapChars) + text
      const start = recent.search(Crashes.uncaught)
      if (start !== -1) this.#uncaught = recent.slice(start)
    } else if (this.#uncaught.length < keptChars) this.#uncaught += text
    this.#tail = (this.#tail + text).slice(-keptChars)
  }

  findCrash(hasEnded: boolean): string | undefined {
    if (this.#uncaught !== undefined) return Crashes.describeUncaught(this.#uncaught)
    return hasEnded ? Crashes.describeLast(this.#tail) : undefined
  }

  /**
   * The last lines of the log. If earlier lines were cut, "…" precedes them. If the cut part held an uncaught error, a
   * description of that error comes first.
   */
  lastLines(): ReadonlyArray<string> {
    const lines = this.#tail
      .slice(-maxChars)
      .split(/\r?\n/)
      .filter((line) => line.trim() !== "")
    if (this.#tail.length <= maxChars && lines.length <= maxLines) return lines
    const last = lines.slice(2 - maxLines)
    const crash = last.some((line) => Crashes.uncaught.test(line)) ? undefined : this.findCrash(false)
    return [...(crash === undefined ? [] : [crash]), "…", ...last]
  }
}

/** Keeps the logs of these nodes. */
export const make = (nodes: ReadonlyArray<NodeId>) => {
  const logs = new Map(nodes.map((node) => [node, new Log()]))
  return {
    add: (node: NodeId, bytes: Uint8Array, now: number): void => logs.get(node)?.add(bytes, now),
    all: (): Readonly<Record<NodeId, ReadonlyArray<string>>> =>
      Object.fromEntries([...logs].map(([node, log]) => [node, log.lastLines()])),
    /**
     * The first uncaught error in each node's log. For a node in `ended` that has none, its last logged error is used.
     */
    crashes: (ended: ReadonlyArray<NodeId>): Readonly<Record<NodeId, string>> =>
      Object.fromEntries(
        [...logs].flatMap(([node, log]) => {
          const crash = log.findCrash(ended.includes(node))
          return crash === undefined ? [] : [[node, crash]]
        })
      ),
    /** When the crash of each node was logged, if it has one. */
    crashTimes: (): Readonly<Record<NodeId, number>> =>
      Object.fromEntries([...logs].map(([node, { crashedAt }]) => [node, crashedAt]))
  }
}

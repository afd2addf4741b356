/**
 * Parses a node's stdout: one message per line, and nothing else. It rejects the same lines as Maelstrom.
 */
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import * as Lines from "../../../node/protocol/Lines.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import * as Wire from "../../../node/protocol/Wire.ts"
import * as Words from "../../../node/text/Words.ts"
import type { Frame } from "../../world/network/Network.ts"

/** Longer lines are truncated in error messages. */
const maxQuotedLength = 100

/** Shortens a long line to its beginning and the part around `position`, which defaults to the end of the line. */
const excerpt = (line: string, position = line.length): string => {
  if (line.length <= maxQuotedLength) return line
  const headLength = 0.4 * maxQuotedLength
  const partLength = 0.6 * maxQuotedLength
  const from = Math.max(headLength, Math.min(position - partLength / 2, line.length - partLength))
  const to = from + partLength
  return `${line.slice(0, headLength)}${from > headLength ? "…" : ""}${line.slice(from, to)}${to < line.length ? "…" : ""}`
}

/** Quotes a line for an error message. Its own quotes stay unescaped, because wrong quotes are a common mistake. */
const quote = (line: string, position?: number): string =>
  JSON.stringify(excerpt(line, position)).replaceAll('\\"', '"')

/** Where `JSON.parse` found the mistake in a line. Its error gives either the position or the text around it. */
const positionOf = (line: string, { reason }: Lines.Unreadable): number | undefined => {
  const [, position] = /at position (\d+)/.exec(reason) ?? []
  const [, context] = /, (?:\.\.\.)?"(.*)"(?:\.\.\.)? is not valid JSON$/s.exec(reason) ?? []
  if (position !== undefined) return Number(position)
  return context === undefined ? undefined : line.indexOf(context) + context.length / 2
}

/** Why a line cannot be parsed, without the copy of the line that `JSON.parse` appends to its error. */
const reasonOf = ({ reason }: Lines.Unreadable): string => reason.replace(/, ("|\.\.\.).* is not valid JSON$/s, "")

/** The allowed top-level members. Messages from Maelstrom also have an `id`. */
const allowedMembers = new Set(["src", "dest", "body", "id"])

/** Parses a line as a message, or returns why it is not one. */
const parseLine = (line: Lines.Line, lineNumber: number): Result.Result<Frame, string> => {
  if (!Predicate.isString(line)) return Result.fail(`it is ${line.reason}`)
  if (line.trim() === "") return Result.fail("it is empty")
  const envelope = Wire.envelope(line)
  if (Result.isFailure(envelope)) {
    return Result.fail(`${quote(line, positionOf(line, envelope.failure))} is ${reasonOf(envelope.failure)}`)
  }
  const { body, dest, src } = envelope.success
  const extra = Object.keys(envelope.success).find((name) => !allowedMembers.has(name))
  if (extra !== undefined) {
    return Result.fail(`${quote(line)} has ${extra} beside src, dest and body, but only the body may have more`)
  }
  if (Predicate.hasProperty(envelope.success, "id") && !Number.isInteger(envelope.success.id)) {
    return Result.fail(`${quote(line)} has an id that is not an integer; leave it out`)
  }
  return Result.succeed({
    src,
    dest,
    type: Predicate.isString(body["type"]) ? body["type"] : "",
    text: line,
    line: lineNumber
  })
}

/** The memory that a recorded message takes in addition to its text. */
const overheadBytes = 300

/**
 * The remaining output budget of all nodes together, in bytes. It is limited because a run keeps every message in
 * memory.
 */
export class OutputBudget {
  remainingBytes: number
  constructor(remainingBytes = 1_200_000_000) {
    this.remainingBytes = remainingBytes
  }
}

/** Parses the stdout of one process, until it is closed or a line is invalid. */
export class Output {
  readonly #send: (frame: Frame) => void
  readonly #onError: (reason: string) => void
  readonly #budget: OutputBudget
  #rest = Lines.start
  #count = 0
  #isOpen = true

  /**
   * `send` is called with every message. `onError` is called at most once, with a reason phrased to follow the node's
   * name.
   */
  constructor(budget: OutputBudget, send: (frame: Frame) => void, onError: (reason: string) => void) {
    this.#budget = budget
    this.#send = send
    this.#onError = onError
  }

  /** Consumes a chunk of stdout. */
  push(bytes: Uint8Array): void {
    if (!this.#isOpen) return
    const [rest, lines] = Lines.push(this.#rest, bytes)
    this.#rest = rest
    this.#handleLines(lines)
    if (rest.size > Lines.maxBytes) this.#stop(`printed a line of more than ${Words.size(Lines.maxBytes)}`)
  }

  /** Handles the end of stdout. */
  end(): void {
    this.#handleLines(Lines.end(this.#rest))
    this.close()
  }

  /** The number of lines so far. */
  get lineCount(): number {
    return this.#count
  }

  /** The unterminated last line, quoted and truncated; undefined if there is none. */
  get unended(): string | undefined {
    const [line] = Lines.end(this.#rest)
    return Predicate.isString(line) ? quote(line) : undefined
  }

  /** Ignores all further output. */
  close(): void {
    this.#isOpen = false
  }

  #handleLines(lines: ReadonlyArray<Lines.Line>): void {
    for (const line of lines) {
      if (!this.#isOpen) return
      const lineNumber = ++this.#count
      const frame = parseLine(line, lineNumber)
      if (Result.isFailure(frame))
        return this.#stop(`printed an invalid message, line ${Words.number(lineNumber)}: ${frame.failure}`)
      this.#budget.remainingBytes -= frame.success.text.length + overheadBytes
      if (this.#budget.remainingBytes < 0)
        return this.#stop(`printed message ${Words.number(lineNumber)}, which exceeds the memory limit of a run`)
      this.#send(frame.success)
    }
  }

  #stop(reason: string): void {
    if (this.#isOpen) this.#onError(reason)
    this.close()
  }
}

/** The unterminated last line of each node's stdout. */
export const unendedLines = (outputs: ReadonlyMap<NodeId, Output>): Readonly<Record<NodeId, string>> =>
  Object.fromEntries([...outputs].flatMap(([node, { unended }]) => (unended === undefined ? [] : [[node, unended]])))

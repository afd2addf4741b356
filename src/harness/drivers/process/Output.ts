/**
 * What a program prints: one message a line, and nothing else. A line that Maelstrom would not take is no message here either.
 */
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import * as Lines from "../../../protocol/Lines.ts"
import * as Wire from "../../../protocol/Wire.ts"
import * as Words from "../../../text/Words.ts"
import type { Frame } from "../../world/Network.ts"

/** How much of a line is shown, in characters. */
const shown = 100

/** Quotation marks stay as they are: many a node prints others than JSON has. */
const quote = (line: string): string =>
  JSON.stringify(line.length > shown ? `${line.slice(0, shown)}…` : line).replaceAll('\\"', '"')

/** Why a line cannot be read. JavaScript's own words repeat the line at their end. */
const reasonOf = ({ reason }: Lines.Unreadable): string => reason.replace(/, ("|\.\.\.).* is not valid JSON$/s, "")

/** What a message may have at its top. Messages from Maelstrom have an `id` as well. */
const members = new Set(["src", "dest", "body", "id"])

/** Reads a line; says why it is no message, if it is none. */
const read = (line: Lines.Line, place: number): Result.Result<Frame, string> => {
  if (!Predicate.isString(line)) return Result.fail(`it is ${line.reason}`)
  if (line.trim() === "") return Result.fail("it is empty")
  const envelope = Wire.envelope(line)
  if (Result.isFailure(envelope)) return Result.fail(`${quote(line)} is ${reasonOf(envelope.failure)}`)
  const { body, dest, src } = envelope.success
  const stranger = Object.keys(envelope.success).find((name) => !members.has(name))
  if (stranger !== undefined) {
    return Result.fail(`${quote(line)} has ${stranger} beside src, dest and body, but only the body may have more`)
  }
  return Result.succeed({
    src,
    dest,
    type: Predicate.isString(body["type"]) ? body["type"] : "",
    text: line,
    line: place
  })
}

/** What a message takes besides its text, in bytes. */
const perMessage = 300

/** How much all nodes together may still print, in bytes, because a run keeps every message. */
export class Allowance {
  left: number
  constructor(left = 1_200_000_000) {
    this.left = left
  }
}

/** Reads what one process prints, until it is told to stop or there is something wrong. */
export class Output {
  readonly #send: (frame: Frame) => void
  readonly #refuse: (why: string) => void
  readonly #allowance: Allowance
  #rest = Lines.start
  #count = 0
  #isOpen = true

  /** `send` takes every message. `refuse` is told what is wrong, once, in words that follow the name of the node. */
  constructor(allowance: Allowance, send: (frame: Frame) => void, refuse: (why: string) => void) {
    this.#allowance = allowance
    this.#send = send
    this.#refuse = refuse
  }

  /** Takes in what was printed. */
  push(bytes: Uint8Array): void {
    if (!this.#isOpen) return
    const [rest, lines] = Lines.push(this.#rest, bytes)
    this.#rest = rest
    this.#take(lines)
    if (rest.size > Lines.maxBytes) this.#stop(`printed a line of more than ${Words.size(Lines.maxBytes)}`)
  }

  /** Takes in that nothing follows. */
  end(): void {
    this.#take(Lines.end(this.#rest))
    this.close()
  }

  /** What was printed since the last line feed, quoted and shortened; undefined if nothing was. */
  get unended(): string | undefined {
    const [line] = Lines.end(this.#rest)
    return Predicate.isString(line) ? quote(line) : undefined
  }

  /** Reads no more. */
  close(): void {
    this.#isOpen = false
  }

  #take(lines: ReadonlyArray<Lines.Line>): void {
    for (const line of lines) {
      if (!this.#isOpen) return
      const place = ++this.#count
      const frame = read(line, place)
      if (Result.isFailure(frame))
        return this.#stop(`printed what is no message, line ${Words.number(place)}: ${frame.failure}`)
      this.#allowance.left -= frame.success.text.length + perMessage
      if (this.#allowance.left < 0)
        return this.#stop(`printed message ${Words.number(place)}, and a run cannot keep so many`)
      this.#send(frame.success)
    }
  }

  #stop(why: string): void {
    if (this.#isOpen) this.#refuse(why)
    this.close()
  }
}

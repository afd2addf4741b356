/**
 * Standard output at the pace of its reader, for commands that print many rows.
 *
 * Node buffers without a limit what a pipe does not take, and does not tell how much of a large write is done. So this
 * module hands Node one small piece at a time. A command can then wait for its reader, and after Ctrl-C it can tell a
 * slow reader from a stalled one.
 */
import * as Console from "effect/Console"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Latch from "effect/Latch"
import * as MutableList from "effect/MutableList"

/** A pipe takes up to 4,096 bytes whole or not at all. So even a reader that stalls gets no half row. */
const maxPieceLength = 4000

/** A command runs ahead of its reader by about 1 MB, so that a reader may first wait for the end of a short command. */
const maxWaitingPieces = 256

/**
 * After a signal, a reader that takes no piece for this long is given up, so that the process ends. A pipe takes the
 * next piece only when its reader has freed 4 KiB, so this is enough for a reader of 2 kB a second.
 */
const stallTimeout = "2 seconds"

/** Splits a text at line feeds into pieces of about `maxPieceLength`. A longer line is a piece of its own. */
function* splitIntoPieces(text: string): Generator<string> {
  let start = 0
  while (text.length - start > maxPieceLength) {
    const lastFitting = text.lastIndexOf("\n", start + maxPieceLength)
    const end = lastFitting >= start ? lastFitting : text.indexOf("\n", start)
    if (end === -1) break
    yield text.slice(start, end)
    start = end + 1
  }
  yield text.slice(start)
}

/** The pieces that Node has not been given yet. */
class Backlog {
  /** Open while the reader has taken everything. */
  readonly drained = Latch.makeUnsafe(true)
  writtenCount = 0
  readonly #pieces = MutableList.make<string>()
  readonly #console: Console.Console

  constructor(console: Console.Console) {
    this.#console = console
  }

  get isFull(): boolean {
    return this.#pieces.length > maxWaitingPieces
  }

  add(text: string): void {
    MutableList.appendAll(this.#pieces, splitIntoPieces(text))
    if (!this.drained.isOpen()) return
    this.drained.closeUnsafe()
    this.#write()
  }

  /** Files and terminals take every piece at once, so there the order with standard error is kept. */
  #write(): void {
    // oxlint-disable-next-line no-restricted-globals -- Effect's Stdio does not expose the write buffer
    const { stdout } = process
    while (stdout.writableLength === 0) {
      const piece = MutableList.take(this.#pieces)
      if (piece === MutableList.Empty) return void this.drained.openUnsafe()
      this.#console.log(piece)
      this.writtenCount++
    }
    stdout.write("", () => this.#write())
  }
}

const CurrentBacklog = Context.Reference<Backlog | undefined>("maelstrom-gossip/cli/Backlog", {
  defaultValue: () => undefined
})

/** Within {@link provide}: if the backlog is full, waits until the reader has taken it, or has closed its end. */
export const awaitReader: Effect.Effect<void> = CurrentBacklog.use((backlog) =>
  backlog?.isFull === true ? backlog.drained.await : Effect.void
)

const awaitWhileRead = Effect.fnUntraced(function* (backlog: Backlog) {
  let writtenCount = -1
  while (!backlog.drained.isOpen() && writtenCount < backlog.writtenCount) {
    writtenCount = backlog.writtenCount
    yield* Effect.timeoutOption(Effect.interruptible(backlog.drained.await), stallTimeout)
  }
  if (backlog.drained.isOpen()) return
  yield* Console.error(`maelstrom-gossip: the output is incomplete, because its reader has stalled for ${stallTimeout}`)
})

/**
 * Runs a command whose `Console.log` of one text is paced, and then waits for the reader. After an interrupt, it waits
 * only as long as the reader keeps reading.
 */
export const provide = Effect.fnUntraced(function* <A, E, R>(command: Effect.Effect<A, E, R>) {
  const console = yield* Console.Console
  const backlog = new Backlog(console)
  const paced: Console.Console = Object.create(console, { log: { value: (text: string) => backlog.add(text) } })
  return yield* command.pipe(
    Effect.provideService(Console.Console, paced),
    Effect.provideService(CurrentBacklog, backlog),
    Effect.exit,
    Effect.tap(() => backlog.drained.await),
    Effect.flatten,
    Effect.onInterrupt(() => awaitWhileRead(backlog))
  )
})

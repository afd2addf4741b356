/**
 * The stdio transport, as Maelstrom uses it: one message per line on standard input and output.
 *
 * A writer fiber drains a short queue. If the reader of standard output lags behind, the queue fills up, sends block,
 * and the node stops reading standard input. This backpressure keeps memory bounded.
 *
 * @module
 * @since 0.1.0
 */
import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Fiber from "effect/Fiber"
import * as Layer from "effect/Layer"
import * as Metric from "effect/Metric"
import * as Queue from "effect/Queue"
import * as Stdio from "effect/Stdio"
import * as Stream from "effect/Stream"
import * as Lines from "../../protocol/Lines.ts"
import { ErrorCode, ErrorReply } from "../../protocol/Message.ts"
import { type Outgoing, printer } from "../../protocol/Wire.ts"
import { textOf } from "../diagnostics/Defect.ts"
import * as LogToStderr from "../diagnostics/LogToStderr.ts"
import * as Metrics from "../diagnostics/Metrics.ts"
import { InputFailed, OutputClosed, Transport } from "./Transport.ts"
import * as LongLines from "./LongLines.ts"
import { acceptPrinted } from "./PlainData.ts"

/** The capacity of the output queue. */
const maxQueuedBatches = 4

/**
 * A batch of output ends once it has this many characters. Without a limit, the replies to a whole chunk of requests
 * might not fit into memory at once.
 */
const maxBatchChars = 1024 * 1024

/** How long an interrupted node waits for the reader of its standard output to take the queued messages. */
const flushTimeout = "500 millis"

const encoder = new TextEncoder()

const encode = (text: string): Uint8Array => {
  // Nearly all text is ASCII, one byte per character. Encoding into a preallocated array of that size takes half the
  // time.
  const bytes = new Uint8Array(text.length)
  return encoder.encodeInto(text, bytes).read === text.length ? bytes : encoder.encode(text)
}

/**
 * The error that replaces a reply that cannot be serialized, for instance because it exceeds the maximum string length.
 */
const toPrintError = (reply: Outgoing, thrown: unknown): Outgoing => {
  const isTooLong = thrown instanceof RangeError && thrown.message === "Invalid string length"
  const advice = isTooLong ? "; a read may ask for a part" : ""
  const text = `${reply.body.type} cannot be printed: ${textOf(thrown)}${advice}`
  return { ...reply, body: ErrorReply.make({ code: ErrorCode.crash, text }) }
}

/**
 * Serializes messages lazily, one batch at a time. If a message cannot be serialized, it is replaced by an error reply
 * if it is a reply, and dropped otherwise. Its exception is added to `failures`.
 */
function* printBatches(messages: ReadonlyArray<Outgoing>, failures: Array<unknown>): Iterable<Uint8Array> {
  const printLine = printer()
  let text = ""
  for (const message of messages) {
    try {
      text += `${printLine(message)}\n`
    } catch (thrown) {
      // Any handler may have produced this body. Its failure must not keep the replies to other clients from being
      // sent.
      failures.push(thrown)
      if (message.in_reply_to !== undefined) text += `${printLine(toPrintError(message, thrown))}\n`
    }
    if (text.length >= maxBatchChars) {
      yield encode(text)
      text = ""
    }
  }
  if (text !== "") yield encode(text)
}

const layerTransport = Layer.effect(
  Transport,
  Effect.gen(function* () {
    const stdio = yield* Stdio.Stdio
    const batches = yield* Queue.bounded<Uint8Array, Cause.Done>(maxQueuedBatches)
    const writer = yield* Stream.fromQueue(batches).pipe(
      Stream.run(stdio.stdout()),
      Effect.mapError((cause) => new OutputClosed({ cause })),
      // The end of input closes the scope: what is queued by then must still be written.
      Effect.ensuring(Queue.shutdown(batches)),
      Effect.forkDetach
    )
    const flushWithinTimeout = Fiber.await(writer).pipe(
      Effect.timeoutOption(flushTimeout),
      Effect.andThen(Fiber.interrupt(writer))
    )
    yield* Effect.addFinalizer((exit) =>
      Effect.andThen(
        Queue.end(batches),
        Exit.isSuccess(exit)
          ? Effect.interruptible(Fiber.await(writer)).pipe(Effect.onInterrupt(() => flushWithinTimeout))
          : flushWithinTimeout
      )
    )
    const limitBytes = LongLines.limitBytes()
    const write = (bytes: Uint8Array) =>
      Effect.andThen(Metric.update(Metrics.bytesOut, bytes.length), Queue.offer(batches, bytes))
    return Transport.of({
      incoming: stdio.stdin.pipe(
        Stream.mapError((cause) => new InputFailed({ cause })),
        Stream.mapAccumArrayEffect(
          () => Lines.start,
          (rest, chunks) => {
            let lines: ReadonlyArray<Lines.Line> = []
            let bytes = 0
            for (const chunk of chunks) {
              bytes += chunk.length
              const [next, completed] = Lines.push(rest, chunk, limitBytes)
              lines = lines.length === 0 ? completed : lines.concat(completed)
              rest = next
            }
            return Effect.as(Metric.update(Metrics.bytesIn, bytes), [rest, lines] as const)
          },
          { onHalt: (rest) => Lines.end(rest, limitBytes) }
        )
      ),
      send: acceptPrinted((messages) => {
        const failures: Array<unknown> = []
        return Effect.flatMap(Effect.forEach(printBatches(messages, failures), write, { discard: true }), () =>
          failures.length === 0 ? Effect.void : Effect.logError("a message cannot be printed", Cause.die(failures[0]))
        )
      }),
      closed: Fiber.join(writer),
      usesStdout: true
    })
  })
)

/**
 * The transport on standard input and output. Standard output is for messages, so this layer also sends Effect's log
 * and its `Console` to standard error.
 *
 * @category layers
 * @since 0.1.0
 */
export const layer: Layer.Layer<Transport, never, Stdio.Stdio> =
  // Not `Layer.merge`, which runs finalizers in fibers of their own: a signal must reach the wait for the last flush.
  Layer.provideMerge(layerTransport, LogToStderr.layer)

/**
 * `broadcast`: adds one value to a cluster on NATS, or one for each line of standard input.
 */
import * as Arr from "effect/Array"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Stdio from "effect/Stdio"
import * as Stream from "effect/Stream"
import * as Argument from "effect/cli/Argument"
import * as Command from "effect/cli/Command"
import { BroadcastOk } from "../../node/protocol/Broadcast.ts"
import type { Value } from "../../node/protocol/Value.ts"
import * as Words from "../../node/text/Words.ts"
import { forRequest } from "../../service/client/RequestJson.ts"
import * as Cluster from "../client/Cluster.ts"
import * as ValueInput from "../client/ValueInput.ts"
import * as ValueLines from "../client/ValueLines.ts"
import * as Process from "../Process.ts"

const callFor = (value: Value) => ({
  request: { type: "broadcast", message: forRequest(value) },
  reply: BroadcastOk
})

/** The maximum number of requests in flight. They all go to one node, which receives them in order. */
const batchSize = 500

/** How often the unanswered lines of a batch are retried. Adding a value is idempotent. */
const maxRetries = 2

/** Adds the value of a line. Returns why it is invalid or was refused, if so, and fails if no answer comes. */
const addLine = ({ ask }: Cluster.Client, node: string, { line }: ValueLines.NumberedLine) =>
  Result.match(ValueLines.parse(line), {
    onFailure: Effect.succeed,
    onSuccess: (value) =>
      Effect.matchEffect(ask(node, { ...callFor(value), isFollowUp: true }), {
        onSuccess: () => Effect.undefined,
        onFailure: (error) => (error._tag === "NatsError" ? Effect.fail(error) : Effect.succeed(error.message))
      })
  })

/** Adds the value of each line of stdin. It continues after a rejected line, and stops if no node answers. */
const addLines = Effect.fnUntraced(function* (client: Cluster.Client, wanted: string | undefined) {
  const { stdin } = yield* Stdio.Stdio
  let node = yield* Cluster.pickNode(client, wanted)
  let total = 0
  let rejected = 0
  const addBatch = Effect.fnUntraced(function* (batch: ReadonlyArray<ValueLines.NumberedLine>) {
    total += batch.length
    for (let pending = batch, retries = 0; ; retries++) {
      const results = yield* Effect.forEach(pending, (line) => Effect.result(addLine(client, node, line)), {
        concurrency: "unbounded"
      })
      const outcomes = Arr.zip(pending, results)
      for (const [{ number }, result] of outcomes) {
        if (Result.isFailure(result) || result.success === undefined) continue
        rejected++
        yield* Console.error(`line ${number}: ${result.success}`)
      }
      const unanswered = outcomes.flatMap(([line, result]) =>
        Result.isFailure(result) ? [{ line, error: result.failure }] : []
      )
      const [first] = unanswered
      if (first === undefined) return
      const stop = ({ message }: { readonly message: string }) =>
        new Process.Failed({ message: `line ${first.line.number} and later ones may not have been added: ${message}` })
      if (retries === maxRetries) return yield* stop(first.error)
      node = yield* Effect.mapError(Cluster.pickNode(client, wanted), stop)
      pending = unanswered.map(({ line }) => line)
    }
  })
  yield* ValueLines.split(stdin).pipe(
    Stream.mapError(({ message }) => new Process.Failed({ message: `standard input cannot be read (${message})` })),
    Stream.runForEach((lines) => Effect.forEach(Arr.chunksOf(lines, batchSize), addBatch, { discard: true }))
  )
  if (rejected > 0) {
    return yield* new Process.Failed({
      message: `${Words.number(rejected)} of ${Words.number(total)} values not added`
    })
  }
})

/** The subcommand. */
export const broadcast = Command.make(
  "broadcast",
  {
    ...Cluster.flags,
    text: Argument.String("VALUE").pipe(
      Argument.withDescription("Any JSON, or - for one value per line of standard input")
    )
  },
  Effect.fnUntraced(function* ({ node, text, ...options }) {
    if (text === "-") return yield* Cluster.withClient(options, (client) => addLines(client, node))
    const value = yield* ValueInput.parseArgument(text)
    yield* Cluster.withClient(options, ({ ask }) => ask(node, callFor(value)))
  })
).pipe(
  Command.withDescription(
    "Adds a value to a cluster on NATS. It exits once a node has acknowledged the value, which then spreads to all. " +
      "A line of standard input that is invalid or refused is reported with its number, the others are added, and the exit code is 1."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} broadcast --nats nats://m1 --cluster shop '{"block": "203.0.113.9"}'`,
      description: "an object"
    },
    {
      command: `${Process.executablePath()} broadcast --nats nats://m1 --cluster shop - < backup.jsonl`,
      description: "restores the output of read"
    }
  ])
)

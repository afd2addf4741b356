/**
 * `broadcast`: adds one value to the set, or each value on standard input.
 */
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import * as Argument from "effect/cli/Argument"
import * as Command from "effect/cli/Command"
import * as Words from "../../node/text/Words.ts"
import type { Client, Outcome } from "../../service/client/Client.ts"
import * as Cluster from "../client/Cluster.ts"
import * as Input from "../client/Input.ts"
import * as Output from "../client/Output.ts"
import * as ValueLines from "../client/ValueLines.ts"
import * as Process from "../Process.ts"

/** Adds each value as it arrives. It continues after one that is rejected, and stops if no node answers. */
const addInput = Effect.fnUntraced(function* ({ addAll, limit }: Client) {
  // Without values, this only finds a node: a wrong cluster should not go unnoticed until there is input.
  yield* addAll([])
  let total = 0
  let rejected = 0
  const addItems = Effect.fnUntraced(function* (items: ReadonlyArray<ValueLines.Item>) {
    total += items.length
    const outcomes = (yield* addAll(
      items.flatMap(({ value }) => (Result.isSuccess(value) ? [value.success] : []))
    )).values()
    for (const item of items) {
      const outcome: Outcome | undefined = Result.isFailure(item.value)
        ? { _tag: "Refused", message: item.value.failure }
        : outcomes.next().value
      if (outcome?._tag === "Unanswered") {
        return yield* new Process.Failed({
          message: `line ${item.first} and later ones may not have been added: ${outcome.message}`
        })
      }
      if (outcome?._tag !== "Refused") continue
      rejected++
      yield* Output.note(`${ValueLines.placeOf(item)}: ${outcome.message}`)
    }
  })
  yield* Stream.runForEach(ValueLines.split(Input.bytesOf("-"), limit), addItems)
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
    text: Argument.String("VALUE").pipe(Argument.withDescription("Any JSON, or - to read values from standard input"))
  },
  Effect.fnUntraced(function* ({ text, ...options }) {
    if (text === "-") return yield* Cluster.withClient(options, addInput)
    const value = yield* Input.parseArgument(text)
    yield* Cluster.withClient(options, ({ add }) => add(value))
  })
).pipe(
  Command.withDescription(
    "Adds a value to the set of a cluster. It exits once one node has acknowledged the value, which then spreads to all nodes. " +
      "On standard input, give one value per line; a value may also be pretty-printed over several lines. " +
      "If such a value is invalid or refused, the command reports its line number, adds the other values, and exits with code 1."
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

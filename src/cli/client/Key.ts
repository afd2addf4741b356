/**
 * The argument KEY.
 */
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as Argument from "effect/cli/Argument"
import { Key, limits } from "../../service/map/Messages.ts"
import * as Issue from "../../node/protocol/Issue.ts"
import * as Process from "../Process.ts"

/** Its parser. */
export const argument = Argument.String("KEY").pipe(
  Argument.withDescription(`Any text of up to ${limits.keyBytes} bytes; after --, it may begin with a dash`)
)

const decode = Schema.decodeEffect(Key)

/** Refuses what nodes would refuse, before any is asked. */
export const check = (key: string): Effect.Effect<string, Process.UsageError> =>
  Effect.mapError(decode(key), ({ issue }) => new Process.UsageError({ message: Issue.format(issue, ["KEY"]) }))

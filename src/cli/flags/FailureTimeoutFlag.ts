/**
 * `--failure-timeout`, which `serve` and `simulate` read alike.
 */
import * as Effect from "effect/Effect"
import * as Flag from "effect/cli/Flag"
import * as FailureTimeout from "../../service/nats/FailureTimeout.ts"
import * as Flags from "./Flags.ts"

/** Parses the timeout to ms, or fails with the reason. A number without a unit means seconds, as in other flags. */
export const parseMs = (text: string): Effect.Effect<number, string> => {
  const ms = FailureTimeout.parseMs(text) ?? FailureTimeout.parseMs(`${Number(text)}s`)
  if (ms !== undefined) return Effect.succeed(ms)
  return Effect.fail(`is ${JSON.stringify(text)}, but must be ${FailureTimeout.expected}`)
}

const name = "failure-timeout"
const description =
  "With --publish: how long the peers of a node wait for a message from it before they declare it dead"
const defaultText = `${FailureTimeout.defaultMs / 1000}s`

/** The flag of `simulate`. */
export const simulated: Flags.Described<number> = {
  flag: `--${name} TIME`,
  description,
  accepts: FailureTimeout.expected,
  defaultText,
  parser: Flags.last(Flag.String(name)).pipe(
    Flag.withMetavar("time"),
    Flag.mapEffect((text) => Effect.mapError(parseMs(text), (reason) => Flags.invalidValue(name, text, reason))),
    Flag.withDefault(FailureTimeout.defaultMs),
    Flag.withDescription(`${description}; ${FailureTimeout.expected} (${defaultText})`)
  )
}

/** `--ttl`, of the commands that set keys. */
import * as Effect from "effect/Effect"
import * as Flag from "effect/cli/Flag"
import * as Ttl from "../../service/map/Ttl.ts"
import * as Flags from "./Flags.ts"

/** Parses to ms, or to undefined for never. */
export const make = (description: string): Flag.Flag<number | undefined> =>
  Flags.last(Flag.String("ttl")).pipe(
    Flag.withMetavar("time"),
    Flag.mapEffect((text): Effect.Effect<number | undefined, ReturnType<typeof Flags.invalid>> => {
      const ms = Ttl.parseMs(text)
      return ms === undefined
        ? Effect.fail(Flags.invalidValue("ttl", text, `must be ${Ttl.expected}`))
        : Effect.succeed(ms)
    }),
    Flag.withDefault(undefined),
    Flag.withDescription(`${description}: ${Ttl.expected} (never)`)
  )

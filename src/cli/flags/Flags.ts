/**
 * Flags with their descriptions, and the flags of a node. The help and the tables in the documentation are made from them.
 */
import * as Arr from "effect/Array"
import type * as Config from "effect/Config"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import * as Struct from "effect/Struct"
import * as CliError from "effect/cli/CliError"
import * as Flag from "effect/cli/Flag"
import * as Issue from "../../protocol/Issue.ts"
import * as Range from "../../text/Range.ts"
import * as Process from "../Process.ts"

/** What is said of a flag. */
export interface Doc {
  /** As it is written on the command line, with what stands for its value if that is free text: `--out DIR`. */
  readonly flag: string
  readonly description: string
  /** The values that it takes; empty if it is a switch or takes free text. */
  readonly accepts: string
  /** Its default; empty if it has none. */
  readonly defaultText: string
}

/** A flag with its description. */
export interface Described<A> extends Doc {
  readonly parser: Flag.Flag<A>
}

/** The error for a value that a flag does not take. */
export const invalid = (name: string, reason: string) =>
  new CliError.ValidationError({ message: Issue.withPath([`--${name}`], reason) })

/** A flag that may be given several times, for instance where a script adds flags of its own. The last one counts. */
export const last = <A>(flag: Flag.Flag<A>): Flag.Flag<A> =>
  Flag.atLeast(flag, 1).pipe(Flag.filterMap(Arr.last, () => "a value"))

/** A flag that takes a number within a range. */
export const number = (name: string, range: Range.Range): Flag.Flag<number> => {
  const decode = Schema.decodeEffect(Range.fromText(range))
  return last(Flag.String(name)).pipe(
    Flag.withMetavar("number"),
    Flag.mapEffect((text) => Effect.mapError(decode(text), ({ issue }) => invalid(name, Issue.format(issue))))
  )
}

/** A flag that takes a port, and may be left out. */
export const optionalPort = (name: string): Flag.Flag<number | undefined> =>
  Flag.withDefault(number(name, { minimum: 1, maximum: 65_535, isInteger: true }), undefined)

/** A flag that takes free text, and may be left out. */
export const optionalText = (name: string, metavar: string): Flag.Flag<string | undefined> =>
  last(Flag.String(name)).pipe(Flag.withMetavar(metavar), Flag.withDefault(undefined))

/** A flag that takes a number, which is multiplied by `unit`. */
export const numeric = (
  name: string,
  description: string,
  range: Range.Range,
  defaultValue: number,
  unit = 1
): Described<number> => {
  const accepts = Range.describe(range)
  return {
    flag: `--${name}`,
    description,
    accepts,
    defaultText: Range.format(defaultValue),
    parser: number(name, range).pipe(
      Flag.withDefault(defaultValue),
      Flag.map((value) => value * unit),
      Flag.withDescription(`${description}. ${accepts} (${Range.format(defaultValue)})`)
    )
  }
}

/** A flag without a default, that takes free text. */
export const describe = <A>(flag: string, description: string, parser: Flag.Flag<A>): Described<A> => ({
  flag,
  description,
  accepts: "",
  defaultText: "",
  parser: Flag.withDescription(parser, description)
})

/** A flag that takes nothing. */
export const toggle = (name: string, description: string): Described<boolean> =>
  describe(`--${name}`, description, last(Flag.Boolean(name)).pipe(Flag.withDefault(false)))

interface ParserOf extends Struct.Lambda {
  <A>(flag: Described<A>): Flag.Flag<A>
  readonly "~lambda.out": this["~lambda.in"] extends Described<infer A> ? Flag.Flag<A> : never
}

/** The parsers of flags, by the same names. */
export const parsers = <const Flags extends Record<string, Described<unknown>>>(flags: Flags) =>
  Struct.map(
    flags,
    Struct.lambda<ParserOf>(({ parser }) => parser)
  )

/** A name as code in Markdown. */
export const code = (text: string): string => `\`${text}\``

/** Names as code in Markdown, separated by commas. */
export const codes = (names: ReadonlyArray<string>): string => names.map(code).join(", ")

/** A flag's value, or else its variable's. Unlike `Flag.withFallbackConfig`, an error names the variable. */
export const orVariable =
  <A>(config: Config.Config<A>) =>
  (flag: Flag.Flag<A>): Flag.Flag<A> =>
    flag.pipe(
      Flag.optional,
      Flag.mapEffect(
        Option.match({
          onSome: (value) => Effect.succeed(value),
          onNone: () =>
            Effect.mapError(
              config,
              (error) => new CliError.ValidationError({ message: Process.formatConfigError(error) })
            )
        })
      )
    )

/**
 * Builders for flags that carry their own documentation. The help and the manual's flag tables are generated from it.
 */
import * as Arr from "effect/Array"
import type * as Config from "effect/Config"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import * as Struct from "effect/Struct"
import * as CliError from "effect/cli/CliError"
import * as Flag from "effect/cli/Flag"
import * as Issue from "../../node/protocol/Issue.ts"
import * as Range from "../../node/text/Range.ts"
import * as Process from "../Process.ts"

/** The documentation of a flag. */
export interface Doc {
  /** The flag as it is typed, with a placeholder if its value is free text: `--out DIR`. */
  readonly flag: string
  readonly description: string
  /** The accepted values; empty for a switch or free text. */
  readonly accepts: string
  /** The default, formatted; empty if there is none. */
  readonly defaultText: string
}

/** A flag's parser with its documentation. */
export interface Described<A> extends Doc {
  readonly parser: Flag.Flag<A>
}

/** The error for an invalid value of a flag. */
export const invalid = (name: string, reason: string) =>
  new CliError.ValidationError({ message: Issue.withPath([`--${name}`], reason) })

/** Like {@link invalid}, but quotes the value, so that stray quotes or a line end in it show. Not for secrets. */
export const invalidValue = (name: string, text: string, reason: string): CliError.ValidationError =>
  invalid(name, `${reason}, not ${JSON.stringify(text)}`)

/** Lets a flag be repeated, for instance by a script that appends its own flags. The last occurrence wins. */
export const last = <A>(flag: Flag.Flag<A>): Flag.Flag<A> =>
  Flag.atLeast(flag, 1).pipe(Flag.filterMap(Arr.last, () => "a value"))

/** A flag that takes a number within a range. */
export const number = (name: string, range: Range.Range): Flag.Flag<number> => {
  const decode = Schema.decodeEffect(Range.fromText(range))
  return last(Flag.String(name)).pipe(
    Flag.withMetavar("number"),
    Flag.mapEffect((text) =>
      Effect.mapError(decode(text), ({ issue }) => invalidValue(name, text, Issue.format(issue)))
    )
  )
}

/** An optional flag that takes free text. */
export const optionalText = (name: string, metavar: string): Flag.Flag<string | undefined> =>
  last(Flag.String(name)).pipe(Flag.withMetavar(metavar), Flag.withDefault(undefined))

const adviseOneCommandEach = (values: ReadonlyArray<string>): string =>
  `takes one value, but got ${values.map((value) => JSON.stringify(value)).join(", ")}; run one command for each`

/**
 * An optional flag such as `--prefix` or `--nats`. Whoever repeats it may expect the command to use each value, so a
 * second, different value is refused. `explain` gives the reason, from the distinct values.
 */
export const singleText = (
  name: string,
  metavar: string,
  explain: (values: ReadonlyArray<string>) => string = adviseOneCommandEach
): Flag.Flag<string | undefined> =>
  Flag.atLeast(Flag.String(name), 1).pipe(
    Flag.withMetavar(metavar),
    Flag.map(Arr.dedupe),
    Flag.mapEffect((values) =>
      values.length === 1 ? Effect.succeed(values[0]) : Effect.fail(invalid(name, explain(values)))
    ),
    Flag.withDefault(undefined)
  )

/** A documented numeric flag with a default. Its value is multiplied by `unit`. */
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

/** Documents a parser, with no range and no default to show. */
export const describe = <A>(flag: string, description: string, parser: Flag.Flag<A>): Described<A> => ({
  flag,
  description,
  accepts: "",
  defaultText: "",
  parser: Flag.withDescription(parser, description)
})

/** A documented boolean switch. */
export const toggle = (name: string, description: string): Described<boolean> =>
  describe(`--${name}`, description, last(Flag.Boolean(name)).pipe(Flag.withDefault(false)))

interface ParserOf extends Struct.Lambda {
  <A>(flag: Described<A>): Flag.Flag<A>
  readonly "~lambda.out": this["~lambda.in"] extends Described<infer A> ? Flag.Flag<A> : never
}

/** Maps a record of documented flags to their parsers. */
export const parsers = <const Flags extends Record<string, Described<unknown>>>(flags: Flags) =>
  Struct.map(
    flags,
    Struct.lambda<ParserOf>(({ parser }) => parser)
  )

/** Formats a name as inline code in Markdown. */
export const code = (text: string): string => `\`${text}\``

/** Formats names as inline code in Markdown, separated by commas. */
export const codes = (names: ReadonlyArray<string>): string => names.map(code).join(", ")

/** Falls back to an environment variable. Unlike with `Flag.withFallbackConfig`, an error names the variable. */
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

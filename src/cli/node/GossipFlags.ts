/**
 * Reads a command line of gossip flags alone, such as `--profile fast --fanout 3`, without the full parser. Loading
 * that parser doubles a node's start-up time, so 25 nodes on two cores could miss Maelstrom's timeout for `init`.
 *
 * This shortcut must never disagree with the full parser. So it only overrides the flags' environment variables, and
 * reports no errors: it leaves every unusual or invalid command line to the full parser.
 */
import * as Arr from "effect/Array"
import * as Config from "effect/Config"
import * as ConfigProvider from "effect/ConfigProvider"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Settings from "../../node/api/Settings.ts"
import { flagOf } from "../../node/text/FlagNames.ts"
import * as Environment from "../Environment.ts"
import * as Node from "./Node.ts"

const variablesByFlag: ReadonlyMap<string, string> = new Map([
  ...Settings.names.map((name) => [`--${flagOf(name)}`, Settings.descriptions[name].variable] as const),
  ["--profile", Settings.profileVariable],
  ["--peers", Node.peersVariable]
])

/** The gossip flags, as they are typed. The build copies this list into bin.ts. */
export const names: ReadonlyArray<string> = [...variablesByFlag.keys()]

/** A word or a number. The full parser may read other text differently: to it, `-x` is a flag and not a value. */
const plainValue = /^[\w.]+$/

/** Translates `--name value` pairs to variables. None for any other arguments, and for a repeated flag. */
const toVariables = (args: ReadonlyArray<string>): Option.Option<Record<string, string>> => {
  const variables: Record<string, string> = {}
  for (const [flag, value = ""] of Arr.chunksOf(args, 2)) {
    const variable = variablesByFlag.get(flag)
    if (variable === undefined || variable in variables || !plainValue.test(value)) return Option.none()
    variables[variable] = value
  }
  return Option.some(variables)
}

/** Only the full parser reads and validates the journal's variables. */
const hasJournalVariable: Config.Config<boolean> = Config.all(
  [Node.dataVariable, Node.durabilityVariable].map((variable) => Config.option(Config.String(variable)))
).pipe(Config.map((values) => values.some(Option.isSome)))

/** Reads a node's options from these arguments and the environment. None means that the full parser must read them. */
export const read: (args: ReadonlyArray<string>) => Effect.Effect<Option.Option<Node.Options>> = Effect.fnUntraced(
  function* (args: ReadonlyArray<string>) {
    const overrides = toVariables(args)
    const environment = Environment.stripping(yield* ConfigProvider.ConfigProvider)
    if (Option.isNone(overrides) || (yield* hasJournalVariable.parse(environment))) return Option.none()
    const provider = ConfigProvider.orElse(ConfigProvider.fromEnv({ env: overrides.value }), environment)
    return Option.some(yield* Config.all(Node.config).parse(provider))
  },
  Effect.catchTag("ConfigError", () => Effect.succeedNone)
)

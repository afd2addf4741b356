/**
 * The tuning parameters of gossip. This module has their definitions and profiles, the service that provides them to a
 * node, and the environment variables that set them.
 *
 * @module
 * @since 0.1.0
 */
import * as Config from "effect/Config"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Record from "effect/Record"
import {
  change,
  type Changes,
  descriptions,
  names,
  type Profile,
  profileNames,
  profiles,
  type SettingsShape
} from "../gossip/Settings.ts"
import { refuse } from "../runtime/diagnostics/InvalidSetup.ts"
import * as Range from "../text/Range.ts"

export {
  change,
  type Changes,
  defaults,
  type Description,
  descriptions,
  fields,
  type Name,
  names,
  type Profile,
  profileNames,
  profiles,
  type SettingsShape
} from "../gossip/Settings.ts"
export { Configurable, MaxMemoryMb, maxMemoryRange, Publish } from "../replication/Options.ts"

/**
 * For each setting, a `Config` that reads its environment variable. The result is undefined if the variable is not set.
 *
 * @category configuration
 * @since 0.1.0
 */
export const config = Record.map(descriptions, ({ range, variable }) =>
  Config.schema(Range.fromText(range), variable).pipe(Config.withDefault(undefined))
)

/**
 * The environment variable that names the profile.
 *
 * @category constants
 * @since 0.1.0
 */
export const profileVariable = "MAELSTROM_GOSSIP_PROFILE"

/**
 * Reads the profile's name from the environment variable {@link profileVariable}. Default: `"default"`.
 *
 * @category configuration
 * @since 0.1.0
 */
export const profileConfig = Config.Literals(profileNames, profileVariable).pipe(Config.withDefault("default"))

/** Dies if a setting is outside its range. A computed fanout, such as `Math.log(n)` or `Infinity`, is rounded first. */
const validate = (given: SettingsShape): Effect.Effect<SettingsShape> => {
  const fanout = Math.min(Math.ceil(given.fanout), descriptions.fanout.range.maximum)
  const settings = { ...given, fanout }
  const name = names.find((one) => !Range.includes(descriptions[one].range, settings[one]))
  return name === undefined
    ? Effect.succeed(settings)
    : refuse(`Settings.layer: ${name} is ${given[name]}, but ${Range.describeExpected(descriptions[name].range)}`)
}

/**
 * The settings that a node starts with.
 *
 * @category services
 * @since 0.1.0
 */
export class Settings extends Context.Service<Settings, SettingsShape>()("maelstrom-gossip/gossip/Settings") {
  /** The settings of a profile, with overrides. It rounds `fanout` up, and dies on a value outside its range. */
  static readonly layer = (changes: Changes = {}, profile: Profile = "default"): Layer.Layer<Settings> =>
    Layer.effect(
      Settings,
      Effect.suspend(() => validate(change(profiles[profile], changes)))
    )

  /**
   * Reads the settings from the environment. It starts from the profile that `MAELSTROM_GOSSIP_PROFILE` names, and
   * overrides each setting whose own variable is set.
   */
  static readonly layerConfig = Layer.effect(
    Settings,
    Config.all({ profile: profileConfig, changes: Config.all(config) }).pipe(
      Config.map(({ changes, profile }) => change(profiles[profile], changes))
    )
  )
}

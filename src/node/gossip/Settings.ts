/**
 * The tuning parameters of gossip.
 *
 * {@link descriptions} is their single definition. Flags, environment variables, the fields of `configure`, the
 * profiles, the help and the tables in the docs are generated from it.
 *
 * @module
 * @since 0.1.0
 */
import * as Config from "effect/Config"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Record from "effect/Record"
import * as Range from "../text/Range.ts"
import { refuse } from "../runtime/diagnostics/InvalidSetup.ts"

/**
 * The names of the profiles: presets that trade message count against latency. docs/reference/MEASUREMENTS.md has
 * the figures for each profile.
 *
 * @category constants
 * @since 0.1.0
 */
export const profileNames = ["default", "fast", "frugal"] as const
/**
 * The name of a profile.
 *
 * @category models
 * @since 0.1.0
 */
export type Profile = (typeof profileNames)[number]

/**
 * The definition of a setting.
 *
 * @category models
 * @since 0.1.0
 */
export interface Description {
  /** The help text. If the manual uses a letter for the setting, such as K for `fanout`, the text begins with it. */
  readonly meaning: string
  readonly range: Range.Range
  /** The environment variable for this setting. */
  readonly variable: string
  /** The setting's value in each profile. */
  readonly values: Readonly<Record<Profile, number>>
}

const describe = <const Names extends string>(
  descriptions: Readonly<Record<Names, Description>>
): Readonly<Record<Names, Description>> => descriptions

/**
 * Every setting, by the name that it has in messages.
 *
 * @category constants
 * @since 0.1.0
 */
export const descriptions = describe({
  fanout: {
    meaning:
      "K: how many random peers a new value is forwarded to at once; 0 leaves the value to the next meeting (gossip round), if meetings are on",
    range: Range.integer(0, 1_000_000),
    variable: "MAELSTROM_GOSSIP_FANOUT",
    values: { default: 2, fast: 0, frugal: 0 }
  },
  meeting_ms: {
    meaning: "T: the interval between meetings (gossip rounds), in ms; 0 disables them",
    range: Range.integer(0, 3_600_000),
    variable: "MAELSTROM_GOSSIP_MEETING_MS",
    values: { default: 150, fast: 460, frugal: 1750 }
  },
  hosts: {
    meaning: "H: how many hosts (coordinators) a meeting has",
    range: Range.integer(1, 1_000_000),
    variable: "MAELSTROM_GOSSIP_HOSTS",
    values: { default: 1, fast: 1, frugal: 1 }
  },
  attendance: {
    meaning:
      "Q: the share of a meeting's guests (the nodes with new values) that its host waits for; below 1, the values of late guests wait for the next meeting",
    range: Range.number(0.1, 1),
    variable: "MAELSTROM_GOSSIP_ATTENDANCE",
    values: { default: 1, fast: 1, frugal: 1 }
  },
  rounds: {
    meaning:
      "R: the maximum number of meetings to which a node brings a value; if no host has sent the value to all nodes by then, only anti-entropy spreads it",
    range: Range.integer(1, 1000),
    variable: "MAELSTROM_GOSSIP_ROUNDS",
    values: { default: 10, fast: 10, frugal: 10 }
  },
  repair_interval_ms: {
    meaning: "A: the base interval of anti-entropy (comparing digests with a peer), in ms; 0 disables repair",
    range: Range.integer(0, 3_600_000),
    variable: "MAELSTROM_GOSSIP_REPAIR_INTERVAL_MS",
    values: { default: 1000, fast: 700, frugal: 2000 }
  },
  message_values: {
    meaning: "The maximum number of values in a message; the rest go into further messages",
    range: Range.integer(1, 1_000_000),
    variable: "MAELSTROM_GOSSIP_MESSAGE_VALUES",
    values: { default: 10_000, fast: 10_000, frugal: 10_000 }
  },
  message_bytes: {
    meaning: "The maximum size of a message in bytes, unless a single value is larger",
    range: Range.integer(4000, 1_000_000_000),
    variable: "MAELSTROM_GOSSIP_MESSAGE_BYTES",
    values: { default: 1_000_000, fast: 1_000_000, frugal: 1_000_000 }
  }
})

/**
 * The name of a setting.
 *
 * @category models
 * @since 0.1.0
 */
export type Name = keyof typeof descriptions
/**
 * The names of the settings.
 *
 * @category constants
 * @since 0.1.0
 */
export const names = Record.keys(descriptions)

/**
 * The settings of a node. `configure` changes them at runtime.
 *
 * @category models
 * @since 0.1.0
 */
export type SettingsShape = { readonly [name in Name]: number }

/**
 * New values for some of the settings.
 *
 * @category models
 * @since 0.1.0
 */
export type Changes = { readonly [name in Name]?: number | undefined }

/**
 * Each setting as a schema, for messages.
 *
 * @category schemas
 * @since 0.1.0
 */
export const fields = Record.map(descriptions, ({ range }) => Range.schema(range))

const ofProfile = (profile: Profile): SettingsShape => Record.map(descriptions, ({ values }) => values[profile])

/**
 * The settings of each profile.
 *
 * @category constants
 * @since 0.1.0
 */
export const profiles: Readonly<Record<Profile, SettingsShape>> = {
  /** Forwards a new value to two random peers at once. Meetings (gossip rounds) reach the nodes that this misses. */
  default: ofProfile("default"),
  /** Meetings only, twice a second: all nodes know a value within half a second. */
  fast: ofProfile("fast"),
  /** Meetings only, every second or two: the fewest messages. */
  frugal: ofProfile("frugal")
}

/**
 * The settings of the default profile.
 *
 * @category constants
 * @since 0.1.0
 */
export const defaults: SettingsShape = profiles.default

/**
 * Returns `settings` with `changes` applied. A setting that is missing or undefined in `changes` keeps its value.
 *
 * @category transforming
 * @since 0.1.0
 */
export const change = (settings: SettingsShape, changes: Changes): SettingsShape =>
  Record.map(settings, (value, name) => changes[name] ?? value)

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

/**
 * Whether a node publishes its clients' values to all nodes in one message, if its transport can do that. Otherwise the
 * node forwards them to `fanout` random peers. Default: false, but true in a `Gossip.layer` to which you have provided
 * no `Settings`, `Peers` or `Forwarding`.
 *
 * @category references
 * @since 0.3.0
 */
export const Publish = Context.Reference<boolean>("maelstrom-gossip/gossip/Settings/Publish", {
  defaultValue: () => false
})

/**
 * How many MB of the heap a node's set may take. The node's map, if it has one, may take as much again. The node
 * refuses a client's write that would exceed this limit. Default: about a quarter of the heap.
 *
 * @category references
 * @since 0.3.0
 */
export const MaxMemoryMb = Context.Reference<number | undefined>("maelstrom-gossip/gossip/Settings/MaxMemoryMb", {
  defaultValue: () => undefined
})

/**
 * The valid range of {@link MaxMemoryMb}.
 *
 * @category constants
 * @since 0.3.0
 */
export const maxMemoryRange = Range.integer(1, 1_000_000)

/**
 * Whether a node accepts `configure` messages. Default: true.
 *
 * @category references
 * @since 0.3.0
 */
export const Configurable = Context.Reference<boolean>("maelstrom-gossip/gossip/Settings/Configurable", {
  defaultValue: () => true
})

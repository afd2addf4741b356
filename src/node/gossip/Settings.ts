/**
 * The tuning parameters of gossip.
 *
 * {@link descriptions} is their single definition. Flags, environment variables, the fields of `configure`, the
 * profiles, the help and the tables in the docs are generated from it.
 */
import * as Record from "effect/Record"
import * as Range from "../text/Range.ts"

/**
 * The names of the profiles: presets that trade message count against latency. Only with `plain` can a value miss a
 * node for good. docs/reference/FIGURES.md has the figures for the others.
 *
 * @category constants
 * @since 0.1.0
 */
export const profileNames = ["default", "fast", "frugal", "plain"] as const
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
    values: { default: 2, fast: 0, frugal: 0, plain: 2 }
  },
  meeting_ms: {
    meaning: "T: the interval between meetings (gossip rounds), in ms; 0 disables them",
    range: Range.integer(0, 3_600_000),
    variable: "MAELSTROM_GOSSIP_MEETING_MS",
    values: { default: 150, fast: 460, frugal: 1750, plain: 0 }
  },
  hosts: {
    meaning: "H: how many hosts (coordinators) a meeting has",
    range: Range.integer(1, 1_000_000),
    variable: "MAELSTROM_GOSSIP_HOSTS",
    values: { default: 1, fast: 1, frugal: 1, plain: 1 }
  },
  attendance: {
    meaning:
      "Q: the share of a meeting's guests (the nodes with new values) that its host waits for; below 1, the values of late guests wait for the next meeting",
    range: Range.number(0.1, 1),
    variable: "MAELSTROM_GOSSIP_ATTENDANCE",
    values: { default: 1, fast: 1, frugal: 1, plain: 1 }
  },
  rounds: {
    meaning:
      "R: the maximum number of meetings to which a node brings a value; if no host has sent the value to all nodes by then, only anti-entropy spreads it",
    range: Range.integer(1, 1000),
    variable: "MAELSTROM_GOSSIP_ROUNDS",
    values: { default: 10, fast: 10, frugal: 10, plain: 10 }
  },
  repair_interval_ms: {
    meaning: "A: the base interval of anti-entropy (comparing digests with a peer), in ms; 0 disables repair",
    range: Range.integer(0, 3_600_000),
    variable: "MAELSTROM_GOSSIP_REPAIR_INTERVAL_MS",
    values: { default: 1000, fast: 700, frugal: 2000, plain: 0 }
  },
  message_values: {
    meaning: "The maximum number of values in a message; the rest go into further messages",
    range: Range.integer(1, 1_000_000),
    variable: "MAELSTROM_GOSSIP_MESSAGE_VALUES",
    values: { default: 10_000, fast: 10_000, frugal: 10_000, plain: 10_000 }
  },
  message_bytes: {
    meaning: "The maximum size of a message in bytes, unless a single value is larger",
    range: Range.integer(4000, 1_000_000_000),
    variable: "MAELSTROM_GOSSIP_MESSAGE_BYTES",
    values: { default: 1_000_000, fast: 1_000_000, frugal: 1_000_000, plain: 1_000_000 }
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
  /** Meetings only, about twice a second: at a latency of 100 ms, a value takes up to about 600 ms. */
  fast: ofProfile("fast"),
  /** Meetings only, every second or two: the fewest messages. */
  frugal: ofProfile("frugal"),
  /** Gossip fanout and nothing else: no meetings and no anti-entropy. A value may miss some nodes. */
  plain: ofProfile("plain")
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

/**
 * The flags of a node. Each falls back to an environment variable.
 */
import * as Config from "effect/Config"
import * as Option from "effect/Option"
import * as Record from "effect/Record"
import * as Flag from "effect/cli/Flag"
import * as Settings from "../../node/api/Settings.ts"
import { durabilities } from "../../service/journal/FileJournal.ts"
import { flagOf } from "../../node/text/FlagNames.ts"
import * as Range from "../../node/text/Range.ts"
import { code, codes, describe, type Described, last, number, orVariable } from "./Flags.ts"
import * as Node from "../node/Node.ts"

/** A flag whose value may come from an environment variable instead. */
export interface NodeFlag<A> extends Described<A> {
  readonly variable: string
}

const choice = <const Names extends ReadonlyArray<string>>(
  name: string,
  names: Names,
  config: Config.Config<Names[number]>,
  { description, defaultText, variable }: Pick<NodeFlag<unknown>, "description" | "defaultText" | "variable">
): NodeFlag<Names[number]> => ({
  flag: `--${name}`,
  description,
  accepts: codes(names),
  defaultText: code(defaultText),
  variable,
  parser: last(Flag.Literals(name, names)).pipe(
    orVariable(config),
    Flag.withDescription(`${description} (${variable}; ${defaultText})`)
  )
})

/** The settings that have no effect without meetings. */
const meetingSettings: ReadonlySet<Settings.Name> = new Set(["hosts", "attendance", "rounds"])

/** The flag for one gossip setting. It parses to undefined if neither it nor its variable is given. */
const setting = ({ meaning, range, values, variable }: Settings.Description, name: Settings.Name) => {
  const description = meetingSettings.has(name) ? `${meaning}. Needs --meeting-ms above 0` : meaning
  const flag = flagOf(name)
  const accepts = Range.describe(range)
  const defaultText = Range.format(values.default)
  return {
    flag: `--${flag}`,
    description,
    accepts,
    defaultText,
    variable,
    parser: number(flag, range).pipe(
      Flag.map((value): number | undefined => value),
      orVariable(Settings.config[name]),
      Flag.withDescription(`${description}. ${accepts} (${variable}; ${defaultText})`)
    )
  }
}

/** `--profile`: a preset for all settings. */
export const profile = choice("profile", Settings.profileNames, Node.config.profile, {
  description: "A preset for the gossip settings; a flag or variable for a single setting overrides it",
  defaultText: "default",
  variable: Settings.profileVariable
})

/**
 * `--profile` for `serve`. It has no default, because giving a profile, even `default`, makes the node spread values
 * by gossip instead of publishing each to all nodes in one NATS message.
 */
export const givenProfile = last(Flag.Literals("profile", Settings.profileNames)).pipe(
  Flag.map((name): Settings.Profile | undefined => name),
  orVariable(Config.withDefault(Config.Literals(Settings.profileNames, Settings.profileVariable), undefined)),
  Flag.withDescription(
    `Spreads values by gossip, with the settings of this profile. Without --fanout, and with no profile or plain, the node publishes each value to all nodes in one NATS message (${Settings.profileVariable})`
  )
)

/** One flag for each gossip setting. */
export const settings = Record.map(Settings.descriptions, setting)

/** `--peers`: the peer selection. */
export const peers = choice("peers", Node.peerChoices, Node.config.peers, {
  description: "Which nodes are peers: all, or only the neighbours in the topology message",
  defaultText: "all",
  variable: Node.peersVariable
})

/** Documents a flag that has a variable and no default. */
const withVariable = <A>(flag: string, variable: string, description: string, parser: Flag.Flag<A>): NodeFlag<A> => ({
  ...describe(flag, `${description} (${variable})`, parser),
  description,
  variable
})

const data = withVariable(
  "--data DIR",
  Node.dataVariable,
  "Keeps a journal in this folder, one subfolder per node; a restarted node recovers from it",
  last(Flag.String("data")).pipe(
    Flag.withMetavar("dir"),
    Flag.withDefault(undefined),
    Flag.filterMap(
      (folder) => (folder === "" ? Option.none() : Option.some(folder)),
      () => "the name of a folder"
    )
  )
)

const durability = {
  ...withVariable(
    "--durability",
    Node.durabilityVariable,
    "With --data: disk, the default, means that an acknowledged write survives a power cut (fsync); process means that it survives only a crash of the process",
    last(Flag.Literals("durability", durabilities)).pipe(Flag.withDefault(undefined))
  ),
  accepts: codes(durabilities),
  defaultText: code("disk")
}

/** The flags of the journal. `Storage` reads their variables. Simulated nodes do not have these flags. */
export const storage = { data, durability }

const maxMemoryDescription =
  "How many MB of the heap the set may take; the map may take as much again. The node refuses a client's write that would exceed the limit"

const maxMemoryMb: NodeFlag<number | undefined> = {
  flag: "--max-memory-mb",
  description: maxMemoryDescription,
  accepts: Range.describe(Settings.maxMemoryRange),
  defaultText: "about a quarter of the heap",
  variable: Node.maxMemoryVariable,
  parser: number("max-memory-mb", Settings.maxMemoryRange).pipe(
    Flag.map((mb): number | undefined => mb),
    orVariable(Node.config.maxMemoryMb),
    Flag.withDescription(`${maxMemoryDescription} (${Node.maxMemoryVariable}; about a quarter of the heap)`)
  )
}

const refuseConfigure = withVariable(
  "--refuse-configure",
  Node.refuseConfigureVariable,
  "Rejects configure messages, so that no client can change the settings",
  last(Flag.Boolean("refuse-configure")).pipe(orVariable(Node.config.refuseConfigure))
)

/** The flags that protect a node from its clients. Simulated nodes do not have them. */
export const guards = { maxMemoryMb, refuseConfigure }

/** The options of a node: each is its flag's value, else its variable's, else its default. */
export const options = {
  profile: profile.parser,
  settings: Record.map(settings, ({ parser }) => parser),
  peers: peers.parser
}

/**
 * Parses the flags of the `simulate` command from name-value strings, the form in which the playground's URL holds
 * them.
 */
import * as Effect from "effect/Effect"
import * as Record from "effect/Record"
import * as Schema from "effect/Schema"
import { type Options, peerChoices } from "../../node/api/Parts.ts"
import * as Settings from "../../node/gossip/Settings.ts"
import * as Issue from "../../node/protocol/Issue.ts"
import { flagOf, msPerUnit } from "../../node/text/FlagNames.ts"
import * as FailureTimeout from "../../service/nats/FailureTimeout.ts"
import * as Scenario from "../drivers/Scenario.ts"
import { InvalidOptions } from "../world/ClusterError.ts"

/** Flags by name, without the leading dashes. */
export type Flags = Readonly<Record<string, string>>

const defaults: Readonly<Record<string, unknown>> = {
  ...Scenario.defaults,
  ...Settings.defaults,
  publish: false,
  random_names: false,
  failure_timeout: FailureTimeout.defaultMs,
  profile: "default",
  peers: "all"
}
const names = new Map(Record.keys(defaults).map((name) => [flagOf(name), name]))

/** Parses the value of a setting, by the type of its default. */
const parseValue = (name: string, text: string): unknown => {
  const kind = defaults[name]
  if (typeof kind === "number") return text.trim() === "" ? NaN : Number(text) * (msPerUnit[name] ?? 1)
  if (typeof kind === "boolean") return text === "true"
  return Array.isArray(kind) ? text.split(",") : text
}

const ParsedFlags = Schema.Struct({
  ...Scenario.Scenario.fields,
  profile: Schema.Literals(Settings.profileNames),
  peers: Schema.Literals(peerChoices),
  settings: Schema.Struct(Record.map(Settings.fields, Schema.optionalKey))
})
const decode = Schema.decodeUnknownEffect(ParsedFlags)

/** The parsed flags: a scenario and the options of its nodes. */
export interface Parsed {
  readonly scenario: Scenario.Scenario
  readonly node: Options
}

/** Parses flags. Missing ones take their defaults. */
export const read = Effect.fnUntraced(function* (flags: Flags) {
  const given: Record<string, unknown> = { ...Scenario.defaults, profile: "default", peers: "all" }
  const settings: Record<string, unknown> = {}
  for (const [flag, text] of Record.toEntries(flags)) {
    const name = names.get(flag)
    if (name === undefined) return yield* new InvalidOptions({ message: `--${flag}: there is no such setting` })
    if (name in Settings.defaults) settings[name] = parseValue(name, text)
    else given[name] = parseValue(name, text)
  }
  const {
    peers,
    profile,
    settings: changes,
    ...scenario
  } = yield* Effect.mapError(
    decode({ ...given, settings }),
    ({ issue }) => new InvalidOptions({ message: Issue.format(issue) })
  )
  const node = { peers, profile, settings: changes, ...(scenario.publish === true && { publish: true }) }
  const parsed: Parsed = { scenario: { ...scenario, faults: [] }, node }
  return parsed
})

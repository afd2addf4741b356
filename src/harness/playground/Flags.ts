/**
 * What determines a run, as the flags of the command `simulate`: their names and values, both as texts. The address of the
 * playground has them in this form.
 */
import * as Effect from "effect/Effect"
import * as Record from "effect/Record"
import * as Schema from "effect/Schema"
import { type Options, peerChoices } from "../../gossip/Parts.ts"
import * as Settings from "../../gossip/Settings.ts"
import * as Issue from "../../protocol/Issue.ts"
import * as Scenario from "../drivers/Scenario.ts"
import { InvalidOptions } from "../world/ClusterError.ts"

/** Flags by their names, without the dashes before them. */
export type Flags = Readonly<Record<string, string>>

/** The flag of a setting. */
export const flagOf = (name: string): string => name.replaceAll("_", "-")

/** Scenarios have their times in ms; these flags take seconds. */
export const msPerUnit: Readonly<Record<string, number>> = { time_limit: 1000, nemesis_interval: 1000 }

const usual: Readonly<Record<string, unknown>> = {
  ...Scenario.defaults,
  ...Settings.defaults,
  publish: false,
  profile: "default",
  peers: "all"
}
const names = new Map(Record.keys(usual).map((name) => [flagOf(name), name]))

/** The value of a setting, which is of the kind of its default. */
const valueOf = (name: string, text: string): unknown => {
  const kind = usual[name]
  if (typeof kind === "number") return text.trim() === "" ? NaN : Number(text) * (msPerUnit[name] ?? 1)
  if (typeof kind === "boolean") return text === "true"
  return Array.isArray(kind) ? text.split(",") : text
}

const Given = Schema.Struct({
  ...Scenario.Scenario.fields,
  profile: Schema.Literals(Settings.profileNames),
  peers: Schema.Literals(peerChoices),
  settings: Schema.Struct(Record.map(Settings.fields, Schema.optionalKey))
})
const decode = Schema.decodeUnknownEffect(Given)

/** A run that was asked for: its scenario, and its nodes. */
export interface Asked {
  readonly scenario: Scenario.Scenario
  readonly node: Options
}

/** Reads flags. Those that are not given have their defaults. */
export const read = Effect.fnUntraced(function* (flags: Flags) {
  const given: Record<string, unknown> = { ...Scenario.defaults, profile: "default", peers: "all" }
  const settings: Record<string, unknown> = {}
  for (const [flag, text] of Record.toEntries(flags)) {
    const name = names.get(flag)
    if (name === undefined) return yield* new InvalidOptions({ message: `--${flag}: there is no such setting` })
    if (name in Settings.defaults) settings[name] = valueOf(name, text)
    else given[name] = valueOf(name, text)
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
  const asked: Asked = { scenario: { ...scenario, faults: [] }, node }
  return asked
})

/**
 * The settings of `simulate`'s nodes in a script, without which a failed run could replay as valid.
 */
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as Struct from "effect/Struct"
import type { Script } from "../../harness/search/Script.ts"
import { type Options, peerChoices } from "../../node/api/Parts.ts"
import * as Settings from "../../node/gossip/Settings.ts"
import * as Issue from "../../node/protocol/Issue.ts"
import { flagOf } from "../../node/text/FlagNames.ts"
import * as Process from "../Process.ts"

/** The fields of a script that save the options of its nodes. Defaults are left out. */
export const toFields = ({ peers, profile, settings }: Options): Pick<Script, "node_settings"> => {
  const changed = Object.entries(settings).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, value] as const]
  )
  const saved = {
    ...(profile !== "default" && { profile }),
    ...Object.fromEntries(changed),
    ...(peers !== "all" && { peers })
  }
  return Object.keys(saved).length === 0 ? {} : { node_settings: saved }
}

const Saved = Schema.Struct(
  Struct.map(
    { profile: Schema.Literals(Settings.profileNames), peers: Schema.Literals(peerChoices), ...Settings.fields },
    Schema.optionalKey
  )
)

const decode = Schema.decodeUnknownEffect(Saved, { onExcessProperty: "error" })

/**
 * The options of the nodes that replay a script. The flags in `written` override the saved settings, which override
 * environment variables. A profile is a preset of all gossip settings, so `--profile` overrides them all.
 */
export const restore = Effect.fnUntraced(function* (
  { node_settings = {} }: Script,
  given: Options,
  written: ReadonlyArray<string>
): Effect.fn.Return<Options, Process.UsageError> {
  const saved = yield* Effect.mapError(decode(node_settings), ({ issue }) =>
    Process.usage(`--script: node_settings: ${Issue.format(issue)}`)
  )
  const isSaved = (name: keyof typeof saved): boolean =>
    !written.includes(flagOf(name)) && (name === "peers" || !written.includes("profile"))
  const {
    peers = given.peers,
    profile = given.profile,
    ...settings
  } = Struct.pick(saved, Struct.keys(saved).filter(isSaved))
  return { ...given, peers, profile, settings: { ...given.settings, ...settings } }
})

/**
 * The layers of a gossiping node, from the options that it is started with.
 */
import * as Layer from "effect/Layer"
import { Gossip } from "./Gossip.ts"
import { Peers } from "../gossip/Peers.ts"
import { asksForForwarding } from "../replication/Publish.ts"
import * as Settings from "./Settings.ts"

/** How a node chooses its peers: among all, or among the topology's neighbours. */
export const peerChoices = ["all", "topology"] as const

/** What a node is started with. */
export interface Options {
  readonly profile: Settings.Profile
  /** Overrides of the profile's settings. */
  readonly settings: Settings.Changes
  readonly peers: (typeof peerChoices)[number]
  /** Default: false. See `Settings.Publish`. */
  readonly publish?: boolean | undefined
  /** Default: see `Settings.MaxMemoryMb`. */
  readonly maxMemoryMb?: number | undefined
  /** Whether the node answers `configure` messages with an error. Default: false. */
  readonly refuseConfigure?: boolean | undefined
}

/** The layer of `Peers` for each choice. */
export const peerLayers = { all: Peers.layer, topology: Peers.layerTopology }

/**
 * The options of a node on NATS. Such a node publishes new values to all nodes, unless the user has asked for
 * forwarding, or has limited its peers to a topology.
 */
export const ofService = (
  given: Omit<Options, "profile" | "publish"> & { readonly profile: Settings.Profile | undefined }
): Options => ({
  ...given,
  profile: given.profile ?? "default",
  publish: !asksForForwarding(given.profile, given.settings.fanout) && given.peers === "all"
})

/** The services that configure the gossip protocol, for the set and for the map. */
export const configuration = (options: Options): Layer.Layer<Peers | Settings.Settings> =>
  Layer.mergeAll(
    peerLayers[options.peers],
    Settings.Settings.layer(options.settings, options.profile),
    Layer.succeed(Settings.Publish, options.publish === true),
    Layer.succeed(Settings.MaxMemoryMb, options.maxMemoryMb),
    Layer.succeed(Settings.Configurable, options.refuseConfigure !== true)
  )

/** The components of a node with these options. */
export const parts = (options: Options) => Layer.provide(Gossip.layerNoDeps, configuration(options))

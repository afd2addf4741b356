/**
 * How the layers of `Gossip` and `ReplicatedMap` get their configuration. They read it while they are built, so they
 * cannot see a service that is merged beside them. And Effect builds a layer only once, so a second occurrence cannot
 * have a configuration of its own. In both cases the node refuses to start.
 */
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Equal from "effect/Equal"
import * as Layer from "effect/Layer"
import { Forwarding } from "../gossip/Forwarding.ts"
import { Peers } from "../gossip/Peers.ts"
import { Configurable, defaults, MaxMemoryMb, Publish, Settings } from "./Settings.ts"
import * as Placement from "../runtime/setup/Placement.ts"
import { refuse } from "../runtime/diagnostics/InvalidSetup.ts"

/** The names of the layers that read the configuration. */
const allReaders = ["Gossip", "ReplicatedMap"] as const
type Reader = (typeof allReaders)[number]

/** The values with which {@link provideDefaults} fills the gaps in a program's configuration. */
const Defaults = Context.Reference<Placement.Services>("maelstrom-gossip/gossip/Defaults", {
  defaultValue: Context.empty
})

/** Whether a layer was provided the output of a reader, and so is built on gossip. */
const UsesGossip = Context.Reference<boolean>("maelstrom-gossip/gossip/UsesGossip", { defaultValue: () => false })

interface CheckOptions {
  /** Whether two builds of one layer give equal values. Default: true. */
  readonly isComparable?: boolean
  /** The layers that read the service. Default: all. */
  readonly readers?: ReadonlyArray<Reader>
}

/** Checks that every value which the program has provided for a service is used by the set or by the map. */
const checkService =
  <I, S>(
    service: string,
    key: Context.Key<I, S>,
    { isComparable = true, readers = allReaders }: CheckOptions = {}
  ): Placement.Check =>
  ({ aroundNode, ofLayers, ofNode }) => {
    const valueIn = (services: Placement.Services): unknown => Context.getOrUndefined(services, key)
    const hasOwn = (services: Placement.Services): boolean =>
      valueIn(services) !== (valueIn(aroundNode) ?? valueIn(Context.get(services, Defaults)))
    const uses = (services: Placement.Services, other: Placement.Services): boolean =>
      Equal.equals(Context.getOption(services, key), Context.getOption(other, key))
    const built: Array<Placement.Services> = []
    for (const reader of readers) {
      const [first, ...later] = ofLayers.flatMap(({ name, services }) => (name === reader ? [services] : []))
      if (first === undefined) continue
      built.push(first)
      if (later.some((services) => hasOwn(services) && !uses(first, services))) {
        return refuse(
          `this node has ${reader} twice, with different ${service}, but Effect builds a layer only once: ` +
            `merge the parts first, and provide ${service} to the result`
        )
      }
    }
    // One layer may be both around the node and beside its parts. Its two `Peers` would then differ in their functions.
    if (!isComparable && valueIn(aroundNode) !== undefined) return Effect.void
    const isMerged = valueIn(ofNode) !== valueIn(aroundNode)
    // A part that is not built on gossip may have `Settings` or `Peers` for its own use.
    const ofParts = ofLayers
      .map(({ services }) => services)
      .filter((services) => hasOwn(services) && (Context.isReference(key) || Context.get(services, UsesGossip)))
    const isIgnored = (other: Placement.Services): boolean => !built.some((services) => uses(services, other))
    return !built.every(hasOwn) && (isMerged ? [ofNode, ...ofParts] : ofParts).some(isIgnored)
      ? refuse(
          `gossip cannot see the ${service} that you have merged beside it, or provided to another part: ` +
            "provide that layer to gossip, as in Layer.provide(Gossip.layer, layer), or give gossip one of its own"
        )
      : Effect.void
  }

const checks = [
  checkService("Settings", Settings),
  checkService("Peers", Peers, { isComparable: false }),
  checkService("Forwarding", Forwarding, { readers: ["Gossip"] }),
  checkService("Publish", Publish),
  checkService("Configurable", Configurable),
  checkService("MaxMemoryMb", MaxMemoryMb)
]

const checkAll: Placement.Check = (places) => Effect.forEach(checks, (check) => check(places), { discard: true })

/**
 * Makes a node check the configuration of a layer. It is not memoized, so that it sees each occurrence of the layer.
 */
export const refuseIgnored =
  (reader: Reader) =>
  <A, R>(layerNoDeps: Layer.Layer<A, never, R>): Layer.Layer<A, never, R> =>
    Layer.fromBuild((memoMap, scope) =>
      Placement.declare(reader, checkAll).pipe(
        Effect.andThen(Layer.buildWithMemoMap(layerNoDeps, memoMap, scope)),
        Effect.map(Context.add(UsesGossip, true))
      )
    )

/**
 * Gives a layer the `Settings` and `Peers` that the program has provided, or else the defaults. `Layer.provide` would
 * be memoized, and so hide a second occurrence of the layer from {@link refuseIgnored}.
 */
export const provideDefaults =
  (reader: Reader) =>
  <A, R>(layerNoDeps: Layer.Layer<A, never, R>): Layer.Layer<A, never, Exclude<R, Peers | Settings>> =>
    Layer.fromBuild(
      Effect.fnUntraced(function* (memoMap, scope) {
        const provided = yield* Effect.context<never>()
        const policy = reader === "Gossip" ? Context.getOrUndefined(provided, Forwarding) : undefined
        const tuning = Context.getOrUndefined(provided, Settings) ?? Context.getOrUndefined(provided, Peers) ?? policy
        const fallback = (yield* Layer.buildWithMemoMap(Peers.layer, memoMap, scope)).pipe(
          Context.add(Settings, defaults),
          // Publishing would bypass a program's own fanout, peers and forwarding policy.
          Context.add(Publish, tuning === undefined)
        )
        const services = Context.add(Context.merge(fallback, provided), Defaults, fallback)
        return yield* Effect.provideContext(Layer.buildWithMemoMap(layerNoDeps, memoMap, scope), services)
      })
    )

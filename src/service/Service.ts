/**
 * A node of the service, put together: the set and the map, on NATS or standalone, with or without a journal. Both
 * `serve` and `join` run this node, and add their own interfaces, such as the HTTP server, as further parts.
 */
import * as Effect from "effect/Effect"
import { identity } from "effect/Function"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import { Gossip, type LocalNode } from "../node/api/Gossip.ts"
import * as Parts from "../node/api/Parts.ts"
import { droppedCounts, undrainedCount } from "../node/api/Replicas.ts"
import * as Node from "../node/runtime/loop/Node.ts"
import { Undelivered } from "../node/runtime/loop/Shutdown.ts"
import { Journal, type Keeper } from "../node/runtime/persistence/Journal.ts"
import { NodeState } from "../node/runtime/step/State.ts"
import { OutputClosed } from "../node/runtime/transport/Transport.ts"
import * as FileJournal from "./journal/FileJournal.ts"
import { hasJournal } from "./journal/NewFolder.ts"
import { ReplicatedMap } from "./map/ReplicatedMap.ts"
import * as NatsTransport from "./nats/NatsTransport.ts"
import * as StandaloneTransport from "./StandaloneTransport.ts"
import * as StrayNames from "./StrayNames.ts"

/** What a node of the service is started with. */
export interface Options {
  /**
   * Undefined for a standalone node. By default, a node needs a NATS server to start only if it has no journal, and so
   * no data to serve.
   */
  readonly nats: Omit<NatsTransport.Options, "node"> | undefined
  /** Undefined: the host name, or `standalone`. */
  readonly node: string | undefined
  /** Undefined: the state is only in memory. */
  readonly journal: Omit<FileJournal.Options, "hasDefaultName"> | undefined
  readonly gossip: Parts.Options
  /** Wraps the journal, if there is one. Default: the node uses the journal as it is. */
  readonly wrapJournal?: (journal: Keeper) => Keeper
}

/** The services that further parts may use. */
export type Provided = Gossip | LocalNode | Node.Provided | ReplicatedMap

/** Loaded only for nodes with a journal. */
const files = Layer.unwrap(Effect.promise(async () => (await import("./journal/NodeFiles.ts")).layer))

const transportOf = ({ journal, nats, node }: Options) =>
  nats === undefined
    ? StandaloneTransport.layer(node ?? StandaloneTransport.defaultName)
    : NatsTransport.layer({ ...nats, node, waitForServer: nats.waitForServer ?? journal === undefined })

/**
 * Logs what a node without a journal loses as it ends. A graceful shutdown has already logged its undelivered writes.
 * There is no such shutdown if the transport ends the node, because NATS denies it access or its name is taken.
 */
const logLoss = Effect.gen(function* () {
  const state = yield* Ref.get(yield* NodeState)
  const count = undrainedCount(state)
  if (count > 0) yield* Effect.logError(new Undelivered({ count }).message)
  const { keys, values } = droppedCounts(state)
  if (keys + values === 0) return
  const data = `${keys} ${keys === 1 ? "key" : "keys"} and ${values} ${values === 1 ? "value" : "values"}`
  yield* Effect.logInfo(`this node drops ${data}: it has no data folder, and knows of no complete peer that stays`)
})

/** Runs a node with these further parts until it is interrupted, and then shuts it down gracefully. */
export const run = Effect.fnUntraced(function* <E>(options: Options, parts: Layer.Layer<never, E, Provided>) {
  const replicas = Layer.provide(
    Layer.provideMerge(ReplicatedMap.layerNoDeps, Gossip.layerNoDeps),
    Parts.configuration(options.gossip)
  )
  const node = Node.runIn(yield* NodeState, Layer.provideMerge(parts, replicas)).pipe(
    Effect.provide(transportOf(options)),
    Effect.catchIf(
      (error) => error instanceof OutputClosed,
      (error) => Effect.fail(NatsTransport.reasonOf(error))
    )
  )
  const { journal, nats, wrapJournal = identity } = options
  const names = { cluster: nats?.cluster ?? journal?.cluster, node: options.node, nats }
  if (journal === undefined) {
    yield* StrayNames.check<never>({ ...names, hasJournal: undefined })
    return yield* Effect.ensuring(node, logLoss)
  }
  const checkNames = StrayNames.check({ ...names, hasJournal: (name) => hasJournal(journal.folder, name) })
  const withJournal = FileJournal.keepIn({ ...journal, hasDefaultName: options.node === undefined })
  yield* Effect.provide(
    Effect.andThen(checkNames, withJournal(Effect.updateService(node, Journal, wrapJournal))),
    files
  )
})

/** For a node that has shut down: fails if it had no journal, and could not hand its writes to a peer. */
export const checkDelivered = Effect.fnUntraced(function* ({ journal }: Options) {
  const count = (yield* Ref.get(yield* NodeState)).health?.undelivered ?? 0
  if (count > 0 && journal === undefined) return yield* new Undelivered({ count })
})

/**
 * All of Maelstrom's services, for the simulator, the test cluster and runs of executables.
 */
import type * as Random from "effect/Random"
import type { NodeId } from "../protocol/Message.ts"
import * as LinKv from "./LinKv.ts"
import * as LinTso from "./LinTso.ts"
import * as LwwKv from "./LwwKv.ts"
import * as SeqKv from "./SeqKv.ts"
import * as Service from "./Service.ts"

/** A service that has not started yet, with its state type erased. */
export interface Startable {
  readonly name: NodeId
  readonly start: (random: Random.Random) => Service.Answer
}

const startable = <State>(service: Service.Service<State>): Startable => ({
  name: service.name,
  start: (random) => Service.start(service, random)
})

const withLwwKv = (lwwKv: Service.Service<LwwKv.State>): ReadonlyArray<Startable> => [
  startable(SeqKv.service),
  startable(LinKv.service),
  startable(lwwKv),
  startable(LinTso.service)
]

/** The services as Maelstrom documents them. */
export const all = withLwwKv(LwwKv.service)

/**
 * The services as Maelstrom implements them, for runs of real processes. They differ from {@link all} in one point:
 * `lww-kv` never merges its replicas.
 */
export const asImplemented = withLwwKv(LwwKv.serviceUnmerged)

/** The names of the services. */
export const names: ReadonlyArray<NodeId> = all.map(({ name }) => name)

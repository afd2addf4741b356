/**
 * All of Maelstrom's services, as the simulator, the test cluster and trials start them.
 */
import type * as Random from "effect/Random"
import type { NodeId } from "../protocol/Message.ts"
import * as LinKv from "./LinKv.ts"
import * as LinTso from "./LinTso.ts"
import * as LwwKv from "./LwwKv.ts"
import * as SeqKv from "./SeqKv.ts"
import * as Service from "./Service.ts"

/** A service that has not started yet, whatever its state is. */
export interface Startable {
  readonly name: NodeId
  readonly start: (random: Random.Random) => Service.Answer
}

const startable = <State>(service: Service.Service<State>): Startable => ({
  name: service.name,
  start: (random) => Service.start(service, random)
})

const including = (lwwKv: Service.Service<LwwKv.State>): ReadonlyArray<Startable> => [
  startable(SeqKv.service),
  startable(LinKv.service),
  startable(lwwKv),
  startable(LinTso.service)
]

/** The services as Maelstrom describes them. */
export const all = including(LwwKv.service)

/** The services as Maelstrom runs them, for runs of real processes. */
export const asRun = including(LwwKv.serviceUnmerged)

/** Their names. */
export const names: ReadonlyArray<NodeId> = all.map(({ name }) => name)

/**
 * The links that faults cut, worked out without a cluster.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import { seeded } from "../../node/gossip/Seeded.ts"
import { descriptorOf, draw as drawFault } from "../../../src/harness/faults/Fault.ts"
import { Fault } from "../../../src/harness/history/History.ts"
import { type Cut, healthy, make as makeInjector, type NodeControl } from "../../../src/harness/faults/Injector.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { VirtualTime } from "../../../src/harness/world/time/VirtualTime.ts"

const noopControl: NodeControl = {
  pause: constVoid,
  resume: constVoid,
  crash: constVoid,
  leave: constVoid,
  rollBack: constVoid,
  restart: constVoid,
  setClock: constVoid,
  setMemoryLimit: constVoid
}

/** The links that a fault cuts. */
export const cutOf = (fault: Fault): Cut => {
  const conditions = healthy()
  descriptorOf(fault).inflict(makeInjector(conditions, noopControl, new VirtualTime()))
  return (src, dest) => [...conditions.cuts].some((cut) => cut(src, dest))
}

/** Whom each node hears, itself included. */
export const heard = (cut: Cut, nodes: ReadonlyArray<string>) =>
  nodes.map((dest) => nodes.filter((src) => src === dest || !cut(src, dest)))

/** Asserts that each link is cut in both directions or in neither. */
export const assertMutual = (cut: Cut, nodes: ReadonlyArray<string>) => {
  for (const a of nodes) for (const b of nodes) assert.strictEqual(cut(a, b), cut(b, a), `${a} and ${b}`)
}

/** Randomly generated majorities rings of `size` nodes. */
export const rings = Effect.fnUntraced(function* (size: number) {
  const random = yield* seeded(`rings of ${size}`)
  const nodes = Scenario.nodeIds(size)
  const drawn = Array.from({ length: 40 }, () => drawFault("partition", random, nodes, Scenario.defaults))
  return drawn.flatMap((fault) => (fault._tag === "MajoritiesRing" ? [fault.heard] : []))
})

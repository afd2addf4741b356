/**
 * Restore: nodes are killed, and restart from an old backup of their disks. A backup has what was synced when it was
 * taken.
 */
import * as Schema from "effect/Schema"
import { number } from "../../node/text/Words.ts"
import { type Descriptor, formatNodes, type TypeOf } from "./Descriptor.ts"
import { type Draw, randomInt, sampleTargets } from "./Sampling.ts"
import * as Impact from "./Impact.ts"
import { undoAll } from "./Injector.ts"

export const Restore = Schema.TaggedStruct("Restore", {
  nodes: Schema.Array(Schema.String),
  /** How many ms before the fault the backup was taken. A backup from before the start of the run is empty. */
  age: Schema.Finite
})
export type Restore = TypeOf<typeof Restore>

export const descriptor = ({ age, nodes }: Restore): Descriptor => ({
  name: "restore",
  detail: `${formatNodes(nodes)} from a backup ${number(age)} ms old`,
  impact: Impact.ofNodes(nodes, "down and rolled back"),
  nodes,
  invalidReason: age > 0 && age < Infinity ? undefined : `age is ${age} ms; it must be a number above 0`,
  lostMs: age,
  inflict: ({ restore }) => undoAll(nodes.map((node) => restore(node, age)))
})

/** Picks a backup from a random time between the start of the run and now. */
export const draw: Draw<Restore> = (random, nodes, _severity, nowMs) =>
  Restore.make({ nodes: sampleTargets(random, nodes), age: 1 + randomInt(random, nowMs) })

/**
 * All faults. Each kind has a module of its own here: its schema, how chance draws it, what it does, and how it is told. A new
 * kind is a new module and its lines in this one.
 */
import * as Data from "effect/Data"
import type * as Random from "effect/Random"
import * as Schema from "effect/Schema"
import type { NodeId } from "../../protocol/Message.ts"
import * as Amnesia from "./Amnesia.ts"
import * as Clock from "./Clock.ts"
import * as Crash from "./Crash.ts"
import type { Descriptor } from "./Descriptor.ts"
import type { Draw, Strength } from "./Sampling.ts"
import * as Duplicate from "./Duplicate.ts"
import * as Loss from "./Loss.ts"
import * as MajoritiesRing from "./MajoritiesRing.ts"
import * as OneWay from "./OneWay.ts"
import * as Partition from "./Partition.ts"
import * as Pause from "./Pause.ts"
import * as Reorder from "./Reorder.ts"

/** What can be done to a cluster. */
export const schema = Schema.Union([
  Partition.Partition,
  MajoritiesRing.MajoritiesRing,
  OneWay.OneWay,
  Loss.Loss,
  Duplicate.Duplicate,
  Reorder.Reorder,
  Pause.Pause,
  Crash.Crash,
  Amnesia.Amnesia,
  Clock.Clock
])
export type Fault = typeof schema.Type
export const Fault = Data.taggedEnum<Fault>()

/** What a fault is and does. */
export const descriptorOf: (fault: Fault) => Descriptor = Fault.$match({
  Partition: Partition.descriptor,
  MajoritiesRing: MajoritiesRing.descriptor,
  OneWay: OneWay.descriptor,
  Loss: Loss.descriptor,
  Duplicate: Duplicate.descriptor,
  Reorder: Reorder.descriptor,
  Pause: Pause.descriptor,
  Crash: Crash.descriptor,
  Amnesia: Amnesia.descriptor,
  Clock: Clock.descriptor
})

/** The kinds of faults that chance can switch on and off in a simulation. */
export const kinds = [
  "partition",
  "one-way",
  "loss",
  "duplicate",
  "reorder",
  "pause",
  "crash",
  "amnesia",
  "clock"
] as const

/** The kinds that can be done to real processes, from outside. */
export const processKinds = ["partition", "one-way", "loss", "duplicate", "reorder", "pause", "kill"] as const

/** A kind of fault. Only processes with disks can be killed. */
export type Kind = (typeof kinds)[number] | (typeof processKinds)[number]

const draws: Readonly<Record<Kind, Draw<Fault>>> = {
  partition: Partition.draw,
  "one-way": OneWay.draw,
  loss: Loss.draw,
  duplicate: Duplicate.draw,
  reorder: Reorder.draw,
  pause: Pause.draw,
  crash: Crash.draw,
  amnesia: Amnesia.draw,
  kill: Amnesia.drawKill,
  clock: Clock.draw
}

/** Draws what a fault of this kind does to a cluster of these nodes. */
export const draw = (kind: Kind, random: Random.Random, nodes: ReadonlyArray<NodeId>, strength: Strength): Fault =>
  draws[kind](random, nodes, strength)

/**
 * The union of all faults. Each kind has its own module, with its schema, its random generator and its descriptor. To
 * add a kind, write such a module and register it here.
 */
import * as Data from "effect/Data"
import type * as Random from "effect/Random"
import * as Schema from "effect/Schema"
import type { NodeId } from "../../node/protocol/Message.ts"
import * as Amnesia from "./Amnesia.ts"
import * as Clock from "./Clock.ts"
import * as Crash from "./Crash.ts"
import type { Descriptor } from "./Descriptor.ts"
import type { Draw, Severity } from "./Sampling.ts"
import * as Duplicate from "./Duplicate.ts"
import * as Join from "./Join.ts"
import * as Leave from "./Leave.ts"
import * as Loss from "./Loss.ts"
import * as MajoritiesRing from "./MajoritiesRing.ts"
import * as OneWay from "./OneWay.ts"
import * as Partition from "./Partition.ts"
import * as Pause from "./Pause.ts"
import * as Reorder from "./Reorder.ts"
import * as Restore from "./Restore.ts"

/** The schema of any fault. */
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
  Clock.Clock,
  Restore.Restore,
  Join.Join,
  Leave.Leave
])
export type Fault = typeof schema.Type
export const Fault = Data.taggedEnum<Fault>()

/** The descriptor of a fault. */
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
  Clock: Clock.descriptor,
  Restore: Restore.descriptor,
  Join: Join.descriptor,
  Leave: Leave.descriptor
})

/** The kinds of fault that need neither backups nor a membership that can change. */
export const basicKinds = [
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

/** The kinds of fault that the nemesis can inject into a simulation. */
export const kinds = [...basicKinds, "restore", "join", "leave"] as const

/** The kinds of fault that the nemesis can inject into real processes. */
const processKinds = ["partition", "one-way", "loss", "duplicate", "reorder", "pause", "kill"] as const

/** The kinds of fault that the nemesis can inject into processes in virtual time. */
export const lockstepKinds = [...processKinds, "clock"] as const

/** A kind of fault. `kill` is only for real processes, whose disks the harness does not control. */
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
  clock: Clock.draw,
  restore: Restore.draw,
  join: Join.draw,
  leave: Leave.draw
}

/** Generates a random fault of this kind for a cluster, at a time in ms since the start of its run. */
export const draw = (
  kind: Kind,
  random: Random.Random,
  nodes: ReadonlyArray<NodeId>,
  severity: Severity,
  nowMs = 0
): Fault => draws[kind](random, nodes, severity, nowMs)

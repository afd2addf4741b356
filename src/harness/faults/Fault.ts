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
import * as Disconnect from "./Disconnect.ts"
import * as Flap from "./Flap.ts"
import * as Hang from "./Hang.ts"
import * as Join from "./Join.ts"
import * as Leave from "./Leave.ts"
import * as Loss from "./Loss.ts"
import * as LowMemory from "./LowMemory.ts"
import * as LowPayload from "./LowPayload.ts"
import * as MajoritiesRing from "./MajoritiesRing.ts"
import * as OneWay from "./OneWay.ts"
import * as Partition from "./Partition.ts"
import * as Pause from "./Pause.ts"
import * as Reorder from "./Reorder.ts"
import * as Restore from "./Restore.ts"
import * as Split from "./Split.ts"
import * as Die from "./Die.ts"
import * as Failover from "./Failover.ts"
import * as ScaleDown from "./ScaleDown.ts"
import * as Slow from "./Slow.ts"
import * as Stall from "./Stall.ts"
import * as Stutter from "./Stutter.ts"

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
  Leave.Leave,
  Hang.Hang,
  Split.Split,
  Disconnect.Disconnect,
  Flap.Flap,
  LowPayload.LowPayload,
  LowMemory.LowMemory,
  Stall.Stall,
  Failover.Failover,
  Slow.Slow,
  Stutter.Stutter,
  Die.Die,
  ScaleDown.ScaleDown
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
  Leave: Leave.descriptor,
  Hang: Hang.descriptor,
  Split: Split.descriptor,
  Disconnect: Disconnect.descriptor,
  Flap: Flap.descriptor,
  LowPayload: LowPayload.descriptor,
  LowMemory: LowMemory.descriptor,
  Stall: Stall.descriptor,
  Failover: Failover.descriptor,
  Slow: Slow.descriptor,
  Stutter: Stutter.descriptor,
  Die: Die.descriptor,
  ScaleDown: ScaleDown.descriptor
})

/**
 * Makes a partition name every node that it affects. One that a user has written may omit nodes: `[["n0"]]` cuts off n0
 * from n1 and n2, and becomes `[["n0"], ["n1", "n2"]]`. Reports and checkers see only the fault, not the cluster.
 */
export const complete = (fault: Fault, nodes: ReadonlyArray<NodeId>): Fault => {
  if ("groups" in fault) return { ...fault, groups: Partition.completeGroups(fault.groups, nodes) }
  if ("heard" in fault) return { ...fault, heard: MajoritiesRing.completeHeard(fault.heard, nodes) }
  return fault
}

/** The nodes that none of these faults has stopped permanently. */
export const survivors = (
  nodes: ReadonlyArray<NodeId>,
  faults: ReadonlyArray<{ readonly fault: Fault }>
): ReadonlyArray<NodeId> => {
  const permanent = faults.map(({ fault }) => descriptorOf(fault)).filter(({ isPermanent }) => isPermanent)
  const gone = new Set(permanent.flatMap((descriptor) => descriptor.nodes))
  return nodes.filter((node) => !gone.has(node))
}

/** The kinds of fault that work in any simulated cluster: they need neither disk backups nor a broker. */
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

/** The kinds of fault that only a cluster with a broker can have. */
export const brokerKinds = [
  "join",
  "leave",
  "hang",
  "split",
  "disconnect",
  "flap",
  "low-payload",
  "stall",
  "failover",
  "slow",
  "die",
  "scale-down"
] as const

/** The kinds of fault that the nemesis can inject into a simulation. */
export const kinds = [...basicKinds, "restore", ...brokerKinds, "low-memory", "stutter"] as const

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
  leave: Leave.draw,
  hang: Hang.draw,
  split: Split.draw,
  disconnect: Disconnect.draw,
  flap: Flap.draw,
  "low-payload": LowPayload.draw,
  "low-memory": LowMemory.draw,
  stall: Stall.draw,
  failover: Failover.draw,
  slow: Slow.draw,
  stutter: Stutter.draw,
  die: Die.draw,
  "scale-down": ScaleDown.draw
}

/** Generates a random fault of this kind for a cluster, at a time in ms since the start of its run. */
export const draw = (
  kind: Kind,
  random: Random.Random,
  nodes: ReadonlyArray<NodeId>,
  severity: Severity,
  nowMs = 0
): Fault => draws[kind](random, nodes, severity, nowMs)

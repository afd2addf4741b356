/**
 * Every small start of a cluster: what three nodes begin with, one fault at the first of them, and a failure timeout.
 */

/** A partial disk is that of an initial sync that was cut short. An old one lacks the later half of the keys. */
const disks = ["none", "empty", "partial", "old", "complete", "damaged"] as const

/**
 * A keyless node has ended its initial sync in a cluster without data. A running node has no disk, and is synced before
 * the others start.
 */
export type Kind = (typeof disks)[number] | "keyless" | "running" | "running-keyless"

const faults = ["killed", "goodbye", "blocked", "cut-off", "crash-loop", "no-room"] as const
const phases = ["replay", "discovery", "early-transfer", "late-transfer"] as const
const failureTimeoutsMs = [4500, 600_000] as const

export interface Start {
  readonly kinds: readonly [faulty: Kind, Kind, Kind]
  readonly fault: (typeof faults)[number]
  readonly phase: (typeof phases)[number]
  readonly failureTimeoutMs: number
}

/** The two healthy nodes are interchangeable, so they come in one order. */
const combine = (faulty: ReadonlyArray<Kind>, healthy: ReadonlyArray<Kind>) =>
  faulty.flatMap((a) => healthy.flatMap((b, index) => healthy.slice(index).map((c) => [a, b, c] as const)))

const triples: ReadonlyArray<Start["kinds"]> = [
  ...combine([...disks, "keyless", "running"], disks),
  ...combine(["running-keyless"], ["none", "empty"]),
  ...disks.flatMap((disk) => (["keyless", "running"] as const).map((kind) => [disk, "empty", kind] as const))
]

export const all: ReadonlyArray<Start> = triples.flatMap((kinds) =>
  faults.flatMap((fault) =>
    phases.flatMap((phase) => failureTimeoutsMs.map((failureTimeoutMs) => ({ kinds, fault, phase, failureTimeoutMs })))
  )
)

/**
 * Every small start of a cluster: the disks of three nodes, one fault at the first of them, and a failure timeout.
 */

/** A partial disk is that of an initial sync that was cut short. An old one lacks the later half of the keys. */
export const disks = ["none", "empty", "partial", "old", "complete", "damaged"] as const
export const faults = ["killed", "blocked", "cut-off", "crash-loop", "no-room"] as const
export const phases = ["replay", "discovery", "early-transfer", "late-transfer"] as const
export const failureTimeoutsMs = [4500, 600_000] as const

export type Disk = (typeof disks)[number]

export interface Start {
  readonly disks: readonly [faulty: Disk, Disk, Disk]
  readonly fault: (typeof faults)[number]
  readonly phase: (typeof phases)[number]
  readonly failureTimeoutMs: number
}

const triples = disks.flatMap((a) => disks.flatMap((b, index) => disks.slice(index).map((c) => [a, b, c] as const)))

/** The two healthy nodes are interchangeable, so their disks come in one order. */
export const all: ReadonlyArray<Start> = triples.flatMap((triple) =>
  faults.flatMap((fault) =>
    phases.flatMap((phase) =>
      failureTimeoutsMs.map((failureTimeoutMs) => ({ disks: triple, fault, phase, failureTimeoutMs }))
    )
  )
)

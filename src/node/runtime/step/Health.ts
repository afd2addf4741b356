/**
 * After a step, combines the health that the node's parts report, and passes it to `Availability`, which decides
 * whether the node is readable, ready and current.
 */
import type { Resolved } from "../contract/Registry.ts"
import * as InitialSync from "../persistence/InitialSync.ts"
import { type Health, readinessOf } from "../cluster/Link.ts"
import * as Readiness from "../cluster/Readiness.ts"
import * as Availability from "../cluster/Availability.ts"
import { Defect } from "../diagnostics/Defect.ts"
import type { Draft } from "./Turn.ts"

/**
 * Updates the health, the availability and the initial sync in the state. The `health` object is reused while nothing
 * changes, because the transport is notified whenever that object is replaced.
 */
export const update = (next: Draft, { parts }: Resolved, isDiskStalled: boolean): void => {
  const { availability: before = Availability.starting, health, identity, slices, time } = next.state
  let assessed = identity?.link?.isConnected === false ? Readiness.disconnected : Readiness.current
  let hasBetterPeer = false
  let hasData = false
  let isDraining = false
  let isReasonLogged = false
  let outOfMemory: string | undefined
  let undelivered = 0
  let currentUntilMs = Infinity
  let currentUntilWallMs = Infinity
  let revisions: Health["revisions"]
  let initialSync: Health["initialSync"]
  for (const { name, hooks } of parts) {
    try {
      const own = hooks?.health?.(slices)
      if (own === undefined) continue
      const readiness = readinessOf(own)
      assessed = Readiness.worse(assessed, readiness)
      if (assessed === readiness) isReasonLogged = own.isReasonLogged === true
      if (readiness.state === "out-of-memory") outOfMemory ??= readiness.reason
      hasBetterPeer ||= !Readiness.isReady(readiness) && own.hasBetterPeer !== false
      hasData ||= own.hasData ?? own.initialSync !== undefined
      undelivered += own.undelivered
      isDraining ||= own.isDraining
      currentUntilMs = Math.min(currentUntilMs, own.currentUntilMs ?? Infinity)
      currentUntilWallMs = Math.min(currentUntilWallMs, own.currentUntilWallMs ?? Infinity)
      if (own.initialSync !== undefined) initialSync = InitialSync.combine(initialSync, own.initialSync)
      if (own.revisions !== undefined)
        revisions = revisions === undefined ? own.revisions : { ...revisions, ...own.revisions }
    } catch (thrown) {
      next.actions.push(new Defect(`${name}, health`, thrown))
    }
  }
  const isInitialSyncDone = initialSync?.isDone !== false
  const availability = Availability.advance(before, { assessed, hasBetterPeer, isDiskStalled, isInitialSyncDone }, time)
  next.state.availability = availability
  next.state.alarm = Math.min(next.state.alarm, Availability.dueMs(availability))
  if (initialSync !== undefined) next.state.initialSync = initialSync
  const isSame =
    availability === before &&
    health?.undelivered === undelivered &&
    health.hasData === hasData &&
    health.isDraining === isDraining &&
    health.isReasonLogged === isReasonLogged &&
    health.outOfMemory === outOfMemory &&
    health.revisions === revisions &&
    health.currentUntilMs === currentUntilMs &&
    health.currentUntilWallMs === currentUntilWallMs
  if (isSame) return
  const { readiness } = availability
  next.state.health = {
    notCurrent: readiness.reason,
    readiness,
    initialSync,
    hasData,
    undelivered,
    isDraining,
    isDiskStalled,
    isReasonLogged,
    outOfMemory,
    revisions,
    currentUntilMs,
    currentUntilWallMs
  }
}

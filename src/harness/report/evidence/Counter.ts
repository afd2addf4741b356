/**
 * Looks for the addition at which a counter went wrong. The checker only knows the sum at the end.
 */
import * as Arr from "effect/Array"
import * as Predicate from "effect/Predicate"
import { number, plural } from "../../../node/text/Words.ts"
import * as Sums from "../../checker/counter/Sums.ts"
import type { Operation } from "../../history/History.ts"
import { endedAt } from "../../history/Transmissions.ts"
import type { Case } from "./Case.ts"
import { ms } from "./Messages.ts"
import * as Network from "./Network.ts"
import { describeCrash, firstCrash } from "./NodeFaults.ts"
import type { Access } from "./Stores.ts"

interface Addition {
  readonly operation: Operation
  readonly delta: number
}

const additionsOf = ({ run }: Case): ReadonlyArray<Addition> =>
  run.history.operations.flatMap((operation) => {
    const { request } = operation
    return Predicate.hasProperty(request, "delta") && typeof request.delta === "number"
      ? [{ operation, delta: request.delta }]
      : []
  })

/** The number that a write stored; 0 for a key that was never written. */
const stored = (write: Access | undefined): number => (write === undefined ? 0 : Number(write.value))

/** The writes of one addition to one key of a service, and by how much they changed it. */
interface Update extends Addition {
  readonly location: string
  readonly writes: Arr.NonEmptyReadonlyArray<Access>
  readonly change: number
}

const updatesOf = (found: Case, addition: Addition): ReadonlyArray<Update> => {
  const numeric = found
    .accessesOf(addition.operation)
    .filter(({ isWrite, value }) => isWrite && typeof value === "number")
  return Object.entries(Arr.groupBy(numeric, ({ location }) => location)).map(([location, writes]) => ({
    ...addition,
    location,
    writes,
    change: writes.reduce((sum, write) => sum + stored(write) - stored(write.previous), 0)
  }))
}

/** A key counts as holding the sum, or a part of it, if this share of its updates changed it by their delta. */
const minMatchingShare = 0.1

/** The updates of the keys that hold the sum. Nodes also write other keys, such as a nonce that forces a fresh read. */
const updatesOfSum = (found: Case, additions: ReadonlyArray<Addition>): ReadonlyArray<Update> => {
  const all = additions.flatMap((addition) => updatesOf(found, addition))
  return Object.values(Arr.groupBy(all, ({ location }) => location))
    .filter(
      (same) =>
        same.filter(({ change, delta }) => delta !== 0 && change === delta).length >= minMatchingShare * same.length
    )
    .flat()
}

/** Whether the final values of the keys that hold the sum add up to a sum that the additions allow. */
const isStoredRight = (found: Case, additions: ReadonlyArray<Addition>, updates: ReadonlyArray<Update>): boolean => {
  const locations = new Set(updates.map(({ location }) => location))
  const last = new Map<string, Access>()
  for (const access of found.run.accesses().values()) {
    if (access.isWrite && locations.has(access.location)) last.set(access.location, access)
  }
  const total = [...last.values()].reduce((sum, write) => sum + stored(write), 0)
  const inDoubt = additions.flatMap(({ delta, operation }) => (operation.ending === "info" ? [delta] : []))
  return Sums.has(Sums.of(acknowledgedSum(additions), inDoubt), total) !== false
}

const acknowledgedSum = (additions: ReadonlyArray<Addition>): number =>
  additions.reduce((sum, { delta, operation }) => (operation.ending === "ok" ? sum + delta : sum), 0)

/** Notes the first addition that changed the stored sum by something other than its delta. */
const noteWrongUpdate = (found: Case, updates: ReadonlyArray<Update>): void => {
  const wrong = updates
    .filter(({ change, delta }) => change !== delta)
    .toSorted((a, b) => a.writes[0].reply.sent - b.writes[0].reply.sent)
  // Two concurrent additions at one node may have been attributed each other's writes.
  const isSwapped = (update: Update) =>
    wrong.some(
      ({ delta, operation: { completed, invoked, node } }) =>
        delta === update.change &&
        node === update.operation.node &&
        invoked < update.operation.completed &&
        update.operation.invoked < completed
    )
  const first = wrong.slice(0, 100).find((update) => !isSwapped(update))
  if (first === undefined) return
  const { delta, location, operation, writes } = first
  const [{ previous, request }] = writes
  const steps = writes.map((write) => `from ${number(stored(write.previous))} to ${number(stored(write))}`)
  const label = found.cite(operation)
  found.show(found.messagesOf(operation))
  if (previous !== undefined) found.highlight(previous.request, "the write before")
  for (const [index, write] of writes.entries()) {
    const expected = stored(write.previous) + delta
    const isRight = index === 0 && stored(write) === expected
    const remark = index === 0 ? `should write ${number(expected)}` : "applied again"
    found.highlight(write.request, isRight ? "" : `${remark}, if it belongs to ${label}`)
  }
  const others =
    wrong.length === 1
      ? "no other addition seems"
      : plural(wrong.length - 1, "other addition seems", "other additions seem")
  found.notes.push(
    `${label} added ${number(delta)}, but a ${request.type} that probably belongs to ${label} ` +
      `changed ${location} ${steps.join(", and again ")}`,
    `${others} to have changed the stored sum by a wrong amount`
  )
  const read = found.accessesOf(operation).find((one) => one.location === location && !one.isWrite)
  const [write] = writes
  if (read === undefined || writes.length > 1 || Number(read.value ?? 0) + delta !== stored(write)) return
  found.notes.push(
    `${number(stored(write))} is ${number(delta)} plus the ${number(Number(read.value ?? 0))} that ${request.src} read at ` +
      `${ms(read.reply.sent)}, but the key had changed since`
  )
}

/** Notes the first addition whose message reached a node twice, or never did. Returns whether there was one. */
const noteMessages = (
  found: Case,
  additions: ReadonlyArray<Addition>,
  { completed, node }: Operation,
  error: number
): boolean => {
  const affected = additions.flatMap(({ delta, operation }) => {
    const repeats = Network.repeatsOf(found, operation).filter(
      ({ again }) => again.dest === node && endedAt(again) <= completed
    )
    const drop = Network.dropsOf(found, operation).find(({ dest, type }) => dest === node && !type.endsWith("_ok"))
    return delta === 0 ? [] : [{ delta, operation, repeats, drop }]
  })
  const [twice, never] = [
    affected.filter(({ repeats }) => repeats.length > 0),
    affected.filter(({ drop }) => drop !== undefined)
  ]
  const excess = twice.reduce((sum, { delta, repeats }) => sum + delta * repeats.length, 0)
  const shortfall = never.reduce((sum, { delta }) => sum + delta, 0)
  // Repeats and drops are harmless to most counters. Report one only if it pushes the sum in the observed direction.
  const [first] = excess * error > 0 ? twice : shortfall * error < 0 ? never : []
  if (first === undefined) return false
  const label = found.cite(first.operation)
  const [repeat] = first.repeats
  found.show(
    found
      .messagesOf(first.operation)
      .filter(({ dest, src }) => [src, dest].some((one) => one === node || one === first.operation.client))
  )
  const off = `${node} is off by ${number(error)}`
  if (excess * error > 0 && repeat !== undefined) {
    found.notes.push(
      Network.describeRepeat(found, repeat, label),
      `${plural(twice.length, "addition", "additions")} probably reached ${node} more than once; ` +
        `the repeats add up to ${number(excess)}, and ${off}`
    )
  } else if (first.drop !== undefined) {
    found.notes.push(
      Network.describeDrop(found, first.drop, label),
      `messages that probably belong to ${plural(never.length, "addition", "additions")} were dropped ` +
        `on the way to ${node}; these add up to ${number(shortfall)}, and ${off}`
    )
  }
  return true
}

/** Notes the addition that was acknowledged closest before a crash of its node. */
const noteCrash = (found: Case, additions: ReadonlyArray<Addition>): void => {
  const [closest] = additions
    .flatMap(({ delta, operation }) => {
      const crash = firstCrash(found, operation.node, operation.completed)
      const isCounted = delta !== 0 && operation.ending === "ok"
      return isCounted && crash !== undefined ? [{ operation, crash, gapMs: crash.from - operation.completed }] : []
    })
    .toSorted((a, b) => a.gapMs - b.gapMs)
  if (closest === undefined) return
  const { crash, gapMs, operation } = closest
  found.show(found.messagesOf(operation))
  found.faults.add(crash)
  found.notes.push(
    `${operation.node} ${describeCrash(crash)} ${ms(gapMs)} after it acknowledged ${found.cite(operation)}`
  )
}

/** Gathers the evidence for a final read that shows `value`, which is not a possible sum. */
export const analyze = (found: Case, value: number): void => {
  const [read] = found.operations
  if (read === undefined) return
  const additions = additionsOf(found)
  const updates = updatesOfSum(found, additions)
  if (updates.length > 0) {
    if (!isStoredRight(found, additions, updates)) noteWrongUpdate(found, updates)
  } else if (!noteMessages(found, additions, read, value - acknowledgedSum(additions))) noteCrash(found, additions)
}

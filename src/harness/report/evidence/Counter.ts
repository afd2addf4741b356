/**
 * Evidence for a counter's wrong sum. The checker knows only the sum, which does not tell which addition went wrong. So
 * a note blames an addition only if it cannot have reached the read or has overwritten another, and a stale read only
 * if it accounts for the error.
 */
import { sumAll } from "effect/Number"
import * as Predicate from "effect/Predicate"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { number, plural } from "../../../node/text/Words.ts"
import * as Sums from "../../checker/counter/Sums.ts"
import { betweenServers, type Ending, type Operation } from "../../history/History.ts"
import type { Case } from "./Case.ts"
import { findUnreachable } from "./HappensBefore.ts"
import { ms } from "./Messages.ts"
import { describeCrash } from "./NodeFaults.ts"
import * as Services from "./Services.ts"
import type { Access } from "./Stores.ts"

/** What an operation adds to the counter; 0 for a read. */
const deltaOf = ({ request }: Operation): number =>
  Predicate.hasProperty(request, "delta") && typeof request.delta === "number" ? request.delta : 0

const additionsOf = ({ run }: Case, ending: Ending): ReadonlyArray<Operation> =>
  run.history.operations.filter((one) => one.ending === ending && deltaOf(one) !== 0)

const sumOf = (additions: ReadonlyArray<Operation>): number => sumAll(additions.map(deltaOf))

/** Notes the stale values that a service gave the read's node, if the latest values would have made the sum right. */
const noteStaleReads = (found: Case, read: Operation, value: number): void => {
  const stale = Services.staleReadsDuring(found, read)
  const lag = sumAll(stale.map((one) => Number(one.previous.value) - Number(one.value ?? 0)))
  const possible = Sums.of(sumOf(additionsOf(found, "ok")), additionsOf(found, "info").map(deltaOf))
  if (Sums.has(possible, value + lag) === true) Services.noteStaleReads(found, read, stale)
}

/** For each access to a service, the additions that were open at its node. It sweeps the run once. */
const findOpenAdditions = ({ run }: Case): ReadonlyMap<Access, ReadonlyArray<Operation>> => {
  const upcoming = run.history.operations.filter(({ f }) => f === "add").toSorted((a, b) => a.invoked - b.invoked)
  const accesses = [...run.accesses().values()].toSorted((a, b) => a.request.sent - b.request.sent)
  const open = new Map<NodeId, Array<Operation>>()
  let position = 0
  return new Map(
    accesses.map((access) => {
      const { sent, src } = access.request
      for (let next = upcoming[position]; next !== undefined && next.invoked <= sent; next = upcoming[++position])
        open.getOrInsert(next.node, []).push(next)
      const additions = open.get(src)?.filter(({ completed }) => sent <= completed) ?? []
      open.set(src, [...additions])
      return [access, additions]
    })
  )
}

/** Whether a write stores the value of an earlier access plus an addition. A key without a value counts as 0. */
const addsTo = (base: Access | undefined, addition: Operation, { value }: Access): boolean =>
  Number(base?.value ?? 0) + deltaOf(addition) === value

/**
 * Notes a lost update in the key that holds the sum: a node read the key, added to what it had read, and wrote the
 * result over a newer value. All later writes must be increments, because any other write may have repaired the loss.
 */
const noteLostUpdate = (found: Case, finalRead: Operation, value: number): void => {
  const open = findOpenAdditions(found)
  const isIncrement = (write: Access) =>
    write.request.type === "cas" || open.get(write)?.some((one) => addsTo(write.previous, one, write))
  let last = Services.lastWriteSeen(found, finalRead, value)
  while (last !== undefined && isIncrement(last)) last = last.previous
  const write = last
  const overwritten = last?.previous
  if (write === undefined || overwritten === undefined) return
  const { location, request } = write
  for (const addition of open.get(write) ?? []) {
    const read = Services.accessesDuring(found, addition).findLast(
      (one) =>
        !one.isWrite && one.location === location && one.reply.sent <= request.sent && addsTo(one, addition, write)
    )
    if (read === undefined) continue
    found.show([read.reply, ...found.clientMessagesOf(addition)])
    found.highlight(overwritten.request, "overwritten")
    found.highlight(request, "unconditional")
    found.notes.push(
      `during ${found.cite(addition)}, ${request.src} read ${location} as ${number(Number(read.value ?? 0))} at ` +
        `${ms(read.reply.sent)}, and wrote ${number(Number(write.value))} without compare-and-set, overwriting the ` +
        `${number(Number(overwritten.value))} that ${overwritten.request.src} had written at ${ms(overwritten.reply.sent)}`
    )
    return
  }
}

/** How many of the dropped messages that followed a lost addition are shown. */
const maxDrops = 4

/** Notes the first acknowledged addition that cannot have reached the read, and the sum of all such additions. */
const noteLostAdditions = (found: Case, read: Operation, value: number): void => {
  const { history } = found.run
  const acknowledged = additionsOf(found, "ok")
  const unreachable = findUnreachable(history, acknowledged, read)
  const [first] = unreachable
  // A saved history has no messages.
  if (first === undefined || history.transmissions.length === 0) return
  const lost = new Set(unreachable.map(({ operation }) => operation))
  const others = acknowledged.filter((one) => !lost.has(one))
  // If no server sent a message, the others were made at the read's node, so the read should show them all.
  const [certain, optional] = history.transmissions.some(betweenServers(history)) ? [[], others] : [others, []]
  const deltas = [...optional, ...additionsOf(found, "info")].map(deltaOf)
  const rest = value - sumOf(certain)
  // The other additions cannot make up this sum, so the nodes may share state in another way, such as through a file.
  if (rest < sumAll(deltas.filter((one) => one < 0)) || rest > sumAll(deltas.filter((one) => one > 0))) return

  const { amnesia, operation } = first
  const { completed, invoked, node } = operation
  const label = found.cite(operation)
  const until = amnesia?.from ?? read.completed
  const drops = history.transmissions.filter(
    ({ fate, sent, src }) => src === node && fate._tag === "Dropped" && invoked <= sent && sent <= until
  )
  found.show([...found.clientMessagesOf(operation), ...drops.slice(0, maxDrops)])
  if (amnesia !== undefined) found.faults.add(amnesia)
  const why =
    amnesia === undefined
      ? `nothing that ${node} sent after ${label} got there, directly or through other nodes`
      : `${node} ${describeCrash(amnesia)} ${ms(until - completed)} after it acknowledged ${label}, ` +
        `and nothing that it sent in between got there`
  found.notes.push(`${label} never reached the read #1: ${why}`)
  if (lost.size === 1) return
  found.notes.push(
    `${plural(lost.size - 1, "other addition", "other additions")} cannot have reached #1 either; ` +
      `together with ${label} they add up to ${number(sumOf([...lost]))}`
  )
}

/** Up to this many additions are listed, so that the reader can do the sum. A shrunk run seldom has more. */
const maxListedAdditions = 5

/** Lists the first additions. That includes the failed ones, because a node may have applied them anyway. */
const listAdditions = (found: Case): void => {
  const additions = found.run.history.operations.filter(({ f, invoked }) => f === "add" && invoked <= found.provenAt)
  for (const addition of additions.slice(0, maxListedAdditions)) found.cite(addition)
  const restCount = additions.filter((addition) => !found.operations.includes(addition)).length
  if (restCount === 0) return
  const rest = plural(restCount, "further addition is", "further additions are")
  found.notes.push(`${rest} in the run's history, which --out saves as operations.jsonl`)
}

/** Gathers the evidence for a final read that shows `value`, which is not a possible sum. */
export const analyze = (found: Case, value: number): void => {
  const [read] = found.operations
  if (read === undefined) return
  noteStaleReads(found, read, value)
  if (found.notes.length === 0) noteLostUpdate(found, read, value)
  noteLostAdditions(found, read, value)
  if (found.highlights.size === 0) Services.showLastWrites(found, read, value)
  listAdditions(found)
}

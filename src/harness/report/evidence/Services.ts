/**
 * What the key-value services did during the operations of a finding: stale reads, and writes that overwrote others.
 */
import * as Predicate from "effect/Predicate"
import { print } from "../../../node/protocol/JsonText.ts"
import type { Value } from "../../../node/protocol/Value.ts"
import type { Operation } from "../../history/History.ts"
import type { Case } from "./Case.ts"
import * as Excerpt from "./Excerpt.ts"
import { ms } from "./Messages.ts"
import { type Access, isStale, type StaleRead } from "./Stores.ts"

const maxNotes = 2

const formatValue = (found: Case, { value }: Access): string =>
  value === undefined ? "no such key" : Excerpt.ofValue(value, Excerpt.focusOf(found.finding.text))

/** The reads and writes that an operation's node made while the operation was open, in the order of execution. */
export const accessesDuring = ({ run }: Case, { completed, invoked, node }: Operation): ReadonlyArray<Access> =>
  [...run.accesses().values()].filter(
    ({ reply, request }) => request.src === node && invoked <= request.sent && reply.sent <= completed
  )

/**
 * The outdated values that an operation's node got from `seq-kv` or `lww-kv`. Only the last access to a key counts,
 * because a node may read again, or check the value with a compare-and-set.
 */
export const staleReadsDuring = (found: Case, operation: Operation): ReadonlyArray<StaleRead> =>
  [...new Map(accessesDuring(found, operation).map((one) => [one.location, one])).values()].filter(isStale)

/** Notes stale reads. The caller has checked that they account for what is wrong with the operation's reply. */
export const noteStaleReads = (found: Case, operation: Operation, reads: ReadonlyArray<StaleRead>): void => {
  for (const read of reads.slice(0, maxNotes)) {
    const write = read.previous
    found.highlight(write.request, "the latest write")
    found.highlight(read.reply)
    found.notes.push(
      `during ${found.cite(operation)}, ${read.reply.src} answered a read with a stale value, ` +
        `${formatValue(found, read)}: ` +
        `${write.request.src} had set ${write.location} to ${formatValue(found, write)} at ${ms(write.reply.sent)}`
    )
  }
}

/** The last write of the key from which an operation's node read `value`. */
export const lastWriteSeen = (found: Case, operation: Operation, value: number): Access | undefined =>
  accessesDuring(found, operation).findLast((one) => one.value === value)?.previous

/** How many writes are shown for a key that holds a wrong sum. */
const maxWrites = 6

/** Shows the last writes of the key from which an operation's node read `value`. No note says which write was wrong. */
export const showLastWrites = (found: Case, operation: Operation, value: number): void => {
  let write = lastWriteSeen(found, operation, value)
  for (let count = 0; write !== undefined && count < maxWrites; count++, write = write.previous) {
    found.show([write.request])
  }
}

/** Notes that a register's wrong value, which the last read of the finding shows, is a stale value from a service. */
export const noteStaleRegister = (found: Case, value: Value): void => {
  const hasValue = (one: unknown) => Predicate.hasProperty(one, "value") && print(one.value) === print(value)
  const read = found.operations.find(({ completed, reply }) => completed === found.provenAt && hasValue(reply))
  if (read !== undefined) noteStaleReads(found, read, staleReadsDuring(found, read).filter(hasValue))
}

/**
 * Notes the race by which two operations got the same id or offset: their nodes updated one key from the same value,
 * and the second write was unconditional. Each must be its node's only open request, so that the writes are theirs.
 */
export const noteRace = (found: Case): void => {
  const isAlone = (one: Operation) =>
    found.run.history.operations.every(
      (other) =>
        other === one || other.node !== one.node || other.completed < one.invoked || one.completed < other.invoked
    )
  if (!found.operations.every(isAlone)) return
  const owners = new Map(found.operations.flatMap((one) => accessesDuring(found, one).map((access) => [access, one])))
  const latest = new Map<string, Access>()
  for (const [write, operation] of owners) {
    const { location, previous, request } = write
    const read = latest.get(`${request.src} ${location}`)
    latest.set(`${request.src} ${location}`, write)
    const rival = previous && owners.get(previous)
    if (request.type !== "write" || read?.isWrite !== false || previous === undefined || rival === undefined) continue
    if (rival === operation || read.previous !== previous.previous) continue
    found.highlight(previous.request, "overwritten")
    found.highlight(request, "unconditional")
    found.notes.push(
      `during ${found.cite(operation)}, ${request.src} read ${location} at ${ms(read.reply.sent)} ` +
        `and wrote it at ${ms(write.reply.sent)} without compare-and-set, ` +
        `overwriting what ${rival.node} had written in between, during ${found.cite(rival)}`
    )
    return
  }
}

/**
 * What the key-value services did for the operations of a finding: stale reads, and writes that overwrote others.
 */
import type { Case } from "./Case.ts"
import * as Excerpt from "./Excerpt.ts"
import { ms } from "./Messages.ts"
import { type Access, isStale } from "./Stores.ts"

const maxNotes = 2

const formatValue = (found: Case, { value }: Access): string =>
  value === undefined ? "no such key" : Excerpt.ofValue(value, Excerpt.focusOf(found.finding.text))

/** Notes the reads that a service answered with an outdated value, as `seq-kv` and `lww-kv` may. */
export const noteStaleReads = (found: Case): void => {
  const stale = found.operations.flatMap((operation) => {
    const accesses = found.accessesOf(operation)
    // A stale read is harmless if a later compare-and-set of the same key succeeded, because that checked the value.
    const lastCas = new Map(
      accesses.flatMap(({ location, request }, index) => (request.type === "cas" ? [[location, index]] : []))
    )
    const isChecked = ({ location }: Access, index: number) => (lastCas.get(location) ?? -1) > index
    const read = accesses.findLast((one, index) => isStale(one) && !isChecked(one, index))
    return read?.previous === undefined ? [] : [{ operation, read, write: read.previous }]
  })
  for (const { operation, read, write } of stale.slice(0, maxNotes)) {
    found.highlight(write.request, "the latest write")
    found.highlight(read.reply, `stale: the latest value is ${formatValue(found, write)}`)
    found.notes.push(
      `${read.reply.src} answered a read, probably for ${found.cite(operation)}, ` +
        `with a stale value, ${formatValue(found, read)}: ` +
        `${write.request.src} had set ${write.location} to ${formatValue(found, write)} at ${ms(write.reply.sent)}`
    )
  }
}

/** Notes the first read-modify-write without compare-and-set that overwrote another write. */
export const noteOverwrites = (found: Case): void => {
  for (const operation of found.operations) {
    const latest = new Map<string, Access>()
    for (const write of found.accessesOf(operation)) {
      const { location, previous, request } = write
      const read = latest.get(location)
      latest.set(location, write)
      if (request.type !== "write" || read === undefined || read.isWrite) continue
      if (previous === undefined || previous === read.previous) continue
      found.highlight(previous.request, "overwritten")
      found.highlight(request, "unconditional")
      found.notes.push(
        `${request.src} read ${location}, probably for ${found.cite(operation)}, at ${ms(read.reply.sent)} ` +
          `and wrote it at ${ms(write.reply.sent)} without compare-and-set, ` +
          `overwriting what ${previous.request.src} wrote in between`
      )
      return
    }
  }
}

/** Notes the first write that was overwritten by an older one of the same node, which it had overtaken. */
export const noteReorderedWrites = (found: Case): void => {
  const writers = new Map(found.operations.flatMap((one) => found.accessesOf(one).map((access) => [access, one])))
  if (writers.size === 0) return
  for (const { location, previous, reply, request } of found.run.accesses().values()) {
    if (reply.sent > found.provenAt) return
    if (request.type !== "write" || previous?.request.src !== request.src) continue
    const operation = writers.get(previous)
    if (operation === undefined || previous.request.sent <= request.sent) continue
    found.highlight(previous.request, "overwritten")
    found.highlight(request, "sent earlier")
    found.notes.push(
      `two writes of ${request.src} to ${location} arrived out of order: the one sent at ${ms(request.sent)} ` +
        `overwrote another, probably for ${found.cite(operation)}, sent at ${ms(previous.request.sent)}`
    )
    return
  }
}

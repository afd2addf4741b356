/**
 * Replays the requests to the key-value services, to tell what a key held at each read and write.
 *
 * A service replies as soon as it reads a request, so the order of its replies is the order of execution.
 */
import type { Calls } from "../../history/Calls.ts"
import type { History, Transmission } from "../../history/History.ts"
import { print } from "../../../node/protocol/JsonText.ts"
import { ErrorCode } from "../../../node/protocol/Message.ts"
import { bodyOf } from "../../history/Transmissions.ts"

/** A read of a key, or a write or compare-and-set that succeeded. */
export interface Access {
  readonly request: Transmission
  readonly reply: Transmission
  /** The key and its service, as in `"sum" in lin-kv`. */
  readonly location: string
  readonly isWrite: boolean
  /** What was written or read; undefined if a read found no such key. */
  readonly value: unknown
  /** The latest write to the key before it. */
  readonly previous: Access | undefined
}

/** The accesses of a run in the order of execution, by the service's reply. */
export type Accesses = ReadonlyMap<Transmission, Access>

/** Replays the requests to the services. */
export const replay = ({ services, transmissions }: History, { requestOf }: Calls): Accesses => {
  const isService = new Set(services)
  const writes = new Map<string, Access>()
  const accesses = new Map<Transmission, Access>()
  for (const message of transmissions) {
    const { src, type } = message
    const request = isService.has(src) ? requestOf(message) : undefined
    if (request === undefined) continue
    const reply = bodyOf(message)
    const isWrite = type === "write_ok" || type === "cas_ok"
    const isRead = request.type === "read" && (type === "read_ok" || reply["code"] === ErrorCode.keyDoesNotExist)
    if (!isWrite && !isRead) continue
    const asked = bodyOf(request)
    const location = `${print(asked["key"])} in ${src}`
    const value = isRead ? reply["value"] : asked[type === "cas_ok" ? "to" : "value"]
    const access = { request, reply: message, location, isWrite, value, previous: writes.get(location) }
    accesses.set(message, access)
    if (isWrite) writes.set(location, access)
  }
  return accesses
}

/** A read that returned something other than the latest write. */
export interface StaleRead extends Access {
  readonly previous: Access
}

/** Whether an access is a stale read. */
export const isStale = (access: Access): access is StaleRead => {
  const { isWrite, previous, value } = access
  return !isWrite && previous !== undefined && (value === undefined || print(value) !== print(previous.value))
}

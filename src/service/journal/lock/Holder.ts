/**
 * The process that a lock file names, and whether it is still alive.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Result from "effect/Result"
import { idOf } from "../io/FileSystemExecutor.ts"
import * as Socket from "./Socket.ts"

/**
 * The contents of a lock file. A field is empty if the system does not provide it. Version 0.2.0 writes and reads only
 * the first two fields.
 */
export interface Holder {
  readonly pid: number
  /** Boot id and start time, because pids are reused. */
  readonly started: string
  /** The proof that the process is alive, which the kernel releases when it ends: `flock`, or the name of a socket. */
  readonly guard: string
  readonly pidNamespace: string
  /** Device and inode of the folder, which a copy of it does not share. */
  readonly folderId: string
}

/** The text of a lock file. */
export const format = ({ folderId, guard, pid, pidNamespace, started }: Holder): string =>
  `${pid} ${started} ${guard} ${pidNamespace} ${folderId}\n`

/** Undefined if the text names no process. */
export const parse = (text: string): Holder | undefined => {
  const [number = "", started = "", guard = "", pidNamespace = "", folderId = ""] = text.trim().split(" ")
  const pid = Number(number)
  return Number.isInteger(pid) && pid > 0 ? { pid, started, guard, pidNamespace, folderId } : undefined
}

// oxlint-disable-next-line no-restricted-globals -- Effect has no service for processes
const thisProcess = () => process

/** The user that this process runs as; undefined if the system has no user ids. */
export const userId = (): number | undefined => thisProcess().geteuid?.()

const readProc = (path: string) =>
  FileSystem.FileSystem.use((fs) => Effect.orElseSucceed(fs.readFileString(`/proc/${path}`), () => ""))

/** The machine's boot id; empty if the system has none. */
export const bootId = Effect.map(readProc("sys/kernel/random/boot_id"), (text) => text.trim())

/** The boot id and start time of a process; empty if the process has ended, or there is no /proc. */
const startOf = Effect.fnUntraced(function* (pid: number | "self") {
  const stat = yield* readProc(`${pid}/stat`)
  // Skip the program's name, which is in parentheses, and may itself contain spaces and parentheses.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ")
  const [state = ""] = fields
  return ["", "X", "Z"].includes(state) ? "" : `${yield* bootId}/${fields[19]}`
})

/** This process as the holder of a folder. */
export const self = Effect.fnUntraced(function* (folder: string, guard: string) {
  const fs = yield* FileSystem.FileSystem
  const holder: Holder = {
    pid: thisProcess().pid,
    started: yield* startOf("self"),
    guard,
    pidNamespace: yield* Effect.orElseSucceed(fs.readLink("/proc/self/ns/pid"), () => ""),
    folderId: idOf(yield* fs.stat(folder))
  }
  return holder
})

/** Whether a holder runs in another pid namespace than `other`, which therefore cannot look up its pid. */
export const isInOtherNamespace = ({ pidNamespace }: Holder, other: Holder): boolean =>
  pidNamespace !== "" && pidNamespace !== other.pidNamespace

/** Whether a holder is alive and holds this folder (not the original of a copy), as far as `me` can tell. */
export const liveness = Effect.fnUntraced(function* (
  folder: string,
  holder: Holder,
  me: Holder
): Effect.fn.Return<Socket.Liveness, never, FileSystem.FileSystem> {
  const isCopy = holder.folderId !== "" && holder.folderId !== me.folderId
  if (!isCopy && holder.started !== "" && holder.started === (yield* startOf(holder.pid))) return "alive"
  if (holder.guard === "flock" && me.guard === "flock") return "dead"
  const probed = Socket.isName(holder.guard) ? yield* Socket.probe(folder, holder.guard) : "unknown"
  if (probed !== "unknown") return probed
  if (isCopy) return "dead"
  if (isInOtherNamespace(holder, me)) return holder.started.startsWith(yield* bootId) ? "unknown" : "dead"
  // Without /proc there is only the pid.
  if (holder.started !== "" || me.started !== "" || holder.pid === me.pid) return "dead"
  return Result.isSuccess(Result.try(() => thisProcess().kill(holder.pid, 0))) ? "alive" : "dead"
})

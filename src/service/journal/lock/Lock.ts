/**
 * One process at a time uses a folder.
 *
 * The file `lock` names that process, and stays if it is killed. A pid means nothing in another container, and a
 * timeout would take the lock from a process that is only stopped. So the holder also has a guard, which the kernel
 * holds for exactly as long as it lives: an flock, or where there is none, a listening socket. Version 0.2.0 knows only
 * the file.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import type { PlatformError } from "effect/PlatformError"
import { type JournalError, refusal } from "../JournalError.ts"
import * as Folders from "../Folders.ts"
import * as Flock from "./Flock.ts"
import * as Holder from "./Holder.ts"
import * as Socket from "./Socket.ts"

/** An attempt fails only if another process releases or takes the lock meanwhile. */
const maxAttempts = 5

/** The text of a lock file; undefined if there is none. */
const read = (path: string) =>
  FileSystem.FileSystem.use((fs) =>
    Effect.catchReason(fs.readFileString(path), "PlatformError", "NotFound", () => Effect.undefined)
  )

const inUse = (folder: string, holder: Holder.Holder | undefined, me: Holder.Holder, advice = "") => {
  const where = holder !== undefined && Holder.isInOtherNamespace(holder, me) ? " of another container or machine" : ""
  const who = holder === undefined ? "another process" : `process ${holder.pid}${where}`
  return refusal(`${folder} is in use by ${who}: end that first, or use another folder or another name${advice}`)
}

/** Fails unless the holder of a lock file has ended. Returns the text of the file; undefined if it is gone. */
const requireStale = Effect.fnUntraced(function* (folder: string, path: string, me: Holder.Holder) {
  let text = yield* read(path)
  // The file is empty after a power cut, or because its creator is about to write it, so wait and read again. Wait less
  // if this process holds the flock, which rules out any creator that uses flock.
  if (text === "") text = yield* Effect.delay(read(path), me.guard === "flock" ? "100 millis" : "1 second")
  const holder = Holder.parse(text ?? "")
  const liveness = holder === undefined ? "dead" : yield* Holder.liveness(folder, holder, me)
  if (liveness === "dead") return text
  return yield* inUse(folder, holder, me, liveness === "unknown" ? `; if it has ended, remove ${path}` : "")
})

/**
 * Creates a lock file, or replaces a stale one. Replacing takes a second lock, so that of several processes only one
 * does it.
 */
const acquire: (
  folder: string,
  path: string,
  me: Holder.Holder
) => Effect.Effect<void, JournalError | PlatformError, FileSystem.FileSystem> = Effect.fnUntraced(
  function* (folder, path, me) {
    const fs = yield* FileSystem.FileSystem
    const text = Holder.format(me)
    const secondPath = `${path}.next`
    const replace = Effect.gen(function* () {
      if ((yield* requireStale(folder, path, me)) === undefined) return
      yield* acquire(folder, secondPath, me)
      const release = Effect.ignore(fs.remove(secondPath))
      const stale = yield* Effect.onError(requireStale(folder, path, me), () => release)
      if (stale === undefined) return yield* release
      yield* fs.rename(secondPath, path)
      const guard = Holder.parse(stale)?.guard ?? ""
      if (Socket.isName(guard)) yield* Effect.ignore(fs.remove(`${folder}/${guard}`))
    })
    const create = fs.writeFileString(path, text, { flag: "wx", mode: Folders.fileMode })
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      yield* Effect.catchReason(create, "PlatformError", "AlreadyExists", () => replace)
      // Read back, because a process that stalls between creating and writing may have been taken for dead.
      if ((yield* read(path)) === text) return
    }
    return yield* inUse(folder, undefined, me, `; if there is none, remove ${path}`)
  }
)

/** Whether a process is known to hold a folder. It changes no file, and keeps no node from starting. */
export const isHeld = Effect.fnUntraced(function* (folder: string) {
  const holder = Holder.parse((yield* read(`${folder}/lock`)) ?? "")
  if (holder === undefined) return false
  if ((yield* Holder.liveness(folder, holder, yield* Holder.self(folder, ""))) === "alive") return true
  // Of a holder in another container, only its flock tells.
  const fs = yield* FileSystem.FileSystem
  const path = `${folder}/lock.flock`
  return holder.guard === "flock" && (yield* fs.exists(path)) && (yield* Flock.isLocked(path))
})

/** Holds a folder until the scope closes. */
export const hold = Effect.fnUntraced(function* (folder: string) {
  const fs = yield* FileSystem.FileSystem
  const path = `${folder}/lock`
  const flock = yield* Flock.tryLock(`${path}.flock`)
  const guard = flock === "unsupported" ? ((yield* Socket.listen(folder)) ?? "") : "flock"
  const me = yield* Holder.self(folder, guard)
  if (flock === "busy") return yield* inUse(folder, Holder.parse((yield* read(path)) ?? ""), me)
  yield* acquire(folder, path, me)
  // Remove the lock file only if it is still ours: after the folder was replaced, it may belong to another process.
  const isOwn = Effect.map(read(path), (text) => text === Holder.format(me))
  yield* Effect.addFinalizer(() => Effect.ignore(Effect.when(fs.remove(path), isOwn)))
}, Effect.uninterruptible)

/**
 * flock(2) without native code.
 *
 * Node has no call for it, but the program `flock` (util-linux, BusyBox) locks a descriptor that it inherits. The lock
 * belongs to the open file, which stays open here when that program has exited. The kernel releases it when this
 * process ends, in whatever way.
 */
import { spawn } from "node:child_process"
import { not } from "effect/Boolean"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import type { PlatformError } from "effect/PlatformError"
import * as Schedule from "effect/Schedule"
import type * as Scope from "effect/Scope"
import { idOf } from "../io/FileSystemExecutor.ts"
import * as Folders from "../Folders.ts"
import { descriptorOf } from "../NodePlatform.ts"

/** `unsupported`: there is no such program, or the file system has no locks. */
export type Outcome = "locked" | "busy" | "unsupported"

/** Runs `flock` with these arguments. It inherits `fd` as its descriptor 3. */
const flock = (args: ReadonlyArray<string>, fd?: number): Effect.Effect<Outcome> =>
  Effect.callback<Outcome>((resume) => {
    const child = spawn("flock", args, { stdio: ["ignore", "ignore", "pipe", fd] })
    // BusyBox exits with 1 on any error, so only an empty stderr shows that another process holds the lock.
    let isSilent = true
    child.stderr?.on("data", () => (isSilent = false))
    child.on("error", () => resume(Effect.succeed("unsupported")))
    child.on("close", (code) => {
      resume(Effect.succeed(code === 0 ? "locked" : code === 1 && isSilent ? "busy" : "unsupported"))
    })
    // `spawn` throws where Node's permission model forbids it.
  }).pipe(Effect.catchDefect(() => Effect.succeed<Outcome>("unsupported")))

/**
 * Whether a process holds the lock on a file, which must exist. The only way to find out is to take a lock. So this
 * probe takes a shared one, which cannot be mistaken for a holder's, and only for as long as `true` runs.
 */
export const isLocked = (path: string): Effect.Effect<boolean> =>
  Effect.map(flock(["-s", "-n", path, "true"]), (outcome) => outcome === "busy")

/** Takes the exclusive lock. If only probes are in its way, it waits for them, for about 5 s at most. */
const lockExclusively = (path: string, fd: number): Effect.Effect<Outcome> =>
  Effect.repeat(flock(["-x", "-n", "3"], fd), {
    while: (outcome) => (outcome === "busy" ? Effect.map(isLocked(path), not) : Effect.succeed(false)),
    schedule: Schedule.spaced("50 millis"),
    times: 100
  })

/** Tries to lock a file, which it creates. The file is unlocked and removed when the scope closes. */
export const tryLock = Effect.fnUntraced(function* (
  path: string
): Effect.fn.Return<Outcome, PlatformError, FileSystem.FileSystem | Scope.Scope> {
  const fs = yield* FileSystem.FileSystem
  for (let attempt = 0; attempt < 3; attempt++) {
    const file = yield* fs.open(path, { flag: "a", mode: Folders.fileMode })
    const fd = descriptorOf(file)
    const outcome = fd === undefined ? "unsupported" : yield* lockExclusively(path, fd)
    if (outcome !== "locked") return outcome
    const id = idOf(yield* file.stat)
    const isAtPath = Effect.match(fs.stat(path), { onFailure: () => false, onSuccess: (info) => idOf(info) === id })
    // The last holder may have removed the file after it was opened here. A lock on the removed file would exclude
    // nobody.
    if (!(yield* isAtPath)) continue
    yield* Effect.addFinalizer(() => Effect.ignore(Effect.when(fs.remove(path), isAtPath)))
    return outcome
  }
  // The file system has no stable inode numbers, or processes keep coming and going. The caller falls back to a socket,
  // which works in both cases.
  return "unsupported"
})

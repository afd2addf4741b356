/**
 * The folder of one node: how it is named and locked, and what the operator is told if that goes wrong.
 */
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import type { PlatformError } from "effect/PlatformError"
import * as Scope from "effect/Scope"
import type { NodeId } from "../../node/protocol/Message.ts"
import { errnoOf, type IoError, isDiskFull, type JournalError, reasonOf, refusal } from "./JournalError.ts"
import type { Target } from "./Recovery.ts"

/** Locks a folder until the scope closes. */
export type Lock = (
  folder: string
) => Effect.Effect<void, JournalError | PlatformError, FileSystem.FileSystem | Scope.Scope>

/** The default name of a standalone node. */
export const standaloneName = "standalone"

/** Escapes a node's name for use as a folder name. */
export const nameOf = (node: NodeId): string => encodeURIComponent(node.toWellFormed()).replace(/^\./, "%2E")

/** The node that a folder is named after. */
export const nodeOf = (name: string): NodeId =>
  Option.getOrElse(Option.liftThrowable(decodeURIComponent)(name), () => name)

/**
 * Locks a folder. If the disk is too full to create the lock file, it removes any draft of a compaction that a crash
 * has left, and retries. That is safe without the lock: at worst, a compaction of the lock's holder fails.
 */
export const lock = Effect.fnUntraced(function* (hold: Lock, { draftPath, folder }: Target) {
  const fs = yield* FileSystem.FileSystem
  const firstAttempt = yield* Scope.fork(yield* Effect.scope)
  yield* Effect.catchIf(Scope.provide(hold(folder), firstAttempt), isDiskFull, () =>
    Scope.close(firstAttempt, Exit.void).pipe(
      Effect.andThen(fs.remove(draftPath, { force: true })),
      Effect.andThen(hold(folder))
    )
  )
})

/** Refuses to start. If access was denied, it looks for the usual cause: a backup that another user has restored. */
export const refuse = Effect.fnUntraced(function* (folder: string, error: IoError, userId: number | undefined) {
  const fs = yield* FileSystem.FileSystem
  const message = `${folder} cannot be used (${reasonOf(error)})`
  const errno = error._tag === "PlatformError" ? errnoOf(error.reason.cause) : undefined
  if (userId === undefined || (errno !== "EACCES" && errno !== "EPERM")) return yield* refusal(message)
  const names = yield* Effect.orElseSucceed(fs.readDirectory(folder), () => [])
  for (const path of [folder, ...names.map((name) => `${folder}/${name}`)]) {
    const owner = Option.flatMap(yield* Effect.option(fs.stat(path)), ({ uid }) => uid)
    if (Option.isNone(owner) || owner.value === userId) continue
    return yield* refusal(
      `${message}: ${path} belongs to user ${owner.value}, and this process runs as ${userId}; ` +
        `run it as the owner, or give it the folder with chown -R ${userId}`
    )
  }
  return yield* refusal(message)
})

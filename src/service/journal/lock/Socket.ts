/**
 * A Unix socket in the folder, as proof that a process lives.
 *
 * The kernel accepts connections to it for as long as that process exists, also while it is stopped, and from every
 * container that sees the folder. Afterwards it refuses them, as it does for a copy of the socket.
 */
import { randomBytes } from "node:crypto"
import { connect, createServer } from "node:net"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { errnoOf } from "../JournalError.ts"
import * as Folders from "../Folders.ts"
import { descriptorOf } from "../NodePlatform.ts"

/** The result of a liveness probe. */
export type Liveness = "alive" | "dead" | "unknown"

/** Whether this is a name that {@link listen} gives. */
export const isName = (name: string): boolean => /^lock\.[\da-f]{16}$/.test(name)

/** The longest path of a socket on macOS; Linux allows 107 bytes. */
const maxPathBytes = 103

/** A path to a socket that is short enough, valid until the scope closes; undefined if there is none. */
const addressOf = Effect.fnUntraced(
  function* (folder: string, name: string) {
    if (Buffer.byteLength(`${folder}/${name}`) <= maxPathBytes) return `${folder}/${name}`
    const fs = yield* FileSystem.FileSystem
    const shortcut = `/proc/self/fd/${descriptorOf(yield* fs.open(folder))}`
    return (yield* fs.exists(shortcut)) ? `${shortcut}/${name}` : undefined
  },
  Effect.orElseSucceed(() => undefined)
)

/** Listens on a new socket until the scope closes. Returns its name; undefined if the folder cannot have sockets. */
export const listen = Effect.fnUntraced(function* (folder: string) {
  const name = `lock.${randomBytes(8).toString("hex")}`
  const path = yield* addressOf(folder, name)
  if (path === undefined) return undefined
  const server = createServer((connection) => connection.destroy()).unref()
  // Closing removes the socket.
  yield* Effect.addFinalizer(() => Effect.sync(() => server.close()))
  const isListening = yield* Effect.callback<boolean>((resume) => {
    server.on("error", () => resume(Effect.succeed(false)))
    // Exclusive: in a worker of `node:cluster`, the socket must belong to this process and not to the primary.
    server.listen({ path, exclusive: true }, () => resume(Effect.succeed(true)))
  })
  if (!isListening) return undefined
  yield* Effect.ignore((yield* FileSystem.FileSystem).chmod(path, Folders.fileMode))
  return name
})

const livenessByErrno = new Map<unknown, Liveness>([
  // The process exists but is suspended, so its listen backlog has filled up.
  ["EAGAIN", "alive"],
  ["ECONNREFUSED", "dead"],
  ["ENOENT", "dead"]
])

/** Whether a process listens on a socket. */
export const probe = Effect.fnUntraced(function* (folder: string, name: string) {
  const path = yield* addressOf(folder, name)
  return yield* Effect.callback<Liveness>((resume) => {
    if (path === undefined) return resume(Effect.succeed("unknown"))
    const socket = connect({ path }, () => {
      socket.destroy()
      resume(Effect.succeed("alive"))
    })
    socket.on("error", (error) => resume(Effect.succeed(livenessByErrno.get(errnoOf(error)) ?? "unknown")))
  })
}, Effect.scoped)

/**
 * Runs a node as a process that reads and writes its messages on standard input and output, as Maelstrom expects.
 *
 * @module
 * @since 0.10.0
 */
import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import type { FileSystem } from "effect/FileSystem"
import * as Layer from "effect/Layer"
import type { Path } from "effect/Path"
import * as Runtime from "effect/Runtime"
import type { Stdio } from "effect/Stdio"
import { findHost } from "../environment/Host.ts"
import * as StdioTransport from "../transport/StdioTransport.ts"
import type { Transport } from "../transport/Transport.ts"

/** Reports a failure after the fiber has ended, because "Not a valid effect" ends it without running `onError`. */
const teardown: Runtime.Teardown = (exit, onExit) => {
  if (Exit.isFailure(exit) && !Cause.hasInterruptsOnly(exit.cause)) {
    if (Runtime.getErrorReported(Cause.squash(exit.cause))) Effect.runSync(Effect.logFatal(exit.cause))
  }
  Runtime.defaultTeardown(exit, onExit)
}

/**
 * Runs a node's program as this process. Call it once, in place of `NodeRuntime.runMain`.
 *
 * - It provides `StdioTransport`, `Stdio`, and the `FileSystem` and `Path` that `FileJournal.keepIn` needs.
 * - Standard output is for messages. So the log, `console.log` and a fatal error all go to standard error.
 * - SIGINT and SIGTERM interrupt the program. The exit code is 0 if the program succeeds, as a node does at the end of
 *   its input, 130 if it is interrupted, and 1 if it fails.
 *
 * @example
 * ```ts
 * import * as Effect from "effect/Effect"
 * import { Gossip, Node, Settings, StdioRuntime } from "maelstrom-gossip"
 *
 * Node.run(Gossip.Gossip.layer).pipe(Effect.provide(Settings.Settings.layer({ fanout: 3 })), StdioRuntime.runMain)
 * ```
 *
 * @category running
 * @since 0.10.0
 */
export const runMain = <A, E>(program: Effect.Effect<A, E, Transport | Stdio | FileSystem | Path>): void => {
  const host = findHost()
  // The global console, because the application's own code and other packages write there, and not through Effect.
  Object.assign(console, host && new (host.getBuiltinModule("node:console").Console)(host.stderr))
  // The package's root exports this module. With a static import, every program would load Node's platform.
  void import("./Platform.ts").then((platform) =>
    platform.runMain(program.pipe(Effect.provide(Layer.provideMerge(StdioTransport.layer, platform.layer))), teardown)
  )
}

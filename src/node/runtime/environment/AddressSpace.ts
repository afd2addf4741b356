/**
 * Detects a limit on the address space of this process, as `ulimit -v` sets it.
 *
 * V8 reserves address space for each worker thread, and aborts the process if the limit forbids that. The abort cannot
 * be caught, and the amount depends on the version of Node. So code that can do without a worker asks here first.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"

/** Whether there is such a limit. It is false on a system without Linux's `/proc`. */
export const isLimited: Effect.Effect<boolean, never, FileSystem.FileSystem> = FileSystem.FileSystem.use((fs) =>
  fs.readFileString("/proc/self/limits")
).pipe(
  Effect.map((limits) => /^Max address space +\d/m.test(limits)),
  Effect.orElseSucceed(() => false)
)

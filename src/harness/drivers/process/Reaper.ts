/**
 * The reaper: kills every descendant of the nodes at the end of a run, even one that has left its process group, and
 * even if this process is killed.
 *
 * All descendants inherit an environment variable with a value unique to the run. A small shell waits for the end of
 * the run or of this process, and then kills every process that has the variable. This needs Linux's `/proc`;
 * elsewhere, only the process groups are killed.
 */
import { spawn } from "node:child_process"
import { randomUUID } from "node:crypto"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"

/** The environment variable that marks the processes of a run. */
const variable = "MAELSTROM_GOSSIP_TRIAL"

/**
 * Waits for EOF on stdin, and then kills every process whose environment has `$0`, which is `NAME=value`. It scans
 * repeatedly, because a process may fork before it is killed.
 */
const script = `cat >/dev/null
for attempt in 1 2 3 4 5 6 7 8 9; do
  found=$(grep -las -- "$0" /proc/[0-9]*/environ)
  [ "$found" ] || exit 0
  kill -9 $(echo "$found" | tr -cd '0-9\\n')
done`

/** How long to wait for the shell to finish. */
const reapTimeoutMs = 2000

/** Starts the reaper, and returns the environment for the nodes. They are killed when the scope closes. */
export const make = Effect.gen(function* () {
  const mark = randomUUID()
  const shell = spawn("/bin/sh", ["-c", script, `${variable}=${mark}`], {
    detached: true,
    stdio: ["pipe", "ignore", "ignore"]
  })
  // Without a shell, only the process groups are killed.
  shell.on("error", constVoid)
  shell.stdin.on("error", constVoid)
  yield* Effect.addFinalizer(() =>
    Effect.callback<void>((resume) => {
      const done = () => resume(Effect.void)
      if (shell.pid === undefined || shell.exitCode !== null) return done()
      shell.on("exit", done)
      shell.stdin.end()
    }).pipe(Effect.timeoutOption(reapTimeoutMs), Effect.asVoid)
  )
  // oxlint-disable-next-line no-restricted-globals -- Effect has no service for the entire environment
  return { ...process.env, [variable]: mark }
})

/**
 * What ends with a run whatever happens: every process that its nodes have started, even one that has left the group of its node, and
 * even if this process is killed.
 *
 * Each of them inherits an environment variable whose value is the run's own. A small shell waits for the end of this process, or of
 * the run, and then kills whatever has it. Only Linux shows the variables of processes. Elsewhere groups must do.
 */
import { spawn } from "node:child_process"
import { randomUUID } from "node:crypto"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"

/** The name of the variable. */
const variable = "MAELSTROM_GOSSIP_TRIAL"

/** `$0` is the variable with its value. What is killed may have started others meanwhile, so it looks again. */
const script = `cat >/dev/null
for again in 1 2 3 4 5 6 7 8 9; do
  found=$(grep -las -- "$0" /proc/[0-9]*/environ)
  [ "$found" ] || exit 0
  kill -9 $(echo "$found" | tr -cd '0-9\\n')
done`

/** How long the shell may take, in ms. */
const patience = 2000

/** Returns the environment that processes must have. They are killed when the scope closes. */
export const make = Effect.gen(function* () {
  const mark = randomUUID()
  const shell = spawn("/bin/sh", ["-c", script, `${variable}=${mark}`], {
    detached: true,
    stdio: ["pipe", "ignore", "ignore"]
  })
  // Without a shell, groups must do.
  shell.on("error", constVoid)
  shell.stdin.on("error", constVoid)
  yield* Effect.addFinalizer(() =>
    Effect.callback<void>((resume) => {
      const done = () => resume(Effect.void)
      if (shell.pid === undefined || shell.exitCode !== null) return done()
      shell.on("exit", done)
      shell.stdin.end()
    }).pipe(Effect.timeoutOption(patience), Effect.asVoid)
  )
  // oxlint-disable-next-line no-restricted-globals -- Effect hands on no environment
  return { ...process.env, [variable]: mark }
})

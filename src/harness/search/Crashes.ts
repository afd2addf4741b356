/**
 * Finds the exception that ended a node in its stderr. Crashes have the same exit code, so only this tells them apart.
 */
import type { Finding } from "../checker/Finding.ts"
import type { History } from "../history/History.ts"

/** The first line of an error of Node.js, or of a panic of Go. */
const errorLine = /^(?:[\w.]*(?:Error|Exception)(?: \[\w+\])?(?::|$)|panic: |fatal error: )/

/** The line that names the last exception. Python prints it after the frames, and its class may have any name. */
export const findException = (stderr: ReadonlyArray<string>): string | undefined => {
  const lastFrame = stderr.findLastIndex((line) => line.startsWith('  File "'))
  return lastFrame === -1
    ? stderr.findLast((line) => errorLine.test(line))
    : stderr.slice(lastFrame).find((line) => !line.startsWith(" "))
}

/** The last lines of the stderr of the node whose exit is this finding; none for other findings. */
export const stderrOf = ({ logs }: History, { event, kind }: Finding): ReadonlyArray<string> =>
  /^node-failed: (?:exited|was killed)/.test(kind) && event?.node !== undefined ? (logs?.[event.node] ?? []) : []

/**
 * Finds the exception that ended a node in its stderr. Crashes have the same exit code, so only this tells them apart.
 */

/** The first line of an error of Node.js, Java or .NET, of a panic of Go, or of an exception of Ruby. */
const errorLine =
  /^(?:Exception in thread "|Unhandled exception\. |\[?[\w.]*(?:Error|Exception)(?: \[\w+\])?(?::|$)|panic: |fatal error: |\S+:\d+:in .*\)$)/

/** Rust gives the message of a panic on this line, or since version 1.73 on the next. */
const rustPanic = /^thread '.*' .*panicked at /

/** The line above each exception in a group of Python's. */
const groupMember = /^ +(?:\+-)?\+-+ \d+ -+$/

const isFrame = (line: string): boolean => line.startsWith('  File "')

/** Python prints an exception after its frames, and its class may have any name. */
const findPythonException = (stderr: ReadonlyArray<string>): string | undefined => {
  // While it shuts down, it reports exceptions that only follow from the first.
  const ignored = stderr.findIndex(
    (line, index) => line.startsWith("Exception ignored") && stderr.slice(0, index).some(isFrame)
  )
  const relevant = ignored === -1 ? stderr : stderr.slice(0, ignored)
  const member = relevant.findLastIndex((line) => groupMember.test(line))
  const lines = relevant.slice(member + 1).map((line) => line.replace(/^ +\| /, ""))
  const lastFrame = lines.findLastIndex(isFrame)
  if (lastFrame === -1) return member === -1 ? undefined : lines[0]
  return lines.slice(lastFrame).find((line) => !line.startsWith(" "))
}

const findRustPanic = (stderr: ReadonlyArray<string>): string | undefined => {
  const index = stderr.findIndex((line) => rustPanic.test(line))
  return stderr[stderr[index]?.endsWith(":") === true ? index + 1 : index]
}

/** Node.js lists the members of an `AggregateError` under `[errors]`. The head may have left the tail of the log. */
const findAggregated = (stderr: ReadonlyArray<string>): string | undefined => {
  const end = stderr.findLastIndex((line) => line === "  ]")
  const head = stderr.findLastIndex((line) => errorLine.test(line))
  if (head > end || (head !== -1 && !stderr.includes("  [errors]: [", head))) return undefined
  return stderr.findLast((line) => line.startsWith("    ") && errorLine.test(line.trim()))?.trim()
}

/** JavaScript prints an error above its frames, and the error may have any name. Deno and Bun begin with `error: `. */
const isAboveFrames = (line: string, next = ""): boolean => /^[\w.]+: /.test(line) && /^\s+at /.test(next)

/** The line that names the last exception. For a group of exceptions, it is that of the last member. */
export const findException = (stderr: ReadonlyArray<string>): string | undefined =>
  findPythonException(stderr) ??
  findRustPanic(stderr) ??
  findAggregated(stderr) ??
  stderr.findLast((line, index) => errorLine.test(line) || isAboveFrames(line, stderr[index + 1]))

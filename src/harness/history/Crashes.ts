/**
 * Finds a crash in a node's stderr, and sums it up in one line: the error, its root cause and its place.
 *
 * It knows how the runtimes of Rust, Go, Python, JavaScript, Java, .NET and Ruby report an error.
 */

type Lines = ReadonlyArray<string>

/**
 * How a runtime begins to report an error that nothing caught. Often only a thread or a task has ended, and the process
 * lives.
 */
export const uncaught =
  /thread '[^'\n]{0,200}'(?: \(\d+\))? (?:panicked at|has overflowed)|^(?:panic: |fatal error: |Exception in thread |Unhandled exception\. |#<Thread:)|Task exception was never retrieved|Exception in callback |The application panicked \(crashed\)/m

// oxlint-disable-next-line no-control-regex -- the escape character begins them
const colourCodes = /\x1b\[[\d;]*m/g

/** Removes the codes by which a program colours its output. */
export const withoutColours = (text: string): string => text.replaceAll(colourCodes, "")

/** The lines before the first line that `isEnd` accepts. The very first line is always included. */
const takeUntil = (lines: Lines, isEnd: (line: string) => boolean): Lines => {
  const end = lines.findIndex((line, index) => index > 0 && isEnd(line))
  return end === -1 ? lines : lines.slice(0, end)
}

const format = (error: string, root: string | undefined, place: string | undefined): string =>
  `${error}${root === undefined || root === error ? "" : `, caused by ${root}`}${place === undefined ? "" : ` (${place})`}`

/**
 * Joins the lines of a Rust error. The crates anyhow and eyre print an indented chain that ends with the root cause. It
 * stops where the chain ends, because the next line may come from another thread.
 */
const joinRust = (lines: Lines): string =>
  takeUntil(lines, (line) => !/^(?: |Caused by:$)/.test(line))
    .filter((line) => line !== "Caused by:")
    .map((line) => line.replace(/^ +(?:\d+: )?/, "").replace(/:\s*$/, ""))
    .join(": ")

/** The message of a panic is on its first line, or since Rust 1.73 on the next. */
const describePanic = ([header = "", ...rest]: Lines): string => {
  // The thread's id differs from run to run.
  const head = header.slice(header.indexOf("thread '")).replace(/' \(\d+\) /, "' ")
  return head.endsWith(":") ? `${head} ${joinRust(rest)}` : joinRust([head, ...rest])
}

/** color-eyre prints a panic as labelled lines. */
const describeLabelledPanic = ([header = "", ...rest]: Lines): string => {
  const find = (label: string) =>
    rest
      .find((line) => line.startsWith(label))
      ?.slice(label.length)
      .trim()
  return format(find("Message:") ?? header, undefined, find("Location:"))
}

/** Describes a Rust error with its source location, if the crate eyre printed that or anyhow printed a backtrace. */
const describeRustError = (lines: Lines): string =>
  format(
    joinRust(lines),
    undefined,
    lines.map((line) => /^ +(?:at \.\/)?(\w\S*\.rs:[\d:]+)$/.exec(line)?.[1]).find(Boolean)
  )

/** A frame of a Go stack trace: the path of its package, such as `encoding/json`, and its file and line. */
interface GoFrame {
  readonly path: string
  readonly place: string
}

/**
 * Whether a frame of Go may be in the user's own code. A dependency lies in a folder with its version. After
 * `-trimpath`, only `main` is certain.
 */
const mayBeUsers = ({ path, place }: GoFrame): boolean =>
  path === "main" || (place.startsWith("/") && !place.includes("/src/runtime/") && !place.includes("@v"))

/**
 * The standard library lies in `src/` by the paths of its packages. The user's module may lie in a `src/` too, but then
 * the package `main` lies in the same one. A goroutine's trace may lack `main`, and then this cannot tell them apart.
 */
const looksStandard = ({ path, place }: GoFrame, mainPlace = ""): boolean => {
  const at = place.indexOf(`/src/${path}/`)
  return at !== -1 && !mainPlace.startsWith(`${place.slice(0, at)}/src/`)
}

const describeGo = (lines: Lines): string => {
  const frames = lines.flatMap((line, index): ReadonlyArray<GoFrame> => {
    const [, place] = /^\t(\S+\.go:\d+)/.exec(line) ?? []
    const [, path = "runtime"] = /^(?:created by )?((?:[^\s(]*\/)?[^\s(./]+)\./.exec(lines[index - 1] ?? "") ?? []
    return place === undefined ? [] : [{ path, place }]
  })
  const mainPlace = frames.find(({ path }) => path === "main")?.place
  const candidates = frames.filter(mayBeUsers)
  const frame = candidates.find((one) => !looksStandard(one, mainPlace)) ?? candidates[0]
  return format(lines[0] ?? "", undefined, frame?.place)
}

const isTraceback = (line: string): boolean => line.endsWith("Traceback (most recent call last):")
const isChained = (line = ""): boolean => /^(?:During handling of the above|The above exception was)/.test(line)

/** The separator line above each member of a Python `ExceptionGroup`. */
const groupMember = /^ +(?:\+-)?\+-+ \d+ -+$/

/** Python prints an exception below its frames, a cause above its effect, and the members of a group last. */
const describePython = (all: Lines): string => {
  const report = takeUntil(all, (line) => line.startsWith("Exception ignored") || uncaught.test(line))
  const lines = report
    .slice(report.findLastIndex((line) => groupMember.test(line)) + 1)
    .map((line) => line.replace(/^ +\| /, ""))
  const errors: Array<{ readonly text: string; readonly place: string | undefined }> = []
  let isOpen = true
  let place: string | undefined
  for (const [index, line] of lines.entries()) {
    const [, file, number] = /^ {2}File "(.*)", line (\d+)/.exec(line) ?? []
    if (isTraceback(line)) {
      if (errors.length > 0 && !isChained(lines[index - 1])) break
      isOpen = true
    } else if (file !== undefined) {
      if (place === undefined || !/\/lib\/python\d|maelstrom_lockstep|^</.test(file)) place = `${file}:${number}`
    } else if (isOpen && !line.startsWith(" ")) {
      errors.push({ text: line, place })
      isOpen = false
      place = undefined
    }
  }
  return format(errors.at(-1)?.text ?? all[0] ?? "", errors[0]?.text, errors[0]?.place)
}

/** The first line of an error of Node.js, Java or .NET, or of an exception of Ruby. */
const errorLine = /^(?:\[?[\w.]*(?:Error|Exception)(?: \[\w+\])?(?::|$)|\S+:\d+:in .*\)$)/

/** How Java, .NET and Node.js introduce a cause, or a member of an `AggregateError`. */
const causePrefix = /^(?:Caused by: | *---> | +\[cause\]: | {4}(?=\w*Error\b))/

const isFrame = (line = ""): boolean => /^\s+at /.test(line)

/** Describes an error of Node.js, Java or .NET. They print an error above its frames, and its causes below them. */
const describeStack = (all: Lines): string => {
  const lines = takeUntil(all, (line) => !/^\s|^Caused by: /.test(line))
  const root = lines.findLastIndex((line) => causePrefix.test(line))
  const frame = lines
    .slice(root + 1)
    .find((line) => isFrame(line) && !/node:|java\.base\/|at System\.|shims\//.test(line))
  return format(lines[0] ?? "", lines[root]?.replace(causePrefix, ""), frame?.trim().replace(/ \{$/, ""))
}

/** Sums up the crash whose report begins with the first line. */
const describe = (lines: Lines): string => {
  const [header = "", second] = lines
  if (header.includes("thread '") && uncaught.test(header)) return describePanic(lines)
  if (header.startsWith("The application panicked")) return describeLabelledPanic(lines)
  if (/^(?:panic|fatal error): /.test(header)) return describeGo(lines)
  if (header.startsWith("#<Thread:")) return second ?? header
  // Python may print the name of a thread or task before the traceback.
  const traceback = lines.slice(0, 3).findIndex(isTraceback)
  if (traceback !== -1) return describePython(lines.slice(traceback))
  return header.startsWith("Error:") && !lines.slice(0, 2).some(isFrame)
    ? describeRustError(lines)
    : describeStack(lines)
}

/** Longer lines are cut before any pattern is tried on them. */
const maxLineChars = 2000

const linesOf = (log: string): Lines =>
  withoutColours(log)
    .split(/\r?\n/)
    .filter((line) => line.trim() !== "")
    .map((line) =>
      line.length > maxLineChars ? `${line.slice(0, maxLineChars / 2)}…${line.slice(-maxLineChars / 2)}` : line
    )

/** Sums up the error of a log that begins where {@link uncaught} has matched. */
export const describeUncaught = (log: string): string => describe(linesOf(log))

/** Sums up the last error in the log of a process that has ended; undefined if it shows none. */
export const describeLast = (log: string): string | undefined => {
  const lines = linesOf(log)
  // While Python shuts down, it reports exceptions that only follow from the first.
  const isFirstTraceback = (line: string, previous = "") =>
    /^(?: {2}\+ Exception Group )?Traceback /.test(line) &&
    !isChained(previous) &&
    !previous.startsWith("Exception ignored")
  const traceback = lines.findLastIndex((line, index) => isFirstTraceback(line, lines[index - 1]))
  // In JavaScript, an error may have any name. Deno and Bun begin with `error: `.
  const error = lines.findLastIndex(
    (line, index) => errorLine.test(line) || (/^[\w.]+: /.test(line) && isFrame(lines[index + 1]))
  )
  // An error line right below the frames of a Python traceback is part of that traceback. A later error line shows that
  // the program survived the traceback, so that later error is reported.
  const above = lines.slice(0, error).findLast((line) => !line.startsWith(" ")) ?? ""
  const start =
    traceback > error || (traceback !== -1 && /^(?:Traceback|Exception ignored) /.test(above)) ? traceback : error
  return start === -1 ? undefined : describe(lines.slice(start))
}

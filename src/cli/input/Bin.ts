/**
 * Advice for a `--bin` that cannot run as it is given. As in Maelstrom, it is the path of one executable: it is not
 * split into words or looked up in `PATH`, and the nodes run in another folder.
 */
import { delimiter, extname } from "node:path"
import * as Config from "effect/Config"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import * as Path from "effect/Path"
import * as Stream from "effect/Stream"
import { quote } from "../../node/text/Shell.ts"
import * as BuildTools from "./BuildTools.ts"

const exists = (path: string) => FileSystem.FileSystem.use((fs) => Effect.orElseSucceed(fs.exists(path), () => false))

/** Whether a path leads to a file. */
export const isFile = (path: string) =>
  FileSystem.FileSystem.use((fs) => fs.stat(path)).pipe(
    Effect.map(({ type }) => type === "File"),
    Effect.orElseSucceed(() => false)
  )

/** Finds a program as a shell would, or else in the current folder. */
const locate = Effect.fnUntraced(function* (program: string) {
  const path = yield* Path.Path
  const variable = yield* Effect.orElseSucceed(Config.String("PATH"), () => "")
  const inPath = program.includes("/") ? [] : variable.split(delimiter).map((folder) => path.join(folder, program))
  return Option.getOrUndefined(yield* Effect.findFirst([...inPath, program], isFile))
})

/** Makes an argument absolute if it is the relative path of something that exists. */
const toAbsolute = Effect.fnUntraced(function* (arg: string) {
  return arg !== "" && (yield* exists(arg)) ? (yield* Path.Path).resolve(arg) : arg
})

const formatFlags = (program: string, args: ReadonlyArray<string>): string =>
  ["--bin", program, ...(args.length === 0 ? [] : ["--", ...args])].map(quote).join(" ")

/** Advice for a `bin` that is a shell command, such as `python3 node.py`, and not a path; otherwise undefined. */
export const adviseOnCommand = Effect.fnUntraced(function* (bin: string, args: ReadonlyArray<string>) {
  if (yield* exists(bin)) return undefined
  const [first = "", ...words] = bin.trim().split(/\s+/)
  const onTool = yield* BuildTools.advise(first, words.length === 0 ? args : words, words.length === 0 ? [] : args)
  if (onTool !== undefined) return `--bin: takes the path of one executable, not ${quote(bin)}: ${onTool}`
  const program = yield* locate(first)
  if (program === undefined && words.length === 0) return undefined
  const absolute = yield* Effect.forEach([...words, ...args], toAbsolute)
  const flags = formatFlags(program ?? "PROGRAM", absolute)
  const script =
    absolute.length === 0 || first.startsWith(".")
      ? ""
      : ", or give a script a shebang (#!…), run chmod +x on it and pass it as --bin"
  return (
    `--bin: there is no such file as ${quote(bin)}. It takes the path of one executable, and is not split into words or ` +
    `looked up in PATH. End the command with ${flags}${script}`
  )
})

/** A hint for nodes that did not run, if an argument is a relative path; otherwise undefined. */
const adviseOnArguments = Effect.fnUntraced(function* (bin: string, args: ReadonlyArray<string>) {
  const absolute = yield* Effect.forEach(args, toAbsolute)
  const relative = args.find((arg, index) => arg !== absolute[index])
  return relative === undefined
    ? undefined
    : `the nodes run in an empty folder, where there is no ${quote(relative)}; try ${formatFlags(bin, absolute)}`
})

/** The first bytes of a file as Latin-1; undefined if it cannot be read. */
const readHead = (path: string) =>
  FileSystem.FileSystem.use((fs) => Stream.runCollect(fs.stream(path, { bytesToRead: 200 }))).pipe(
    Effect.map((chunks) => Buffer.concat(chunks).toString("latin1")),
    Effect.orElseSucceed(() => undefined)
  )

/** By file extension, the advice for a source file or an archive, which cannot be executed directly. */
const builds: ReadonlyMap<string, string> = new Map([
  [".go", "is Go source; run go build -o node, and use --bin ./node"],
  [".rs", "is Rust source; run cargo build --release, and use the executable in target/release"],
  [".java", "is Java source; build a jar, and use --bin /usr/bin/java -- -jar /path/to/node.jar"],
  [".jar", "is a Java archive; use --bin /usr/bin/java -- -jar /path/to/node.jar"]
])

/** What to use instead, if `bin` must be built or needs a runtime; otherwise undefined. */
export const adviseOnSource = Effect.fnUntraced(function* (bin: string) {
  const advice = builds.get(extname(bin))
  const head = advice === undefined ? undefined : yield* readHead(bin)
  // Some tools run source through a shebang, and a jar may begin with a launcher.
  return head === undefined || head.startsWith("#!") ? undefined : `--bin: ${quote(bin)} ${advice}`
})

/** Advice for a `bin` that is WebAssembly, which cannot run in real time; otherwise undefined. */
export const adviseOnWebAssembly = Effect.fnUntraced(function* (bin: string) {
  return (yield* readHead(bin))?.startsWith("\0asm") === true
    ? `--bin: ${quote(bin)} is WebAssembly, which runs only in virtual time; use test --virtual-time or search, or for real time a native build`
    : undefined
})

/** What to do with a program that does not speak the protocol of `--lockstep`. */
export const lockstepAdvice =
  "--lockstep is only for programs that speak the protocol of docs/reference/LOCKSTEP.md; " +
  "for an ordinary node, leave it out"

/** Guesses whether a program supports `--lockstep`, by searching its file for the name of the seed variable. */
const mentionsLockstep = (path: string) =>
  FileSystem.FileSystem.use((fs) => fs.readFile(path)).pipe(
    Effect.map((bytes) => Buffer.from(bytes).includes("MAELSTROM_LOCKSTEP_SEED")),
    Effect.orElseSucceed(() => false)
  )

/**
 * A hint for nodes that failed before their first request, if the command line may be the reason; otherwise undefined.
 */
export const adviseOnStart = Effect.fnUntraced(function* (program: {
  readonly bin: string
  readonly args: ReadonlyArray<string>
  readonly speaksLockstep: boolean
}) {
  const { args, bin, speaksLockstep } = program
  const onArguments = (yield* BuildTools.advise(bin, args)) ?? (yield* adviseOnArguments(bin, args))
  if (onArguments !== undefined || !(yield* isFile(bin)) || speaksLockstep === (yield* mentionsLockstep(bin)))
    return onArguments
  return speaksLockstep
    ? lockstepAdvice
    : "the program seems to speak the lock-step protocol; if it speaks nothing else, use --lockstep"
})

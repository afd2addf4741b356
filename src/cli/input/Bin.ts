/**
 * Advice for a `--bin` that is meant as a shell command. As in Maelstrom, it is the path of one file: it is not split
 * into words or looked up in `PATH`, and the nodes run in another folder.
 */
import { delimiter } from "node:path"
import * as Config from "effect/Config"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import * as Path from "effect/Path"
import { quote } from "../../node/text/Shell.ts"

const exists = (path: string) => FileSystem.FileSystem.use((fs) => Effect.orElseSucceed(fs.exists(path), () => false))

const isFile = (path: string) =>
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

/** What to write instead, if `bin` is no file but a command; otherwise undefined. */
export const adviseOnCommand = Effect.fnUntraced(function* (bin: string, args: ReadonlyArray<string>) {
  if (yield* exists(bin)) return undefined
  const [first = "", ...words] = bin.trim().split(/\s+/)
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
export const adviseOnArguments = Effect.fnUntraced(function* (bin: string, args: ReadonlyArray<string>) {
  const absolute = yield* Effect.forEach(args, toAbsolute)
  const relative = args.find((arg, index) => arg !== absolute[index])
  return relative === undefined
    ? undefined
    : `the nodes run in an empty folder, where there is no ${quote(relative)}; try ${formatFlags(bin, absolute)}`
})

/**
 * Tells from a file which kind of program it is.
 */
import { basename } from "node:path"
import * as Data from "effect/Data"

/** The kinds of program. */
export type Kind = Data.TaggedEnum<{
  Node: {}
  /** `interpreter` is the name that a shebang of the form `#!/usr/bin/env NAME` looks up. */
  Python: { readonly interpreter: string | undefined }
  WebAssembly: {}
  /** The fields are those of the error of this name. */
  Unsupported: { readonly reason: string; readonly advice: string }
}>
export const Kind = Data.taggedEnum<Kind>()

/** How much of a file is needed. */
export const headBytes = 512

const lockstepAdvice = "speak the protocol of docs/LOCKSTEP.md and add --lockstep"

/** How a compiled program gets virtual time. */
export const nativeAdvice = `build Go with GOOS=js GOARCH=wasm go build -o node.wasm; in other languages, ${lockstepAdvice}`

const scriptAdvice = `give --bin a script with the shebang #!/usr/bin/env node or #!/usr/bin/env python3, or ${lockstepAdvice}`

const isNode = (word: string): boolean => /^node(?:js)?$/.test(basename(word))
const isPython = (word: string): boolean => /^python[\d.]*$/.test(basename(word))

/** The option that keeps Python from loading the shim, if there is one before the script. */
const isolatingOption = (args: ReadonlyArray<string>): string | undefined => {
  const end = args.findIndex((arg) => !arg.startsWith("-"))
  return args.slice(0, end === -1 ? undefined : end).find((arg) => /^-[bBdOPqsuv]*[EIS]/.test(arg))
}

/** The kind of a command line; undefined if its program is no known interpreter. */
const ofCommand = ([program = "", ...args]: ReadonlyArray<string>, interpreter?: string): Kind | undefined => {
  if (isNode(program)) return Kind.Node()
  if (!isPython(program)) return undefined
  const option = isolatingOption(args)
  return option === undefined
    ? Kind.Python({ interpreter })
    : Kind.Unsupported({
        reason: `runs Python with ${option}, which keeps it from loading the shim`,
        advice: `leave out ${option}`
      })
}

const ofShebang = (line: string): Kind => {
  const words = line.slice("#!".length).trim().split(/\s+/)
  const [program = "", ...args] = words
  const isEnv = basename(program) === "env"
  // Skip the options and variables of `env`.
  const command = isEnv ? args.slice(args.findIndex((arg) => !/^-|=/.test(arg))) : words
  // With a carriage return, the system finds no interpreter. Then the harness must not find one either.
  const isLookup = isEnv && args.length === 1 && !line.endsWith("\r")
  return (
    ofCommand(command, isLookup ? args[0] : undefined) ??
    Kind.Unsupported({ reason: `is a script for ${basename(command[0] ?? "")}`, advice: scriptAdvice })
  )
}

/** The kind of a program, given its path, its arguments, and its first {@link headBytes} bytes as Latin-1. */
export const detect = (file: string, args: ReadonlyArray<string>, head: string): Kind => {
  if (head.startsWith("\0asm")) return Kind.WebAssembly()
  // A Maelstrom node may well be called `node`. An interpreter is given a script, and has no other's shebang.
  const hasScript = args.some((arg) => /^[^-].*[./]/.test(arg))
  const interpreter = hasScript && !head.startsWith("#!") ? ofCommand([file, ...args]) : undefined
  if (interpreter !== undefined) return interpreter
  if (head.startsWith("#!")) return ofShebang(head.split("\n", 1)[0] ?? "")
  return head.includes("\0")
    ? Kind.Unsupported({ reason: "is a native executable", advice: nativeAdvice })
    : Kind.Unsupported({ reason: "has no shebang", advice: scriptAdvice })
}

/**
 * Detects from a program's file whether it is for Node.js, Python or WebAssembly. That decides which shim it gets.
 */
import { basename } from "node:path"
import * as Data from "effect/Data"

/** The kinds of program. */
export type Kind = Data.TaggedEnum<{
  Node: {}
  /** `interpreter` is the name that a shebang of the form `#!/usr/bin/env NAME` looks up. */
  Python: { readonly interpreter: string | undefined }
  WebAssembly: {}
  /** Virtual time cannot run the program. The fields are passed on to the error `Unsupported`. */
  Unsupported: { readonly reason: string; readonly advice: string }
}>
export const Kind = Data.taggedEnum<Kind>()

/** How many bytes of a file `detect` needs. The build id that marks a Go binary is near the end of the first 4 KiB. */
export const headBytes = 8192

const lockstepAdvice = "speak the protocol of docs/reference/LOCKSTEP.md and add --lockstep"

const goAdvice = "build it with GOOS=js GOARCH=wasm go build -o node.wasm"

/** Advice on how to run a compiled program of an unknown language in virtual time. */
export const nativeAdvice = `${lockstepAdvice}; if it is written in Go, ${goAdvice}`

const scriptAdvice = `give --bin a script with the shebang #!/usr/bin/env node or #!/usr/bin/env python3, or ${lockstepAdvice}`

const isNode = (word: string): boolean => /^node(?:js)?$/.test(basename(word))
const isPython = (word: string): boolean => /^python[\d.]*$/.test(basename(word))

/** The option that keeps Python from loading the shim, if there is one before the script. */
const isolatingOption = (args: ReadonlyArray<string>): string | undefined => {
  const end = args.findIndex((arg, index) => /^[^-]|^-[a-z]*[cm]/.test(arg) && !/^-[WX]$/.test(args[index - 1] ?? ""))
  return args.slice(0, end === -1 ? undefined : end + 1).find((arg) => /^-[bBdOPqsuv]*[EIS]/.test(arg))
}

/** The kind of program that a command line runs; undefined if the command is neither Node.js nor Python. */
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
  // The OS cannot run a script whose shebang ends in a carriage return. Do not resolve the interpreter in that case, so
  // that the script fails here too.
  const isLookup = isEnv && args.length === 1 && !line.endsWith("\r")
  return (
    ofCommand(command, isLookup ? args[0] : undefined) ??
    Kind.Unsupported({ reason: `is a script for ${basename(command[0] ?? "")}`, advice: scriptAdvice })
  )
}

/** An argument that gives Node.js its code: inline, in a script, or in a path without an extension. */
const codeArgument = /^(?:-e$|--eval)|\.[cm]?[jt]s$|^\/(?:.*\/)?[^/.]*$/

/** The kind of a program, given its path, its arguments, and its first {@link headBytes} bytes as Latin-1. */
export const detect = (file: string, args: ReadonlyArray<string>, head: string): Kind => {
  if (head.startsWith("\0asm")) return Kind.WebAssembly()
  const isScript = head.startsWith("#!")
  // Is the file itself an interpreter? A user's program may also be named `node`, so that name counts only if an
  // argument gives it code to run. `python3` counts even if it is a script, because version managers wrap it in one.
  const isInterpreter = isPython(file) || (!isScript && args.some((arg) => codeArgument.test(arg)))
  const interpreter = isInterpreter ? ofCommand([file, ...args]) : undefined
  if (interpreter !== undefined) return interpreter
  if (isScript) return ofShebang(head.split("\n", 1)[0] ?? "")
  if (/\0Go\0\0|Go build ID/.test(head)) return Kind.Unsupported({ reason: "is a native Go program", advice: goAdvice })
  return head.includes("\0")
    ? Kind.Unsupported({ reason: "is a native executable", advice: nativeAdvice })
    : Kind.Unsupported({ reason: "has no shebang", advice: scriptAdvice })
}

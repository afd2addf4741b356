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

/** How much of a file is needed. Go's linker leaves its note near the end of the first page. */
export const headBytes = 8192

const lockstepAdvice = "speak the protocol of docs/LOCKSTEP.md and add --lockstep"

const goAdvice = "build it with GOOS=js GOARCH=wasm go build -o node.wasm"

/** How a compiled program in an unknown language gets virtual time. */
export const nativeAdvice = `${lockstepAdvice}; if it is written in Go, ${goAdvice}`

const scriptAdvice = `give --bin a script with the shebang #!/usr/bin/env node or #!/usr/bin/env python3, or ${lockstepAdvice}`

const isNode = (word: string): boolean => /^node(?:js)?$/.test(basename(word))
const isPython = (word: string): boolean => /^python[\d.]*$/.test(basename(word))

/** The option that keeps Python from loading the shim, if there is one before the script. */
const isolatingOption = (args: ReadonlyArray<string>): string | undefined => {
  const end = args.findIndex((arg, index) => /^[^-]|^-[a-z]*[cm]/.test(arg) && !/^-[WX]$/.test(args[index - 1] ?? ""))
  return args.slice(0, end === -1 ? undefined : end + 1).find((arg) => /^-[bBdOPqsuv]*[EIS]/.test(arg))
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

/** An argument that gives Node.js its code: inline, in a script, or in a path without an extension. */
const codeArgument = /^(?:-e$|--eval)|\.[cm]?[jt]s$|^\/(?:.*\/)?[^/.]*$/

/** The kind of a program, given its path, its arguments, and its first {@link headBytes} bytes as Latin-1. */
export const detect = (file: string, args: ReadonlyArray<string>, head: string): Kind => {
  if (head.startsWith("\0asm")) return Kind.WebAssembly()
  const isScript = head.startsWith("#!")
  // A Maelstrom node may well be called `node`, but the interpreter is given code. Version managers put a shell script
  // in the place of `python3`.
  const isInterpreter = isPython(file) || (!isScript && args.some((arg) => codeArgument.test(arg)))
  const interpreter = isInterpreter ? ofCommand([file, ...args]) : undefined
  if (interpreter !== undefined) return interpreter
  if (isScript) return ofShebang(head.split("\n", 1)[0] ?? "")
  if (/\0Go\0\0|Go build ID/.test(head)) return Kind.Unsupported({ reason: "is a native Go program", advice: goAdvice })
  return head.includes("\0")
    ? Kind.Unsupported({ reason: "is a native executable", advice: nativeAdvice })
    : Kind.Unsupported({ reason: "has no shebang", advice: scriptAdvice })
}

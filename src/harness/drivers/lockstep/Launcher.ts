/**
 * Prepares a program for runs in virtual time. What is the same for all runs is done here, once: a search starts
 * thousands of them.
 */
import { execFile } from "node:child_process"
import { tmpdir } from "node:os"
import { delimiter, dirname, join } from "node:path"
import { execPath } from "node:process"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import * as ChildProcesses from "./ChildProcesses.ts"
import { detect, headBytes, Kind, nativeAdvice } from "./Kind.ts"
import type { Launch } from "./SteppedProcess.ts"
import { Unsupported } from "./Unsupported.ts"

/** The program to run. */
export interface Options {
  /** Its absolute path. */
  readonly file: string
  readonly args: ReadonlyArray<string>
  /** Whether it speaks the lock-step protocol itself. Otherwise a shim is chosen by inspecting the file. */
  readonly speaksLockstep: boolean
}

/** The folder of the built shims. Default: beside this module's bundle. */
export const ShimFolder = Context.Reference<string>("maelstrom-gossip/ShimFolder", {
  defaultValue: () => join(import.meta.dirname, "shims")
})

const node = ({ args, file }: Options, shims: string): ChildProcesses.Command => ({
  file,
  args,
  hasShim: true,
  env: ({ NODE_OPTIONS = "" }) => ({
    NODE_OPTIONS: `--require "${join(shims, "node.cjs").replaceAll(/["\\]/g, "\\$&")}" ${NODE_OPTIONS}`,
    // With one thread and no io_uring, work completes in the order in which it began.
    UV_THREADPOOL_SIZE: "1",
    UV_USE_IO_URING: "0"
  })
})

const launcherAdvice =
  "start the node without a launcher that runs it as a child process: for tsx, give node the option " +
  "--import /path/to/node_modules/tsx/dist/loader.mjs"

const launchNode = (options: Options, shims: string) =>
  Effect.map(ChildProcesses.make(node(options, shims)), (launch): Launch => (launchOptions) => ({
    ...launch(launchOptions),
    launcherAdvice
  }))

/**
 * Python code that prints the interpreter's path. It also compiles the shim to bytecode if the shim's folder is
 * writable, even if Python is configured not to cache bytecode.
 */
const pythonProbe = "import compileall, sys; compileall.compile_dir(sys.argv[1], quiet=2); print(sys.executable)"

/** What a command prints; undefined if it fails or prints nothing. */
const outputOf = (name: string, args: ReadonlyArray<string>, cwd: string) =>
  Effect.callback<string | undefined>((resume, signal) => {
    execFile(name, args, { cwd, signal }, (error, stdout) =>
      resume(Effect.succeed(error === null && stdout.trim() !== "" ? stdout.trim() : undefined))
    )
  })

/**
 * Resolves a name such as `python3` to the real executable; undefined if it does not run. This bypasses the wrapper
 * scripts of version managers, which take ten times as long to start. `-I` keeps `pythonProbe` from importing modules
 * from its working directory.
 */
const resolvePython = (name: string, shim: string) => outputOf(name, ["-I", "-c", pythonProbe, shim], tmpdir())

const isExecutable = (file: string) =>
  FileSystem.FileSystem.use((fs) => fs.stat(file)).pipe(
    Effect.map(({ mode }) => (mode & 0o111) !== 0),
    Effect.orElseSucceed(() => false)
  )

const python = Effect.fnUntraced(function* ({ args, file }: Options, shims: string, name: string | undefined) {
  const shim = join(shims, "python")
  // Do not pass a file without execute permission to the interpreter. It must fail to start, as in a real-time run.
  const interpreter = name !== undefined && (yield* isExecutable(file)) ? yield* resolvePython(name, shim) : undefined
  const command: ChildProcesses.Command = {
    ...(interpreter === undefined ? { file, args } : { file: interpreter, args: [file, ...args] }),
    hasShim: true,
    env: ({ PYTHONHASHSEED = "", PYTHONPATH = "" }, seed) => ({
      PYTHONPATH: PYTHONPATH === "" ? shim : `${shim}${delimiter}${PYTHONPATH}`,
      // As in real time, each process hashes strings differently, unless the user has fixed that.
      PYTHONHASHSEED: /^\d+$/.test(PYTHONHASHSEED) ? PYTHONHASHSEED : String(seed % 2 ** 32)
    })
  }
  return command
})

/** Finds the JavaScript half of Go's runtime: beside the program, or in the toolchain, where it moved in Go 1.24. */
const findWasmExec = Effect.fnUntraced(function* (file: string) {
  const fs = yield* FileSystem.FileSystem
  const root = yield* outputOf("go", ["env", "GOROOT"], dirname(file))
  for (const folder of [dirname(file), ...(root === undefined ? [] : [`${root}/lib/wasm`, `${root}/misc/wasm`])]) {
    const path = join(folder, "wasm_exec.js")
    if (yield* Effect.orElseSucceed(fs.exists(path), () => false)) return path
  }
  const advice = "put go on the PATH, or copy that file from the toolchain to the program's folder"
  return yield* new Unsupported({ subject: file, reason: "lacks Go's wasm_exec.js", advice })
})

const go = Effect.fnUntraced(function* ({ args, file }: Options, shims: string) {
  const bytes = yield* FileSystem.FileSystem.use((fs) => fs.readFile(file)).pipe(
    Effect.map((read) => Buffer.from(read)),
    Effect.mapError(() => new Unsupported({ subject: file, reason: "cannot be read", advice: undefined }))
  )
  // Every Go program for GOOS=js imports this function. One for WASI does not.
  if (!bytes.includes("runtime.scheduleTimeoutEvent")) {
    const reason = "is WebAssembly, but not from Go with GOOS=js"
    return yield* new Unsupported({ subject: file, reason, advice: nativeAdvice })
  }
  const command: ChildProcesses.Command = {
    file: execPath,
    // Use only V8's baseline compiler. Optimising Go's huge functions takes three times as long as a whole unoptimised
    // run.
    args: ["--liftoff-only", join(shims, "go.cjs"), yield* findWasmExec(file), file, ...args],
    hasShim: true,
    env: () => ({})
  }
  return command
})

/**
 * Launches a WebAssembly program. Its processes and errors get `isWebAssembly`, so that error messages do not suggest a
 * real-time run, which cannot execute WebAssembly.
 */
const launchWebAssembly = (options: Options, shims: string) =>
  Effect.mapBoth(Effect.flatMap(go(options, shims), ChildProcesses.make), {
    onSuccess:
      (launch): Launch =>
      (launchOptions) => ({ ...launch(launchOptions), isWebAssembly: true }),
    onFailure: ({ advice, reason, subject }) => new Unsupported({ subject, reason, advice, isWebAssembly: true })
  })

const readHead = (file: string) =>
  FileSystem.FileSystem.use((fs) => Stream.runCollect(fs.stream(file, { bytesToRead: headBytes }))).pipe(
    Effect.map((chunks) => Buffer.concat(chunks).toString("latin1"))
  )

/** Makes the function that starts the program's processes. Any that are left are killed when the scope closes. */
export const make = Effect.fnUntraced(function* (options: Options) {
  const { args, file, speaksLockstep } = options
  const head = yield* Effect.result(readHead(file))
  // A file that cannot be read is spawned all the same, so that its failure is reported as in real time.
  if (speaksLockstep || Result.isFailure(head))
    return yield* ChildProcesses.make({ file, args, hasShim: false, env: () => ({}) })
  const shims = yield* ShimFolder
  return yield* Kind.$match(detect(file, args, head.success), {
    Node: () => launchNode(options, shims),
    Python: ({ interpreter }) => Effect.flatMap(python(options, shims, interpreter), ChildProcesses.make),
    WebAssembly: () => launchWebAssembly(options, shims),
    Unsupported: ({ advice, reason }) => Effect.fail(new Unsupported({ subject: file, reason, advice }))
  })
})

/** Test programs in TypeScript that run as processes of their own. */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { build } from "esbuild"
import type * as Connection from "../../src/service/nats/Connection.ts"
import { emptyFolder, root, run } from "../process/Executable.ts"

/** Bundles a program of this folder, with the installed NATS client. Returns the options with which `run` starts it. */
export const bundle = Effect.fnUntraced(function* (name: string) {
  const folder = yield* emptyFolder
  const file = `${name}.cjs`
  const entryPoints = [`${root}test/nats/${name}.ts`]
  yield* Effect.promise(() => build({ entryPoints, bundle: true, platform: "node", outfile: `${folder}/${file}` }))
  return { folder, file }
})

/** The flags with which Node.js runs this CommonJS code before the program. */
export const preloadFlags = Effect.fnUntraced(function* (code: string) {
  const file = `${yield* emptyFolder}/preload.cjs`
  yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(file, code))
  return ["--require", file]
})

/**
 * Makes one attempt to connect in a fresh process, which must exit cleanly. Every host name resolves to `ips`, and the
 * process first runs `preload`, which is CommonJS. Returns `connected`, or the reason of the failure.
 */
export const openByName = Effect.fnUntraced(function* (
  ips: ReadonlyArray<string>,
  options: Connection.Options,
  preload = ""
) {
  const program = yield* bundle("OpenByName")
  const args = [ips.join(), JSON.stringify(options)]
  const execArgv = yield* preloadFlags(preload)
  const { exitCode, stderr, stdout } = yield* run("", { ...program, args, execArgv })
  assert.deepStrictEqual({ exitCode, stderr }, { exitCode: 0, stderr: "" })
  return stdout
})

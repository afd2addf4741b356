/** Test programs in TypeScript that run as processes of their own. */
import * as Effect from "effect/Effect"
import { build } from "esbuild"
import { emptyFolder, root } from "../process/Executable.ts"

/** Bundles a program of this folder, with the installed NATS client. Returns the options with which `run` starts it. */
export const bundle = Effect.fnUntraced(function* (name: string) {
  const [folder, file] = [yield* emptyFolder, `${name}.cjs`]
  const entryPoints = [`${root}test/nats/${name}.ts`]
  yield* Effect.promise(() => build({ entryPoints, bundle: true, platform: "node", outfile: `${folder}/${file}` }))
  return { folder, file }
})

/** An application that has bundled the library together with the optional NATS client. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as esbuild from "esbuild"
import { emptyFolder, lib, live, run } from "../process/Executable.ts"
import { server } from "./Servers.ts"

/** The NATS client is CommonJS, so a bundle of ES modules must give it `require`. */
const banner = { js: `import { createRequire } from "node:module"; const require = createRequire(import.meta.url)` }

it.live.each([
  { extension: ".cjs", options: { format: "cjs" } },
  { extension: ".mjs", options: { format: "esm", splitting: true, banner } }
] as const)("a bundle of $extension files connects to NATS without node_modules", ({ extension, options }) =>
  live(
    Effect.gen(function* () {
      const [{ url }, folder] = [yield* server(), yield* emptyFolder]
      const contents = `import { join } from "./promises.js"
        join({ servers: "${url}", cluster: "c" }).then((node) => node.close()).then(() => console.log("joined"))`
      const files = { stdin: { contents, resolveDir: yield* lib }, outdir: folder, outExtension: { ".js": extension } }
      yield* Effect.promise(() => esbuild.build({ bundle: true, platform: "node", ...files, ...options }))
      const { stderr, stdout } = yield* run("", { folder, file: `stdin${extension}`, cwd: folder })
      assert.strictEqual(stdout, "joined\n", stderr)
    })
  )
)

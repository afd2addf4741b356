/** An application that has bundled the library together with the optional NATS client. */
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as ChildProcess from "effect/process/ChildProcess"
import * as esbuild from "esbuild"
import { npx } from "../examples/Bundles.ts"
import { emptyFolder, lib, live, root, run } from "../process/Executable.ts"
import { server } from "./Servers.ts"

/** The NATS client is CommonJS, so a bundle of ES modules must give it `require`. */
const banner = { js: `import { createRequire } from "node:module"; const require = createRequire(import.meta.url)` }

it.live.each([
  { extension: ".cjs", options: { format: "cjs" } },
  { extension: ".mjs", options: { format: "esm", splitting: true, banner } }
] as const)("a bundle of $extension files connects to NATS without node_modules", ({ extension, options }) =>
  live(
    Effect.gen(function* () {
      const { url } = yield* server()
      const folder = yield* emptyFolder
      const contents = `import { join } from "./promises.js"
        join({ servers: "${url}", cluster: "c", inMemory: true }).then((node) => node.close()).then(() => console.log("joined"))`
      const files = { stdin: { contents, resolveDir: yield* lib }, outdir: folder, outExtension: { ".js": extension } }
      yield* Effect.promise(() => esbuild.build({ bundle: true, platform: "node", ...files, ...options }))
      const { stderr, stdout } = yield* run("", { folder, file: `stdin${extension}`, cwd: folder })
      assert.strictEqual(stdout, "joined\n", stderr)
    })
  )
)

it.live("the example of docs/service/PROMISES.md joins as a .ts file, and as a bundle without node_modules", () =>
  live(
    Effect.gen(function* () {
      const [{ url }, folder] = [yield* server(), yield* emptyFolder, yield* lib]
      const page = readFileSync(`${root}docs/service/PROMISES.md`, "utf8")
      const findBlock = (start: string) => new RegExp(`^${start}.*?(?=^\`{3})`, "ms").exec(page)?.[0] ?? ""
      // The banner must not collide with the names that a program uses for the same purpose.
      writeFileSync(`${folder}/blocklist.ts`, `${banner.js}; require("node:os")\n${findBlock("// blocklist.ts")}`)
      mkdirSync(`${folder}/node_modules`)
      symlinkSync(root, `${folder}/node_modules/maelstrom-gossip`)
      const assertJoins = Effect.fnUntraced(function* (file: string) {
        const { stderr, stdout } = yield* run("", { folder, file, cwd: folder, env: { NATS_URL: url } })
        assert.match(stdout, /^true .*app-/s, stderr)
      })
      yield* assertJoins("blocklist.ts")
      const command = npx + findBlock("npx esbuild")
      const shell = yield* ChildProcess.make("sh", ["-ec", command], { cwd: folder, stderr: "ignore" })
      assert.strictEqual(Number(yield* shell.exitCode), 0)
      rmSync(`${folder}/node_modules`, { recursive: true })
      yield* assertJoins("blocklist.mjs")
    })
  )
)

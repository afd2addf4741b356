/** How the built library finds the NATS client after a bundler or a test runner has changed its import. */
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as esbuild from "esbuild"
import { freePort } from "../nats/Servers.ts"
import { emptyFolder, lib, live, root, run } from "../process/Executable.ts"

const client = "@nats-io/transport-node"

const runIn = (folder: string, file: string, NODE_PATH = "") =>
  run("", { folder, file, cwd: folder, env: { NODE_PATH } })

/** Bundles a program that joins into `app.cjs` in a new folder. With a synced journal, `join` needs no server. */
const bundle = Effect.fnUntraced(function* (options: esbuild.BuildOptions) {
  const folder = yield* emptyFolder
  const contents = `import { join } from "./promises.js"
    join({ standalone: true, node: "a", data: "data" })
      .then((node) => node.add(1).then(node.close))
      .then(() => join({ servers: "127.0.0.1:${yield* freePort}", cluster: "c", node: "a", data: "data" }))
      .then((node) => node.close())
      .then(() => console.log("joined"), (error) => console.log(error.message))`
  const files = { stdin: { contents, resolveDir: yield* lib }, outfile: `${folder}/app.cjs` }
  yield* Effect.promise(() => esbuild.build({ bundle: true, platform: "node", target: "node26", ...files, ...options }))
  return folder
})

it.live("a CommonJS bundle finds an external NATS client through NODE_PATH, and where import() is not allowed", () =>
  live(
    Effect.gen(function* () {
      const folder = yield* bundle({ external: [client] })
      // As jest loads a module by default.
      const inVm = 'require("node:vm").compileFunction(require("node:fs").readFileSync("app.cjs", "utf8"), ["require"])'
      writeFileSync(`${folder}/vm.cjs`, `${inVm}(require)`)
      for (const file of ["app.cjs", "vm.cjs"]) {
        const { stderr, stdout } = yield* runIn(folder, file, `${root}node_modules`)
        assert.strictEqual(stdout, "joined\n", stderr)
      }
      assert.include((yield* runIn(folder, "app.cjs")).stdout, `npm install ${client}`)
    })
  )
)

it.live("join says what to install if a bundler has replaced the missing NATS client with an empty object", () =>
  live(
    Effect.gen(function* () {
      const stub = `${yield* emptyFolder}/stub.mjs`
      writeFileSync(stub, "export default {}")
      const folder = yield* bundle({ alias: { [client]: stub } })
      assert.include((yield* runIn(folder, "app.cjs")).stdout, `npm install ${client}`)
    })
  )
)

it.live("the library loads a vi.mock of the NATS client that has no default export", () =>
  live(
    Effect.gen(function* () {
      const folder = yield* emptyFolder
      mkdirSync(`${folder}/node_modules`)
      for (const name of ["vitest", "@nats-io"])
        symlinkSync(`${root}node_modules/${name}`, `${folder}/node_modules/${name}`)
      writeFileSync(
        `${folder}/mock.test.mjs`,
        `import { connect } from "${client}"
        import { assert, test, vi } from "vitest"
        import { load } from "${yield* lib}/service/nats/ClientPackage.js"
        vi.mock("${client}", () => ({ connect: vi.fn() }))
        test("mock", async () => assert.strictEqual((await load()).connect, connect), 600_000)`
      )
      const { exitCode, stderr, stdout } = yield* run("", {
        folder,
        file: "node_modules/vitest/vitest.mjs",
        cwd: folder,
        args: ["run"]
      })
      assert.strictEqual(exitCode, 0, stdout + stderr)
    })
  )
)

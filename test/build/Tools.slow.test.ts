/** The first step of `prepare`, with the real npm, in a package whose only build tool is a local folder. */
import { execFileSync } from "node:child_process"
import { copyFileSync, existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { emptyFolder, live, root } from "../process/Executable.ts"

const manifest = { devDependencies: { "@effect/tsgo": "file:tool" }, scripts: { prepare: "exit 1" } }
const packages = { "": manifest, "node_modules/@effect/tsgo": { resolved: "tool", link: true }, tool: { dev: true } }

it.live("during a global install, prepare installs the build tools locally, and only if they are missing", () =>
  live(
    Effect.gen(function* () {
      const cwd = yield* emptyFolder
      const home = yield* emptyFolder
      mkdirSync(`${cwd}/tool`)
      writeFileSync(`${cwd}/tool/package.json`, "{}")
      writeFileSync(`${cwd}/package.json`, JSON.stringify(manifest))
      writeFileSync(`${cwd}/package-lock.json`, JSON.stringify({ lockfileVersion: 3, packages }))
      copyFileSync(`${root}/src/build/Tools.mjs`, `${cwd}/Tools.mjs`)
      writeFileSync(`${home}/.npmrc`, "offline=true\naudit=false\nupdate-notifier=false\nomit=dev\n")
      const env = { PATH: process.env["PATH"], HOME: home, npm_config_global: "true", npm_config_prefix: home }
      const prepare = () => execFileSync(process.execPath, ["Tools.mjs"], { cwd, env })

      prepare()
      assert.isTrue(existsSync(`${cwd}/node_modules/@effect/tsgo/package.json`))

      // Without the lock file, a second `npm ci` would fail.
      rmSync(`${cwd}/package-lock.json`)
      assert.doesNotThrow(prepare)
    })
  )
)

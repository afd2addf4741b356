import { execFileSync } from "node:child_process"
import { writeFileSync } from "node:fs"
import { createRequire } from "node:module"
import { join, resolve } from "node:path"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Bytecode from "../../src/cli/Bytecode.ts"

const require = createRequire(import.meta.url)
const sourceOf = (word: string) => Buffer.from(`const word = "${word}"; module.exports = { main: () => word }`)
const packed = (source: Buffer) => Bytecode.pack(source, Bytecode.script("bundle", source))

const folder = FileSystem.FileSystem.use((fs) => fs.makeTempDirectoryScoped()).pipe(Effect.provide(NodeServices.layer))

it.effect.each([
  ["its own bytecode", packed(sourceOf("new")), false],
  ["the bytecode of another source of the same length", packed(sourceOf("old")), true],
  ["bytecode that was cut short", packed(sourceOf("new")).subarray(0, -50), false],
  ["no bytecode", undefined, true]
] as const)("a bundle does what its source says, beside $0", ([, bytes, isRequired]) =>
  Effect.gen(function* () {
    const bundle = join(yield* folder, "bundle.cjs")
    writeFileSync(bundle, sourceOf("new"))
    if (bytes !== undefined) writeFileSync(Bytecode.fileOf(bundle), bytes)
    assert.strictEqual<unknown>(Bytecode.load(bundle, require).main(), "new")
    assert.strictEqual(require.resolve(bundle) in require.cache, isRequired)
  })
)

/** Tells of every script whether V8 has rejected its bytecode. */
const spy = `const vm = require("node:vm")
vm.Script = class extends vm.Script {
  constructor(...args) { super(...args); console.log("rejected", this.cachedDataRejected) }
}`

it.effect.each([[], ["--profile", "fast"]])("the executable starts from the build's bytecode, case %#", (args) =>
  Effect.gen(function* () {
    const file = join(yield* folder, "spy.cjs")
    writeFileSync(file, spy)
    const command = ["--require", file, resolve("dist/maelstrom-gossip.cjs"), ...args]
    assert.strictEqual(execFileSync(process.execPath, command, { encoding: "utf8", stdio: "pipe" }), "rejected false\n")
  })
)

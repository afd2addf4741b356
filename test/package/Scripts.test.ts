/** The scripts of `package.json` run in the shell of any system. */
import { readdirSync } from "node:fs"
import { assert, it } from "@effect/vitest"
import manifest from "../../package.json" with { type: "json" }
import { assertMentions } from "../Mentions.ts"
import { root } from "../process/Executable.ts"
import { runTool } from "./RunTool.ts"

const programs = new Set(["node", "npm", "npx", ...readdirSync(`${root}/node_modules/.bin`)])

it.each(Object.entries(manifest.scripts))(
  "npm run %s uses no shell features beyond starting programs: %s",
  (_, script) => {
    const commands = script.split(" && ")
    assert.isEmpty(commands.filter((command) => !programs.has(command.split(" ")[0] ?? "")))
    // Windows' cmd.exe has no single quotes, no globs and no `$` variables.
    for (const command of commands) assert.notMatch(command.replaceAll(/"[^"]*"/g, ""), /['*?$;<>|&]/)
  }
)

it("npm run bench lists the benchmarks if it is given an unknown name", () => {
  const { status, stderr } = runTool("bench", "htpp")
  assert.strictEqual(status, 2)
  assertMentions(stderr, "htpp", "http", "trials")
})

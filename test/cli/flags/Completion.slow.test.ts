/**
 * Shell completion, as bash performs it.
 */
import { execFileSync } from "node:child_process"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { live, root } from "../../process/Executable.ts"
import { run } from "../CommandLine.ts"

/** What bash offers for the last word of this line, in the project's folder. */
const complete = Effect.fnUntraced(function* (line: string) {
  const { stdout: script } = yield* run(["--completions", "bash"])
  const request = `COMP_LINE="$1"; COMP_WORDS=($1); COMP_CWORD=$((\${#COMP_WORDS[@]} - 1))
    _maelstrom_gossip maelstrom-gossip "\${COMP_WORDS[COMP_CWORD]}"; echo "\${COMPREPLY[@]}"`
  const options = { cwd: root, encoding: "utf8", input: `${script}\n${request}` } as const
  return execFileSync("bash", ["-s", `maelstrom-gossip ${line}`], options).trim()
})

describe("completion", () => {
  it.live.each([
    ["test --bin docs/examples/echo.p", "docs/examples/echo.py"],
    ["judge package-l", "package-lock.json"],
    ["simulate --script READ", "README.md"],
    ["simulate --out doc", "docs"],
    ["simulate --out READ", ""],
    ["test --nemesis p", "partition pause"],
    ["test --nemesis k", "kill"],
    ["test --nemesis c", "clock"],
    ["simulate --nemesis k", ""],
    ["simulate --nemesis c", "crash clock"],
    ["test --consistency-models read-c", "read-committed"],
    ["test -w ka", "kafka"]
  ] as const)("after %s, bash offers %j", ([line, expected]) =>
    live(Effect.map(complete(line), (offered) => assert.strictEqual(offered, expected)))
  )
})

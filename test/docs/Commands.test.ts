/**
 * The documented commands work, and the pages show their real output.
 *
 * An output block follows a block with one command, or a sentence about the previous command. `…` on a line of its own
 * stands for omitted lines.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import lock from "../../package-lock.json" with { type: "json" }
import manifest from "../../package.json" with { type: "json" }
import { run } from "../cli/CommandLine.ts"
import * as ChildProcess from "effect/process/ChildProcess"
import { dist, emptyFolder, file, live, root, text } from "../process/Executable.ts"

interface Shown {
  readonly args: ReadonlyArray<string>
  readonly output: string
}

/** The arguments of a `simulate` command; undefined for any other command. */
const argumentsOf = (command: string): ReadonlyArray<string> | undefined => {
  const written = /^npm start +#/.test(command) ? manifest.scripts.start.replace("node ", "") : command.trim()
  const [program, ...args] = written.split(" ")
  return program === "dist/maelstrom-gossip.cjs" && args[0] === "simulate" ? args : undefined
}

/** Each output block, with the arguments of the command that prints it. */
const shown = (page: string): ReadonlyArray<Shown> => {
  const blocks = [...page.matchAll(/^```(?<kind>\w*)\n(?<content>.*?)^```$/gms)].map(({ groups }) => ({
    kind: groups?.["kind"] ?? "",
    content: groups?.["content"] ?? ""
  }))
  const found: Array<Shown> = []
  let last: ReadonlyArray<string> | undefined
  for (const { content, kind } of blocks) {
    if (kind === "sh") last = argumentsOf(content)
    if (kind === "" && last !== undefined) found.push({ args: last, output: content })
  }
  return found
}

/** A package's entry in the lock file. */
interface Locked {
  readonly version: string
  readonly peerDependencies?: Readonly<Record<string, string>>
}

describe("the library manual", () => {
  it.live("the library manual installs the tested versions, and pins every package that peer-depends on effect", () =>
    Effect.gen(function* () {
      const manual = yield* FileSystem.FileSystem.use((fs) => fs.readFileString(`${root}/docs/library/README.md`))
      const installed = [...manual.matchAll(/ (?<name>@?[\w/-]+)@(?<version>\d\S*)/g)].map(({ groups }) => groups)
      const packages: Readonly<Record<string, Locked>> = lock.packages
      for (const one of installed) {
        assert.strictEqual(one?.["version"], packages[`node_modules/${one?.["name"]}`]?.version, one?.["name"])
      }
      // npm would install the newest version of an unpinned package, which needs a newer `effect`.
      const names = installed.map((one) => `node_modules/${one?.["name"]}`)
      const needing = Object.keys(packages).filter((path) => packages[path]?.peerDependencies?.["effect"] !== undefined)
      assert.includeMembers(names, ["node_modules/effect", ...needing.filter((path) => path !== "")])
    }).pipe(Effect.provide(NodeServices.layer))
  )
})

describe("the documentation", () => {
  it.live.each(["README.md", "docs/tester/VERDICTS.md"])("%s shows what its commands print", (page) =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const all = shown(yield* fs.readFileString(`${root}/${page}`))
        assert.isNotEmpty(all)
        for (const { args, output } of all) {
          const { stdout } = yield* run(args)
          for (const part of output.split(/^…\n/m)) assert.include(stdout, part, `simulate ${args.join(" ")}`)
        }
      })
    ).pipe(Effect.provide(NodeServices.layer))
  )
})

describe("the README", () => {
  it.live("the node answers the README's messages as shown", () =>
    live(
      Effect.gen(function* () {
        const [, command = "", output] =
          /^(dist\S+ [^\n]*<<EOF\n.*?)```\n\n```\n(.*?)```/ms.exec(yield* file(root, "README.md")) ?? []
        yield* dist
        const shell = yield* ChildProcess.make("sh", ["-ec", command], { cwd: root })
        assert.strictEqual(yield* text(shell.all), output ?? assert.fail("the README shows no answers"))
      })
    )
  )

  it.live("the README's command puts the executable on the PATH", () =>
    live(
      Effect.gen(function* () {
        const readme = yield* FileSystem.FileSystem.use((fs) => fs.readFileString(`${root}/README.md`))
        const command = /npm ci && npm link/.exec(readme)?.[0] ?? assert.fail("the README does not say how")
        yield* dist
        const home = yield* emptyFolder
        const prefix = yield* emptyFolder
        const shell = yield* ChildProcess.make(
          "sh",
          // Skip `npm ci`: it has already run, and would delete the packages that the other tests are using.
          ["-ec", `npm() { [ "$1" = ci ] || command npm "$@" >&2; }\n${command}\ncd /\nmaelstrom-gossip --version`],
          {
            cwd: root,
            env: {
              HOME: home,
              PATH: `${prefix}/bin:${process.env["PATH"]}`,
              npm_config_prefix: prefix,
              // Stay offline, and do not rebuild while other tests use the current build.
              npm_config_offline: "true",
              npm_config_audit: "false",
              npm_config_ignore_scripts: "true"
            },
            stderr: "inherit"
          }
        )
        assert.match(yield* text(shell.stdout), /^maelstrom-gossip v\d/)
      })
    )
  )
})

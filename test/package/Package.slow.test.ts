/**
 * The package as a user gets it: packed, installed into a project that has `effect`, and used as documented.
 *
 * `effect` and the tools are linked from this project, so that the test needs no network.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Layer from "effect/Layer"
import * as Path from "effect/Path"
import * as ChildProcess from "effect/process/ChildProcess"
import { findBroken, foldersOfUsers } from "../docs/Links.ts"
import { decode, dist, emptyFolder, init, lib, request, root, text, writes } from "../process/Executable.ts"
import { npx } from "../examples/Bundles.ts"
import { freePort } from "../nats/Servers.ts"
import { documentation, examples as examplesOf, publicModules } from "./Reference.ts"

/** Runs a command to completion in a clean environment. */
const run = Effect.fnUntraced(function* (
  cwd: string,
  [command, ...args]: readonly [string, ...ReadonlyArray<string>],
  input = ""
) {
  const child = yield* ChildProcess.make(command, args, {
    cwd,
    // Do not inherit the variables of the test runner and of npm. With an empty home, npm also has no cached packages.
    env: { PATH: process.env["PATH"], HOME: yield* emptyFolder, npm_config_update_notifier: "false" },
    stdin: writes(input),
    forceKillAfter: "1 second"
  })
  const [stdout, stderr, exitCode] = yield* Effect.all([text(child.stdout), text(child.stderr), child.exitCode], {
    concurrency: "unbounded"
  })
  return { stdout, stderr, exitCode: Number(exitCode) }
}, Effect.scoped)

/** Runs a command that must succeed. */
const succeed = Effect.fnUntraced(function* (
  cwd: string,
  command: readonly [string, ...ReadonlyArray<string>],
  input?: string
) {
  const result = yield* run(cwd, command, input)
  assert.strictEqual(result.exitCode, 0, `${command.join(" ")}\n${result.stdout}${result.stderr}`)
  return result
})

/** What the examples need besides the package and `effect`, and the tools for them. */
const linked = [
  "@effect/platform-node",
  "@effect/vitest",
  "@types/node",
  ".bin/esbuild",
  "ipaddr.js",
  "typescript",
  "vitest"
]

/** The TypeScript blocks of the documentation, by the file name in their first line. A file may span several blocks. */
const examples = (page: string): ReadonlyMap<string, string> => {
  const blocks = [...page.matchAll(/^```ts\n(?<code>.*?)^```$/gms)].map(({ groups }) => groups?.["code"] ?? "")
  const files = new Map<string, string>()
  for (const code of blocks) {
    const { more, name } = /^\/\/ (?<name>\S+\.ts)(?<more>, continued)?\n/.exec(code)?.groups ?? {}
    assert.isDefined(name, `this example does not begin with the name of its file:\n${code}`)
    assert.strictEqual(
      files.has(name),
      more !== undefined,
      `${name} must be continued after it has begun, and not begin twice`
    )
    files.set(name, `${files.get(name) ?? ""}${code}`)
  }
  return files
}

/**
 * A user's project with the package installed, and one file per example from the documentation and the doc comments.
 */
class Project extends Context.Service<
  Project,
  {
    readonly folder: string
    readonly packed: ReadonlyArray<string>
    readonly examples: ReadonlyArray<string>
    /** The files with the examples in doc comments. */
    readonly inComments: ReadonlyArray<string>
    /** The output of `npm install`. */
    readonly installation: string
  }
>()("maelstrom-gossip/test/Project") {
  static readonly layer = Layer.effect(
    Project,
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const path = yield* Path.Path
      yield* Effect.all([dist, lib])
      const folder = yield* fs.makeTempDirectoryScoped()
      const write = (name: string, content: string) => fs.writeFileString(path.join(folder, name), content)
      const link = Effect.fnUntraced(function* (name: string) {
        const at = path.join(folder, "node_modules", name)
        yield* fs.makeDirectory(path.dirname(at), { recursive: true })
        yield* fs.symlink(path.join(root, "node_modules", name), at)
      })
      yield* write("package.json", JSON.stringify({ name: "project", type: "module", private: true }))
      yield* link("effect")
      // npm packs the folder and installs the tarball. Skip `prepare`, which would not run for a package from a
      // registry.
      const options = ["--install-links", "--offline", "--no-audit", "--no-fund", "--ignore-scripts"]
      const installed = yield* succeed(folder, ["npm", "install", ...options, root])
      yield* Effect.forEach(linked, link, { discard: true })
      const own = path.join(folder, "node_modules/maelstrom-gossip")
      const packed = yield* succeed(own, ["find", ".", "-type", "f"])

      const topics = (yield* fs.readDirectory(path.join(root, "docs/library"))).map((name) => `docs/library/${name}`)
      const pages = yield* Effect.forEach(
        [
          // The first page has the tsconfig.json.
          ...new Set(["docs/library/README.md", ...topics]),
          "docs/service/JOURNAL.md",
          "docs/service/MAP.md",
          "docs/service/OPERATIONS.md",
          "docs/service/PROMISES.md",
          "AGENTS.md"
        ],
        (page) => fs.readFileString(path.join(root, page))
      )
      const guides = pages.join("\n")
      yield* write("tsconfig.json", /^```json\n(?<tsconfig>.*?)^```$/ms.exec(guides)?.groups?.["tsconfig"] ?? "")
      const all = examples(guides)
      for (const [name, code] of all) yield* write(name, code)
      yield* fs.copy(path.join(own, "docs/examples"), path.join(folder, "examples"))
      const more = examples(yield* fs.readFileString(path.join(folder, "examples/README.md")))
      for (const [name, code] of more) yield* write(path.join("examples", name), code)
      const inComments = examplesOf(yield* documentation)
      for (const [name, code] of inComments) yield* write(name, code)
      yield* write("comments.test.ts", imports([...inComments.keys()].map((name) => name.replace(".ts", ""))))
      yield* write("answers.test.ts", answers)
      yield* write("rejected.ts", rejected)
      return {
        folder,
        packed: packed.stdout.split("\n").flatMap((file) => (file === "" ? [] : [file.replace("./", "")])),
        examples: [...all.keys()],
        inComments: [...inComments.keys()],
        installation: `${installed.stdout}${installed.stderr}`
      }
    })
  )
}

/**
 * A test that runs these programs on a simulated slow machine, where every clock read advances the time by half a
 * second.
 */
const imports = (files: ReadonlyArray<string>) => `
import { it, vi } from "vitest"

let now = Date.now()
vi.spyOn(Date, "now").mockImplementation(() => (now += 500))

it.each(${JSON.stringify(files)})("%s", (file) => import(\`./\${file}.ts\`))
`

/** A test of the replies of the guide's nodes. */
const answers = `
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { TestCluster, TestNode } from "maelstrom-gossip"
import { Counter } from "./counter.ts"
import { parts } from "./forget.ts"
import { Touch } from "./lock.ts"
import * as Votes from "./votes.ts"

const init = { src: "c0", dest: "n1", body: { type: "init", msg_id: 1, node_id: "n1", node_ids: ["n1"] } }
const ask = (id: number, type: string, fields: object) => ({ src: "c1", dest: "n1", body: { type, msg_id: id, ...fields } })

it.effect("forget", () =>
  Effect.gen(function* () {
    const node = yield* TestNode.TestNode
    const sent = yield* node.send(
      init,
      ask(2, "broadcast", { message: 1 }),
      ask(3, "broadcast", { message: 2 }),
      ask(4, "forget", { message: 1 }),
      ask(5, "forget", { message: 1 }),
      ask(6, "read", {})
    )
    const answerTo = (id: number) => sent.find(({ body }) => body["in_reply_to"] === id)?.body
    assert.deepInclude(answerTo(4), { type: "forget_ok" })
    assert.deepInclude(answerTo(5), { type: "error", code: 20 })
    assert.deepInclude(answerTo(6), { type: "read_ok", messages: [2] })
  }).pipe(Effect.provide(TestNode.TestNode.layer(parts, { seed: 1 })))
)

it.effect("counter", () =>
  Effect.gen(function* () {
    const node = yield* TestNode.TestNode
    const [, ...sent] = yield* node.send(
      init,
      ask(2, "add", { delta: 2 }),
      ask(3, "add", { delta: 3 }),
      ask(4, "read", {})
    )
    assert.deepStrictEqual(sent.map(({ body }) => body), [
      { type: "add_ok", in_reply_to: 2, msg_id: 1 },
      { type: "add_ok", in_reply_to: 3, msg_id: 2 },
      { type: "read_ok", value: 5, in_reply_to: 4, msg_id: 3 }
    ])
  }).pipe(Effect.provide(TestNode.TestNode.layer(Counter, { seed: 1 })))
)

it.effect(
  "a lock around a call lets a backlog of 3,000 requests through",
  () =>
    Effect.gen(function* () {
      const node = yield* TestNode.TestNode
      const touch = (_: unknown, msg_id: number) => ({ src: "c1", dest: "n1", body: { type: "touch", msg_id } })
      const sent = [...(yield* node.send(init, ...Array.from({ length: 3000 }, touch)))]
      for (const call of sent) {
        if (call.dest === "seq-kv") sent.push(...(yield* node.send(TestNode.replyTo(call, { type: "write_ok" }))))
      }
      assert.strictEqual(sent.filter(({ body }) => body["type"] === "touch_ok").length, 3000)
    }).pipe(Effect.provide(TestNode.TestNode.layer(Touch, { seed: 1 }))),
  { timeout: 60_000 }
)

it.effect.each(["constructor", "__proto__"])("a vote for %s counts like any other", (choice) =>
  Effect.gen(function* () {
    const { ask } = yield* TestCluster.TestCluster
    yield* ask("n0", { type: "vote", choice })
    assert.strictEqual(JSON.stringify((yield* ask("n0", { type: "votes" }))["votes"]), \`{"\${choice}":1}\`)
  }).pipe(Effect.provide(TestCluster.TestCluster.layer(Votes.parts, { nodes: 1, seed: 1 })))
)
`

/** Code that the compiler must reject. If it accepts a line, the unused `@ts-expect-error` fails the type check. */
const rejected = `
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import { Component, Handler, Message, Node, Output } from "maelstrom-gossip"
import { Counter } from "./counter.ts"
// @ts-expect-error -- this module is internal
import "maelstrom-gossip/node/Step"

// @ts-expect-error -- how nodes number their calls is internal
export const ids = Message.callIds

const Echo = Message.body("echo", { echo: Schema.Json })
const EchoOk = Message.body("echo_ok", { echo: Schema.Json })

Handler.layer({
  request: Echo,
  sends: [EchoOk],
  // @ts-expect-error -- the reply lacks its field
  handle: (_, { reply }) => Effect.succeed([reply({ type: "echo_ok" })])
})

Handler.layer({
  request: Echo,
  sends: [EchoOk],
  // @ts-expect-error -- the type of the reply is misspelt
  handle: ({ echo }, { reply }) => Effect.succeed([reply({ type: "ecko_ok", echo })])
})

Handler.layer({
  request: Echo,
  sends: [EchoOk],
  // @ts-expect-error -- a field of the request is misspelt
  handle: ({ ecko }, { reply }) => Effect.succeed([reply({ type: "echo_ok", echo: ecko })])
})

Component.layer({
  name: "echo",
  requests: Message.union(Echo),
  sends: Message.union(EchoOk),
  initial: null,
  // @ts-expect-error -- the component does not declare that it sends this
  step: (state) => [state, [Output.of<{ readonly type: "pong" }>().send("n1", { type: "pong" })]]
})

// @ts-expect-error -- Node cannot strip an enum
export enum Colour { Red }

// @ts-expect-error -- Node would look for a value of this name
import { Outgoing } from "maelstrom-gossip/protocol/Wire"

// @ts-expect-error -- nobody provides the transport
Effect.runPromise(Node.run(Counter))
`

/** Asserts that a counter run has the same reports as from `simulate`: the text report, and a page with charts. */
const assertReports = (report: string, page: string) => {
  assert.match(report, /^g-counter: 5 nodes, latency 50 ms constant, /)
  assert.match(report, /^faults:\n  \S+ s partition: /m)
  assert.match(report, /^verdict +valid, complete\n$/m)
  assert.notInclude(report, " --")
  assert.match(page, /<h1>A run of g-counter <span class="verdict"><span class="good">valid</)
  assert.include(page, "Copyright (c) 2022 Leon Sorokin")
  assert.include(page, "uplot")
  assert.notInclude(page, "<pre></pre>")
}

const echo = request("c1", "n1", { type: "echo", msg_id: 2, echo: { a: [1] } })

const project = Layer.provideMerge(Project.layer, NodeServices.layer)

layer(project, { concurrent: true, excludeTestServices: true })("the package", (it) => {
  it.effect("the links of the users' pages resolve in the package, which has no src and no tests", () =>
    Effect.map(Project, ({ folder }) => {
      const pages = foldersOfUsers.map((name) => `docs/${name}/*.md`)
      assert.deepStrictEqual(findBroken(`${folder}/node_modules/maelstrom-gossip`, pages), [])
    })
  )

  it.effect("the package contains the build, the documentation and the licences, and nothing else", () =>
    Effect.gen(function* () {
      const { packed } = yield* Project
      assert.includeMembers(
        [...packed],
        [
          "dist/maelstrom-gossip.cjs",
          "dist/cli/Serve.cjs",
          "dist/cli/Nats.cjs",
          "dist/cli/Node.cjs",
          "dist/cli/Main.cjs",
          "dist/cli/shims/go.cjs",
          "dist/cli/shims/node.cjs",
          "dist/cli/shims/python/sitecustomize.py",
          "dist/LICENSES.txt",
          "dist/lib/index.js",
          "dist/lib/index.d.ts",
          "docs/gossip/ALGORITHM.md",
          "docs/reference/MODULES.md",
          "AGENTS.md",
          "package.json",
          "README.md",
          "LICENSE"
        ]
      )
      assert.isEmpty(
        packed.filter(
          (path) =>
            !/^(dist\/.*\.(cjs|js|d\.ts)|dist\/cli\/shims\/python\/.*\.py|dist\/LICENSES\.txt|dist\/playground\.html|docs\/.*\.(md|svg|png)|docs\/service\/grafana\.json|docs\/examples\/.*\.(ts|py)|package\.json|AGENTS\.md|README\.md|LICENSE)$/.test(
              path
            )
        )
      )
    })
  )

  it.effect("the library lacks the OTLP exporter, because a user's Effect may have changed its unstable modules", () =>
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const { folder, packed } = yield* Project
      const modules = packed.filter((path) => /^dist\/lib\/.*\.js$/.test(path))
      assert.isNotEmpty(modules)
      for (const path of modules) {
        const code = yield* fs.readFileString(`${folder}/node_modules/maelstrom-gossip/${path}`)
        assert.notMatch(code, /"effect\/(?:observability\/Otlp|protobuf)/, path)
      }
    })
  )

  it.effect("the package installs beside one `effect`, without warnings or dependencies of its own", () =>
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const { folder, installation } = yield* Project
      // No second copy of `effect`.
      assert.match(installation, /^\s*added 1 package in \d+m?s\s*$/)
      assert.isFalse(yield* fs.exists(`${folder}/node_modules/maelstrom-gossip/node_modules`))
    })
  )

  it.effect(
    "the package includes the licence texts of everything bundled into its executable and its report page",
    () =>
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const { folder } = yield* Project
        const own = `${folder}/node_modules/maelstrom-gossip/dist`
        const texts = yield* fs.readFileString(`${own}/LICENSES.txt`)
        for (const name of ["effect", "@effect/platform-node", "@effect/platform-node-shared", "csv-parse", "uplot"]) {
          assert.match(texts, new RegExp(`^${name} \\d+\\.\\d+\\.\\d+\n\n.*?\n\nPermission is hereby granted`, "ms"))
        }
        assert.match(texts, /^@nats-io\/transport-node \S+\s+Apache License/m)
        assert.include(texts, "Yves-Marie K. Rinquin")
        yield* succeed(folder, [
          `${own}/maelstrom-gossip.cjs`,
          "simulate",
          "--time-limit",
          "1",
          "--out",
          `${folder}/run`
        ])
        const page = yield* fs.readFileString(`${folder}/run/index.html`)
        assert.include(page, "Copyright (c) 2022 Leon Sorokin")
        assert.include(page, "Permission is hereby granted")
      })
  )

  it.effect("the executable runs by its package name", () =>
    Effect.gen(function* () {
      const { folder } = yield* Project
      const { stdout } = yield* succeed(folder, ["node_modules/.bin/maelstrom-gossip", "--version"])
      assert.match(stdout, /^maelstrom-gossip v\d+\.\d+\.\d+\n$/)
    })
  )

  it.effect("the package exports its public modules, and no others", () =>
    Effect.gen(function* () {
      const { folder } = yield* Project
      const own = ["maelstrom-gossip", ...publicModules.map((module) => `maelstrom-gossip/${module}`)]
      const internal = ["node/Step", "gossip/State", "harness/drivers/Scenario", "dist/lib/node/runtime/step/Step.js"]
      const program = [
        ...own.map((module) => `import "${module}"`),
        ...internal.map((path) => `await import("maelstrom-gossip/${path}").catch(({ code }) => console.log(code))`)
      ]
      const { stdout } = yield* succeed(folder, [process.execPath, "--input-type=module"], program.join("\n"))
      assert.strictEqual(stdout, "ERR_PACKAGE_PATH_NOT_EXPORTED\n".repeat(internal.length))
    })
  )

  it.effect(
    "the package type-checks with the examples of the documentation and of doc comments, and the programs among them run",
    () =>
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const { examples: names, folder } = yield* Project
        assert.sameMembers(
          [...names],
          [
            "echo.ts",
            "main.ts",
            "echo.test.ts",
            "forget.ts",
            "counter.ts",
            "additions.ts",
            "get.ts",
            "background.ts",
            "visits.ts",
            "successors.ts",
            "policies.ts",
            "compare.ts",
            "gossip.test.ts",
            "cluster.test.ts",
            "simulation.test.ts",
            "counter.test.ts",
            "report.ts",
            "get.test.ts",
            "retry.test.ts",
            "monotonic.ts",
            "monotonic.test.ts",
            "by-hand.test.ts",
            "votes.ts",
            "votes.test.ts",
            "kept.ts",
            "keys.ts",
            "quotas.ts",
            "seen.ts",
            "lock.ts",
            "blocklist.ts",
            "two-nodes.ts",
            "shop.ts",
            "shout.ts",
            "shout.test.ts"
          ]
        )
        const strictest = ["--exactOptionalPropertyTypes", "--noUncheckedIndexedAccess"]
        // Several threads would repeat much of the type checking.
        yield* succeed(folder, ["node_modules/typescript/bin/tsc", "-p", ".", "--singleThreaded", ...strictest])
        // A skipped line is logged, and the log must not go to stdout.
        const input = `${init("n1")}\nno message\n${echo}\n`
        const { stdout } = yield* succeed(folder, [process.execPath, "main.ts"], input)
        const messages = yield* Effect.forEach(stdout.split("\n").slice(1, -1), (line) => decode(line))
        assert.deepStrictEqual(
          messages.map(({ body }) => body),
          [{ type: "echo_ok", echo: { a: [1] }, in_reply_to: 2, msg_id: 1 }]
        )
        const kept = yield* succeed(folder, [process.execPath, "kept.ts"], `${init("n1")}\nno message\n`)
        assert.strictEqual((yield* decode(kept.stdout)).body.type, "init_ok")
        // Nor must a fatal error.
        yield* fs.writeFileString(`${folder}/data/n2`, "not a folder")
        const failed = yield* run(folder, [process.execPath, "kept.ts"], `${init("n2")}\n`)
        assert.include(failed.stderr, "data/n2")
        assert.strictEqual(failed.stdout, "")
        const { stdout: report } = yield* succeed(folder, [process.execPath, "report.ts"])
        assertReports(report, yield* fs.readFileString(`${folder}/run.html`))
      })
  )

  it.effect("the node on the library's first page answers as that page shows", () =>
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const { folder } = yield* Project
      const page = yield* fs.readFileString(`${root}/docs/library/README.md`)
      const [, command = "", output] = /^(node main\.ts .*?)```\n\n```text\n(.*?)```/ms.exec(page) ?? []
      assert.strictEqual((yield* succeed(folder, ["sh", "-ec", command])).stdout, output)
    })
  )

  it.effect("Node runs the programs of the guides directly", () =>
    Effect.gen(function* () {
      const { examples: names, folder } = yield* Project
      // These are only type-checked. The guide's tsconfig.json refuses what Node cannot run.
      const needNats = new Set(["blocklist.ts", "shop.ts", "two-nodes.ts"])
      const programs = [...names, "examples/main.ts"].filter(
        (name) => !name.endsWith(".test.ts") && !needNats.has(name)
      )
      // Another test reads the files that some programs write into the project.
      const cwd = yield* emptyFolder
      for (const name of programs) yield* succeed(cwd, [process.execPath, `${folder}/${name}`])
    })
  )

  it.effect("the types of `join` compile in a project whose `lib` lacks Symbol.asyncDispose", () =>
    Effect.gen(function* () {
      const { folder } = yield* Project
      // Effect's types and Node's declare the symbol too. So the file is checked without its imports, which are errors.
      const flags = ["--ignoreConfig", "--noEmit", "--noResolve", "--lib", "es2022"]
      const file = "node_modules/maelstrom-gossip/dist/lib/promises.d.ts"
      const { stdout } = yield* run(folder, ["node_modules/typescript/bin/tsc", ...flags, file])
      assert.include(stdout, "Cannot find module")
      assert.notInclude(stdout, "Dispos")
    })
  )

  it.effect("the package passes the tests of its documentation, and runs the examples of its doc comments", () =>
    Effect.gen(function* () {
      const { examples: names, folder, inComments } = yield* Project
      assert.isNotEmpty(inComments)
      const inReadme = ["examples/swap.test.ts", "examples/has.test.ts"]
      const tests = [
        ...names.filter((name) => name.endsWith(".test.ts")),
        ...inReadme,
        "comments.test.ts",
        "answers.test.ts"
      ]
      // One process for all of them, so that `effect` is loaded once.
      const options = [
        "--root",
        folder,
        "--dir",
        folder,
        "--no-isolate",
        "--maxWorkers",
        "1",
        "--testTimeout",
        "600000"
      ]
      yield* succeed(folder, ["node_modules/vitest/vitest.mjs", "run", ...options, ...tests])
    })
  )

  it.effect("a program bundles without the NATS client, and says what to install only when it connects", () =>
    Effect.gen(function* () {
      const { folder } = yield* Project
      const alone = yield* emptyFolder
      const program = `
        import { Handler } from "maelstrom-gossip"
        import { join } from "maelstrom-gossip/promises"
        console.log(typeof Handler.layer)
        join({ servers: "127.0.0.1:${yield* freePort}", cluster: "c", data: "data" })
          .then((node) => node.close(), (error) => console.log(error.message))`
      const flags = ["--bundle", "--platform=node", "--target=node26", `--outfile=${alone}/node.cjs`]
      yield* succeed(folder, ["node_modules/.bin/esbuild", ...flags], program)
      const { stdout } = yield* succeed(alone, [process.execPath, "node.cjs"])
      assert.match(stdout, /^function\n.*npm install @nats-io\/transport-node/)
    })
  )

  it.effect("the commands of docs/examples/README.md build an executable from the package", () =>
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const alone = yield* fs.makeTempDirectoryScoped()
      const { folder } = yield* Project
      const guide = yield* fs.readFileString(`${folder}/examples/README.md`)
      const follow = (command: RegExp) =>
        succeed(`${folder}/examples`, ["sh", "-ec", npx + (command.exec(guide)?.[0] ?? "exit 1")])
      yield* follow(/^npx esbuild main\.ts .*$/m)
      yield* fs.rename(`${folder}/examples/node.cjs`, `${alone}/node.cjs`)
      const input = [
        request("c0", "n1", { type: "init", msg_id: 1, node_id: "n1", node_ids: ["n1", "n2", "n3", "n4", "n5"] }),
        request("c1", "n1", { type: "broadcast", msg_id: 2, message: 42 }),
        request("c1", "n1", { type: "has", msg_id: 3, message: 42 })
      ]
      const { stdout } = yield* succeed(
        alone,
        ["env", "MAELSTROM_GOSSIP_FANOUT=3", "./node.cjs"],
        `${input.join("\n")}\n`
      )
      assert.include(stdout, `"type": "has_ok", "found": true`)
      assert.lengthOf(stdout.slice(0, stdout.indexOf("broadcast_ok")).match(/"type": "gossip"/g) ?? [], 3)
    })
  )
})

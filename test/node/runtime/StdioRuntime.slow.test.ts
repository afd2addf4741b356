/** Programs that `StdioRuntime.runMain` runs, as real processes on the built library. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { assertMentions } from "../../Mentions.ts"
import { emptyFolder, init, lib, live, request, root, run, start } from "../../process/Executable.ts"

/** Writes a program into a project of its own. Returns the options that start it. */
const program = Effect.fnUntraced(function* (source: string) {
  const fs = yield* FileSystem.FileSystem
  const folder = yield* emptyFolder
  yield* fs.makeDirectory(`${folder}/node_modules`)
  yield* fs.symlink(`${root}node_modules/effect`, `${folder}/node_modules/effect`)
  yield* fs.writeFileString(
    `${folder}/main.mjs`,
    `import { Effect, Layer, Logger } from "effect"
    import { FileJournal, Gossip, Node, Settings, StdioRuntime } from "${yield* lib}/index.js"
    const gossip = Gossip.Gossip.layer
    const node = Node.run(gossip)
    ${source}`
  )
  return { folder, cwd: folder, file: "main.mjs" }
})

const input = (...bodies: ReadonlyArray<Parameters<typeof request>[2]>) =>
  [init("n1"), ...bodies.map((body) => request("c1", "n1", { ...body, msg_id: 2 })), ""].join("\n")

const typesIn = (lines: ReadonlyArray<string>) => lines.map((line) => JSON.parse(line).body.type)

it.live.each([
  ["a part", 'Node.run(Layer.merge(gossip, Layer.effectDiscard(Effect.die("broken part"))))', "broken part"],
  ["a layer around the node", "Effect.provide(node, Settings.Settings.layer({ fanout: -1 }))", "fanout"],
  ["the program before the node", 'Effect.andThen(Effect.fail(new Error("no config")), node)', "no config"],
  [
    "a callback that returns no effect",
    "Effect.andThen(Effect.tap(Effect.void, () => {}), node)",
    "Not a valid effect"
  ],
  ["a program that is no effect", "gossip", "Not a valid effect"],
  ["the journal", 'FileJournal.keepIn({ folder: "main.mjs" })(node)', "main.mjs"]
])("a failure in %s is reported on standard error, with exit code 1", ([, effect, fact = ""]) =>
  live(
    Effect.gen(function* () {
      const { exitCode, stderr, stdout } = yield* run(input(), yield* program(`StdioRuntime.runMain(${effect})`))
      assertMentions(stderr, "FATAL", fact)
      assert.deepStrictEqual({ exitCode, stdout }, { exitCode: 1, stdout: "" })
    })
  )
)

it.live("standard output has only messages, whoever logs", () =>
  live(
    Effect.gen(function* () {
      const options = yield* program(`
        const logs = (text) => Layer.effectDiscard(Effect.log(text))
        const others = Effect.sync(() => { console.log("from the console"); Effect.runSync(Effect.log("detached")) })
        Node.run(Layer.mergeAll(gossip, logs("from a part"), Layer.effectDiscard(others))).pipe(
          Effect.provide(Layer.provide(logs("as JSON"), Logger.layer([Logger.consoleJson]))),
          Effect.provide(logs("around the node")),
          StdioRuntime.runMain
        )`)
      const { exitCode, lines, stderr } = yield* run(input({ type: "read" }), options)
      assert.deepStrictEqual([exitCode, typesIn(lines)], [0, ["init_ok", "read_ok"]])
      assertMentions(stderr, "around the node", "as JSON", "from a part", "from the console", "detached")
    })
  )
)

it.live("console.timeEnd and console.table keep their formats on standard error", () =>
  live(
    Effect.gen(function* () {
      const options = yield* program(`StdioRuntime.runMain(node)
        console.time("work"); console.timeEnd("work"); console.table([{ a: 1 }])`)
      const { stderr, stdout } = yield* run("", options)
      assert.match(stderr, /work: [\d.]+m?s.*\(index\)/s)
      assert.isEmpty(stdout)
    })
  )
)

it.live("a node with a journal has its values after a restart", () =>
  live(
    Effect.gen(function* () {
      const options = yield* program('node.pipe(FileJournal.keepIn({ folder: "data" }), StdioRuntime.runMain)')
      yield* run(input({ type: "broadcast", message: 7 }), options)
      assert.include((yield* run(input({ type: "read" }), options)).stdout, '"messages": [7]')
    })
  )
)

it.live.each([
  ["SIGTERM", 'Effect.log("released")', 130, "released"],
  ["SIGINT", 'Effect.log("released")', 130, "released"],
  ["SIGTERM", 'Effect.die("cannot release")', 1, "cannot release"]
] as const)("%s runs the finalizer %s, and gives exit code %d", ([signal, finalizer, exitCode, fact]) =>
  live(
    Effect.gen(function* () {
      const child = yield* start(yield* program(`StdioRuntime.runMain(Effect.ensuring(node, ${finalizer}))`))
      yield* Effect.all([child.send(init("n1")), child.next, child.signal(signal)])
      const { lines, log } = yield* child.rest
      assert.deepStrictEqual([yield* child.exitCode, lines], [exitCode, []])
      assertMentions(log.join("\n"), fact)
      assert.strictEqual(log.join().includes("FATAL"), exitCode === 1)
    })
  )
)

it.live("a program that imports the package's root loads Node's platform only if it calls runMain", () =>
  live(
    Effect.gen(function* () {
      const loadsPlatform = Effect.fnUntraced(function* (source: string) {
        const { stderr } = yield* run("", { ...(yield* program(source)), env: { NODE_DEBUG: "esm" } })
        return /process\/Platform\.js|platform-node/.test(stderr)
      })
      assert.deepStrictEqual(
        [yield* loadsPlatform(""), yield* loadsPlatform("StdioRuntime.runMain(node)")],
        [false, true]
      )
    })
  )
)

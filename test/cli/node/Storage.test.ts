/** How `serve` is told where its data lives. */
import { readdirSync } from "node:fs"
import { assert, it } from "@effect/vitest"
import * as ConfigProvider from "effect/ConfigProvider"
import * as Effect from "effect/Effect"
import * as Storage from "../../../src/cli/node/Storage.ts"
import { assertRefused, emptyFolder, live, parseStart, run as execute } from "../../process/Executable.ts"
import { run } from "../CommandLine.ts"

it.live.each([
  ["--log-level info", "where"],
  ["--in-memory=false", "where"],
  ["MAELSTROM_GOSSIP_IN_MEMORY=false", "where"],
  ["MAELSTROM_GOSSIP_IN_MEMORY=true --in-memory=false", "where"],
  ["--data unused --in-memory", "one place"],
  ["MAELSTROM_GOSSIP_DATA=unused MAELSTROM_GOSSIP_IN_MEMORY=true", "one place"],
  ["--durability disk", "--durability"],
  ["--in-memory --durability disk", "--durability"],
  ["MAELSTROM_GOSSIP_DURABILITY=disk --in-memory", "--durability"],
  ["MAELSTROM_GOSSIP_DATA=unused --in-memory --durability disk", "--durability"]
] as const)("serve refuses %s, and explains the choice", ([line, cause]) =>
  live(
    Effect.gen(function* () {
      const { args, env } = parseStart(line)
      assertRefused(yield* run(["serve", "--standalone", ...args], env), cause, "--data", "--in-memory")
    })
  )
)

it.effect.each([
  [{ data: "a" }, {}, "a"],
  [{ data: "a", inMemory: false }, {}, "a"],
  [{ data: "a" }, { MAELSTROM_GOSSIP_IN_MEMORY: "true", MAELSTROM_GOSSIP_DATA: "b" }, "a"],
  [{}, { MAELSTROM_GOSSIP_IN_MEMORY: "false", MAELSTROM_GOSSIP_DATA: "b" }, "b"],
  [{}, { MAELSTROM_GOSSIP_IN_MEMORY: "true", MAELSTROM_GOSSIP_DATA: "" }, undefined],
  [{ inMemory: true }, {}, undefined],
  [{ inMemory: true }, { MAELSTROM_GOSSIP_DATA: "b", MAELSTROM_GOSSIP_DURABILITY: "process" }, undefined]
] as const)("a flag overrides the other's variable, and false counts as unset: %j", ([flags, env, folder]) =>
  Storage.choose({ data: undefined, durability: undefined, inMemory: undefined, ...flags }).pipe(
    Effect.provide(ConfigProvider.layer(ConfigProvider.fromEnv({ env }))),
    Effect.map((journal) => assert.strictEqual(journal?.folder, folder))
  )
)

it.live.each([
  [{ MAELSTROM_GOSSIP_DATA: '"unused"' }, ["serve", "--standalone", "--log-level", "error"]],
  [{ MAELSTROM_GOSSIP_NODE: '"unused"' }, ["serve", "--standalone", "--log-level", "error"]],
  [{ MAELSTROM_GOSSIP_DATA: '"unused"' }, []]
] as const)("a node founds nothing under a name with quotes: %j", ([env, args]) =>
  live(
    Effect.gen(function* () {
      const cwd = yield* emptyFolder
      assertRefused(yield* execute("", { args, cwd, env }), JSON.stringify('"unused"'), "quotes")
      assert.isEmpty(readdirSync(cwd))
    })
  )
)

it.live.each(["--durability disk", "MAELSTROM_GOSSIP_DURABILITY=disk"])(
  "the Maelstrom node refuses %s without a folder",
  (line) => live(Effect.map(execute("", parseStart(line)), (result) => assertRefused(result, "--durability", "--data")))
)

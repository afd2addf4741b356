/**
 * The built executable's flags and variables in their combinations, and a copy of it. Each case takes a process.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Path from "effect/Path"
import { assertRefused, dist, emptyFolder, live, parseStart, run, sample } from "./Executable.ts"
import { receivers } from "./Receivers.ts"

describe("flags and variables", () => {
  it.live.each([{ command: [] }, { command: ["simulate"] }, { command: ["test"] }, { command: ["plan"] }])(
    "the help of $command has no line of more than 80 columns",
    ({ command }) =>
      live(
        Effect.gen(function* () {
          const { lines } = yield* run("", { args: [...command, "--help"] })
          assert.isNotEmpty(lines)
          assert.deepStrictEqual(
            lines.filter((line) => line.length > 80),
            []
          )
        })
      )
  )

  it.live("the last of repeated flags counts", () =>
    live(
      Effect.gen(function* () {
        assert.lengthOf(yield* receivers({ args: ["--fanout", "3", "--fanout", "1"] }), 1)
        assert.lengthOf(yield* receivers({ args: ["--fanout", "many", "--fanout", "1"] }), 1)
      })
    )
  )

  it.live("--fanout 1 sends a new value to one peer", () =>
    live(Effect.map(receivers({ args: ["--fanout", "1"] }), (peers) => assert.lengthOf(peers, 1)))
  )

  it.live("MAELSTROM_GOSSIP_FANOUT sets the fanout, with other flags and without", () =>
    live(
      Effect.gen(function* () {
        const env = { MAELSTROM_GOSSIP_FANOUT: "3" }
        assert.deepStrictEqual(yield* receivers({ env }), ["n2", "n3", "n4"])
        assert.deepStrictEqual(yield* receivers({ env, args: ["--log-level", "warn"] }), ["n2", "n3", "n4"])
      })
    )
  )

  it.live("an empty variable counts as unset", () =>
    live(
      Effect.map(receivers({ env: { MAELSTROM_GOSSIP_FANOUT: "", MAELSTROM_GOSSIP_PEERS: "" } }), (peers) =>
        assert.lengthOf(peers, 2)
      )
    )
  )

  it.live("--peers topology and MAELSTROM_GOSSIP_PEERS send to the topology's neighbours only", () =>
    live(
      Effect.gen(function* () {
        assert.deepStrictEqual(yield* receivers({ args: ["--peers", "topology"] }, ["n3"]), ["n3"])
        assert.deepStrictEqual(yield* receivers({ env: { MAELSTROM_GOSSIP_PEERS: "topology" } }, ["n4"]), ["n4"])
        assert.lengthOf(yield* receivers({ args: ["--peers", "all"] }, ["n3"]), 2)
      })
    )
  )

  it.live("--log-level decides what is logged", () =>
    live(
      Effect.gen(function* () {
        const quiet = yield* run("no JSON\n", { args: ["--log-level", "none"] })
        assert.strictEqual(quiet.stderr, "")
        const warnings = yield* run("no JSON\n", { args: ["--log-level", "warn"] })
        assert.match(warnings.stderr, /^[^\n]* level=WARN [^\n]*\n$/)
      })
    )
  )
})

describe("invalid options", () => {
  const range = "must be an integer from 0 to 1,000,000"

  it.live.each([
    { start: "--fanout many", expected: [`--fanout: ${range}`] },
    { start: "MAELSTROM_GOSSIP_FANOUT=many --profile fast", expected: [`MAELSTROM_GOSSIP_FANOUT: ${range}`] },
    { start: "MAELSTROM_GOSSIP_DURABILITY=never --profile fast", expected: ["MAELSTROM_GOSSIP_DURABILITY"] },
    { start: "MAELSTROM_GOSSIP_FANOUT=-1", expected: [`MAELSTROM_GOSSIP_FANOUT: ${range}`] },
    { start: "MAELSTROM_GOSSIP_FANOUT=many", expected: [`MAELSTROM_GOSSIP_FANOUT: ${range}`] },
    {
      start: "MAELSTROM_GOSSIP_MEETING_MS=-1",
      expected: ["MAELSTROM_GOSSIP_MEETING_MS: must be an integer from 0 to 3,600,000"]
    },
    { start: "MAELSTROM_GOSSIP_PEERS=some", expected: ["MAELSTROM_GOSSIP_PEERS", '"all" | "topology"'] }
  ])("$start is reported in one line on stderr, exit code 2", ({ expected, start }) =>
    live(
      Effect.gen(function* () {
        assertRefused(yield* run("", parseStart(start)), ...expected)
      })
    )
  )
})

it.live.each([
  { start: "--profile fast --meeting-ms 100 --peers all", unused: "Main.cjs" },
  { start: "--profile fast --log-level warn", unused: "Node.cjs" }
])("a node with $start does not load the bundle $unused", ({ start, unused }) =>
  live(
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const folder = yield* emptyFolder
      yield* fs.copy(yield* dist, folder)
      yield* fs.remove(`${folder}/cli/${unused}`)
      const { stdout } = yield* run(yield* sample("2-read.in"), { folder, ...parseStart(start) })
      assert.strictEqual(stdout, yield* sample("2-read.out"))
    })
  )
)

describe("the samples", () => {
  it.live("the executable works from a copy of dist alone, and from another working directory", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const path = yield* Path.Path
        const folder = path.join(yield* emptyFolder, "copy of dist")
        yield* fs.copy(yield* dist, folder)
        const input = yield* sample("2-read.in")
        const expected = yield* sample("2-read.out")
        const cwd = yield* emptyFolder
        const bare = yield* run(input, { folder, cwd })
        assert.strictEqual(bare.stdout, expected)
        const withFlags = yield* run(input, { folder, cwd, args: ["--fanout", "3"] })
        assert.strictEqual(withFlags.stdout, expected)
      })
    )
  )
})

describe("flags and variables", () => {
  it.live("a flag overrides its variable, even an invalid one", () =>
    live(
      Effect.gen(function* () {
        const args = ["--fanout", "3"]
        assert.lengthOf(yield* receivers({ args, env: { MAELSTROM_GOSSIP_FANOUT: "1" } }), 3)
        assert.lengthOf(yield* receivers({ args, env: { MAELSTROM_GOSSIP_FANOUT: "none" } }), 3)
      })
    )
  )
})

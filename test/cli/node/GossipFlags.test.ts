/** The shortcut for gossip flags, held against the full parser. */
import { assert, it } from "@effect/vitest"
import * as ConfigProvider from "effect/ConfigProvider"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Random from "effect/Random"
import * as Command from "effect/cli/Command"
import * as CommandLine from "../../../src/cli/CommandLine.ts"
import * as Environment from "../../../src/cli/Environment.ts"
import * as NodeFlags from "../../../src/cli/flags/NodeFlags.ts"
import * as GossipFlags from "../../../src/cli/node/GossipFlags.ts"
import * as Settings from "../../../src/node/gossip/Settings.ts"
import { live, parseStart } from "../../process/Executable.ts"

type Start = ReturnType<typeof parseStart>

const readWithShortcut = ({ args, env }: Start) =>
  GossipFlags.read(args).pipe(
    Effect.provideService(ConfigProvider.ConfigProvider, ConfigProvider.fromEnv({ env })),
    Effect.map(Option.getOrUndefined)
  )

const assertFullParserGives = Effect.fnUntraced(function* ({ args, env }: Start, options: object) {
  let parsed: unknown
  const root = Command.withHandler(CommandLine.root, (flags) => Effect.sync(() => void (parsed = flags)))
  const provider = Environment.stripping(ConfigProvider.fromEnv({ env }))
  yield* Effect.provideService(CommandLine.run(root)(args), ConfigProvider.ConfigProvider, provider)
  assert.deepStrictEqual(parsed, { ...options, data: undefined, durability: undefined }, JSON.stringify({ args, env }))
})

it.effect.each([
  ...Settings.names.map((name) => `${NodeFlags.settings[name].flag} ${Settings.descriptions[name].range.minimum}`),
  "--fanout 3 --profile fast --peers topology",
  "MAELSTROM_GOSSIP_FANOUT=1 --fanout 3",
  "MAELSTROM_GOSSIP_FANOUT=many --fanout 3",
  'MAELSTROM_GOSSIP_FANOUT="4"\r MAELSTROM_GOSSIP_PEERS= --profile frugal',
  "MAELSTROM_GOSSIP_MAX_MEMORY_MB=5 MAELSTROM_GOSSIP_REFUSE_CONFIGURE=true --hosts 2"
])("the shortcut reads %j as the full parser does", (line) =>
  live(
    Effect.gen(function* () {
      const options = yield* readWithShortcut(parseStart(line))
      assert.isDefined(options)
      yield* assertFullParserGives(parseStart(line), options)
    })
  )
)

it.effect.each([
  "--fanout 3 --log-level warn",
  "--fanout 3 --fanout 1",
  "--fanout 3 simulate",
  "--fanout=3",
  "--meeting_ms 3",
  "--fanout",
  "--fanout ",
  "--fanout -0",
  '--fanout "3"',
  "--fanout 1.5",
  "--profile --help",
  "--profile Fast",
  "MAELSTROM_GOSSIP_FANOUT=1 --fanout many",
  "MAELSTROM_GOSSIP_HOSTS=0 --fanout 3",
  "MAELSTROM_GOSSIP_DURABILITY=never --fanout 3",
  "MAELSTROM_GOSSIP_DATA=folder --fanout 3"
])("the shortcut leaves %j to the full parser", (line) =>
  Effect.map(readWithShortcut(parseStart(line)), (options) => assert.isUndefined(options))
)

const values = ["0", "1", "2", "007", "0.5", "1.", "1e3", "0x10", "5000", "1_0", "fast", "all", "true", '"1"', " 1", ""]

it.effect("whichever random flags and variables the shortcut accepts, the full parser gives the same options", () =>
  live(
    Effect.gen(function* () {
      const pairOf = (names: ReadonlyArray<string>) => Effect.all([Random.choice(names), Random.choice(values)])
      let acceptedCount = 0
      for (let run = 0; run < 1000; run++) {
        const args = (yield* Effect.replicateEffect(pairOf(GossipFlags.names), 1 + (run % 2))).flat()
        const start = { args, env: Object.fromEntries([yield* pairOf(Environment.variables)]) }
        const options = yield* readWithShortcut(start)
        if (options === undefined) continue
        acceptedCount++
        yield* assertFullParserGives(start, options)
      }
      assert.isAbove(acceptedCount, 100)
    }).pipe(Random.withSeed(1))
  )
)

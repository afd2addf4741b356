/**
 * The command line without a subcommand, and the help of each command.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertRefused, live, parseStart } from "../process/Executable.ts"
import { run } from "./CommandLine.ts"

describe("the help", () => {
  it.live("--help lists the commands, one line each, before the flags of the node", () =>
    live(
      Effect.map(run(["--help"]), ({ lines }) => {
        const before = lines.slice(
          0,
          lines.findIndex((line) => line.startsWith("  --"))
        )
        for (const name of ["simulate", "test", "search", "serve", "put"]) {
          assert.isTrue(
            before.some((line) => line.startsWith(`  ${name}`)),
            name
          )
        }
        assert.isEmpty(before.filter((line) => line.startsWith("   ") || line.length > 80))
      })
    )
  )
})

describe("a wrong flag", () => {
  const range = "must be an integer from 0 to 1,000,000"

  it.live.each([
    { start: "--fanout=-1", says: [`--fanout: ${range}`] },
    { start: "--fanout 1000001", says: [`--fanout: ${range}`] },
    { start: "--fanout 1.5", says: [`--fanout: ${range}`] },
    { start: "--fanout many", says: [`--fanout: ${range}`] },
    { start: "--fanout=", says: ["--fanout"] },
    { start: "--fanout", says: ["--fanout"] },
    { start: "--meeting-ms 3600001", says: ["--meeting-ms: must be an integer from 0 to 3,600,000"] },
    { start: "--peers some", says: ["--peers", '"some"', '"all" | "topology"'] },
    { start: "--log-level loud", says: ["--log-level", '"loud"', '"debug"'] },
    { start: "--fan-in 2", says: ["--fan-in", " (see --help)"] },
    {
      start: "--fan-out 2",
      says: ["--fan-out in command maelstrom-gossip; did you mean --fanout? (see --help)"]
    },
    { start: "simulate -w echo --bin ./node.py", says: ["maelstrom-gossip test --bin FILE"] },
    { start: "serve -p 8080", says: ["--out", "index.html"] },
    { start: "analyze", says: ["judge"] },
    { start: "simulate --nemesis partition,kill", says: ["--nemesis", "kill", "crash", "amnesia"] },
    { start: "test --bin x --nemesis crash", says: ["--nemesis", "crash", "kill"] },
    { start: "test --bin x --nemesis amnesia", says: ["--nemesis", "amnesia", "kill"] },
    { start: "test --bin x --nemesis clock", says: ["--nemesis", "clock", "--virtual-time"] },
    { start: "simulate --nemesis loss --nemesis pause,loss", says: ["--nemesis loss,pause"] },
    { start: "test --bin x --nemesis partition --nemesis kill", says: ["--nemesis partition,kill"] },
    { start: "search --nemesis loss --nemesis none", says: ["--nemesis loss"] },
    { start: "test --bin x --availability 3/2", says: ["--availability", "0 to 1"] },
    { start: "test --bin x --nemesis-interval 1/0", says: ["--nemesis-interval", "86,400"] },
    { start: "test --bin x --max-writes-per-key 0", says: ["--max-writes-per-key"] },
    { start: "test --bin x --nodes a -n a", says: ["--nodes", "two are named a"] },
    { start: "test --bin x --nodes-file /no/such/file", says: ["--nodes-file", "/no/such/file"] },
    { start: "gossip", says: ['"gossip"'] },
    { start: "simulat", says: ['"simulat" for "maelstrom-gossip"; did you mean simulate? (see --help)'] },
    { start: "MAELSTROM_GOSSIP_FANOUT=many --peers all", says: [`MAELSTROM_GOSSIP_FANOUT: ${range}`] }
  ])("the mistake in $start is reported in one line on standard error, exit code 2", ({ says, start }) =>
    live(
      Effect.gen(function* () {
        const { args, env } = parseStart(start)
        assertRefused(yield* run(args, env), ...says)
      })
    )
  )
})

it.live.each(["serve", "serve --cluster shop"])(
  "%s is refused for lack of --nats, and the error does not mention --out",
  (line) =>
    live(
      Effect.gen(function* () {
        const result = yield* run(line.split(" "))
        assertRefused(result, "--nats")
        assert.notInclude(result.stderr, "--out")
      })
    )
)

it.live("flags work as web pages print them, with typographic dashes", () =>
  live(
    Effect.gen(function* () {
      const { exitCode, stdout } = yield* run("simulate –-node-count 3 —rate 10 –time-limit 1".split(" "))
      assert.match(stdout, /^3 nodes, latency 0 ms constant, 10 requests\/s for 1 s/)
      assert.strictEqual(exitCode, 0)
    })
  )
)

/**
 * Variables and flags with a line end, with quotes, or misspelt.
 */
import { assert, describe, it } from "@effect/vitest"
import * as ConfigProvider from "effect/ConfigProvider"
import * as Effect from "effect/Effect"
import { describeUnknown, variables } from "../../src/cli/Environment.ts"
import { withEnvironment } from "../../src/service/nats/Options.ts"
import { assertMentions } from "../Mentions.ts"
import { assertRefused, live, run as execute } from "../process/Executable.ts"
import { run } from "./CommandLine.ts"

describe("settings as people have them", () => {
  it.live("every variable that the help names is known", () =>
    live(
      Effect.gen(function* () {
        const helps = yield* Effect.forEach([[], ["serve"], ["get"]], (command) => run([...command, "--help"]))
        const named = helps.flatMap(({ stdout }) => stdout.match(/MAELSTROM_GOSSIP_\w+/g) ?? [])
        assert.isAbove(named.length, 20)
        assert.includeMembers([...variables], named)
      })
    )
  )

  it.live.each(["shop\n", "shop\r", '"shop"', 'shop"', "shop "])(
    "the suspicious cluster name %j gets a warning, whether it comes from a variable or a flag",
    (name) =>
      live(
        Effect.gen(function* () {
          assertMentions(
            (yield* run(["status"], { MAELSTROM_GOSSIP_CLUSTER: name })).stderr,
            "WARN",
            "MAELSTROM_GOSSIP_CLUSTER",
            "shop"
          )
          assertMentions((yield* run(["status", `--cluster=${name}`])).stderr, "WARN", "--cluster", "shop")
          assertRefused(yield* run(["status", "--cluster", "shop"], { MAELSTROM_GOSSIP_CLUSTER: name }), "--nats")
        })
      )
  )

  it.live.each([
    [["serve", "--standalone\r"], String.raw`--standalone\r`],
    [["serve", "--standalone", "--http-port", '"80"'], JSON.stringify('"80"')],
    [["status", "--cluster", "a", "--nats", '"nats://ann:secret@127.0.0.1"'], "quotes"]
  ] as const)("the usage error for %j points out the stray quotes or line end", ([args, cause]) =>
    live(
      Effect.map(run(args), (result) => {
        assertRefused(result, cause)
        assert.notMatch(result.stderr, /\r|secret/)
      })
    )
  )

  it.live.each([
    ["--log-level error", 0],
    ["--log-level=none", 0],
    ["--log-level warn", 2],
    ["--log-level loud", 2]
  ] as const)("with %s, two mistakes in flags get %d warnings, and the error is still printed", ([level, count]) =>
    live(
      Effect.gen(function* () {
        const { stderr } = yield* run(`list --cluster "a" --prefix "b/" ${level}`.split(" "))
        assert.lengthOf(stderr.match(/WARN/g) ?? [], count)
        assert.include(stderr, "maelstrom-gossip: ")
      })
    )
  )

  it.effect("quotes and line ends are stripped from the NATS variables, but not from the password", () =>
    Effect.gen(function* () {
      const env = { NATS_URL: '"tls://m1"\r', NATS_CA: "'/ca.pem'\n", NATS_TLSFIRST: "true\n", NATS_PASSWORD: '"x"' }
      const options = yield* Effect.provide(withEnvironment({}), ConfigProvider.layer(ConfigProvider.fromEnv({ env })))
      assert.containSubset(options, { servers: "tls://m1", tls: { ca: "/ca.pem" }, tlsFirst: true, password: '"x"' })
    })
  )

  it.live("serve refuses an unknown variable without showing its value, but still prints its help", () =>
    live(
      Effect.gen(function* () {
        const env = { MAELSTROM_GOSSIP_HTTP_TOKEN: "secret" }
        const refused = yield* execute("", { args: ["serve", "--standalone"], env })
        assertRefused(refused, "MAELSTROM_GOSSIP_HTTP_TOKEN:", "MAELSTROM_GOSSIP_HTTP_TOKEN_FILE")
        assert.notInclude(refused.stderr, "secret")
        assert.strictEqual((yield* execute("", { args: ["serve", "--help"], env })).exitCode, 0)
      })
    )
  )

  it.each([
    ["SERVICE_PORT_HTTP", "80", false],
    ["PORT_80_TCP_PROTO", "tcp", false],
    ["METRICS_SVC_PORT", "tcp://192.0.2.1:80", false],
    ["URL", "http://127.0.0.1", false],
    ["DATA_DIR", "", false],
    ["PORT", "8080", true],
    ["NATS", "tcp://192.0.2.1:4222", true],
    ["data", "/data", true]
  ])("service links, the variables of clients and empty variables are not unknown: %s=%s", (name, value, isUnknown) => {
    assert.lengthOf(describeUnknown({ [`MAELSTROM_GOSSIP_${name}`]: value }), isUnknown ? 1 : 0)
  })

  it.live(
    "at another command, an unknown variable gets a warning that suggests a similar name, unless Kubernetes has set it",
    () =>
      live(
        Effect.gen(function* () {
          const env = {
            MAELSTROM_GOSSIP_DATA_DIR: "/data",
            MAELSTROM_GOSSIP_SERVICE_HOST: "192.0.2.1",
            MAELSTROM_GOSSIP_PORT: "tcp://192.0.2.1:80"
          }
          const { exitCode, stderr } = yield* execute("", { env })
          const warnings = stderr.split("\n").filter((line) => line.includes("WARN"))
          assert.deepStrictEqual([exitCode, warnings.length], [0, 1])
          assertMentions(warnings[0], "MAELSTROM_GOSSIP_DATA_DIR", "MAELSTROM_GOSSIP_DATA?")
        })
      )
  )
})

/** Variables with line ends and quotes, at a running node. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../Mentions.ts"
import { freePort } from "../nats/Servers.ts"
import { live } from "../process/Executable.ts"
import { omitJsonParseWarning } from "../process/JsonParseWarning.ts"
import { serve } from "../service/http/Sidecar.ts"

describe("settings as people have them", () => {
  it.live("quotes and line ends are stripped from variables, but a node name keeps its quotes and gets a warning", () =>
    live(
      Effect.gen(function* () {
        const metricsPort = yield* freePort
        const env = {
          MAELSTROM_GOSSIP_STANDALONE: "true\r",
          MAELSTROM_GOSSIP_FANOUT: '"7"',
          MAELSTROM_GOSSIP_LOG_FORMAT: "'json'\n",
          MAELSTROM_GOSSIP_HTTP_HOST: '"127.0.0.1"\r',
          MAELSTROM_GOSSIP_METRICS_PORT: `"${metricsPort}"`,
          MAELSTROM_GOSSIP_PROFILE: '""',
          MAELSTROM_GOSSIP_NODE: '"n1"'
        }
        const node = yield* serve([], { env })
        assert.containSubset((yield* node.get("/v1/status")).json, { node: '"n1"', settings: { fanout: 7 } })
        yield* node.signal("SIGTERM")
        const warnings = omitJsonParseWarning(yield* node.log)
          .split("\n")
          .filter((line) => JSON.parse(line).level === "WARN")
        assert.lengthOf(warnings, 1)
        assertMentions(warnings[0], "MAELSTROM_GOSSIP_NODE", "quotes")
      })
    )
  )
})

/** Variables with line ends and quotes, at a running node. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { freePort } from "../nats/Servers.ts"
import { live } from "../process/Executable.ts"
import { serve } from "../service/http/Sidecar.ts"

describe("settings as people have them", () => {
  it.live("quotes and line ends are stripped from variables", () =>
    live(
      Effect.gen(function* () {
        const metricsPort = yield* freePort
        const env = {
          MAELSTROM_GOSSIP_STANDALONE: "true\r",
          MAELSTROM_GOSSIP_FANOUT: '"7"',
          MAELSTROM_GOSSIP_LOG_FORMAT: "'json'\n",
          MAELSTROM_GOSSIP_HTTP_HOST: '"127.0.0.1"\r',
          MAELSTROM_GOSSIP_METRICS_PORT: `"${metricsPort}"`,
          MAELSTROM_GOSSIP_PROFILE: '""'
        }
        const node = yield* serve([], { env })
        assert.containSubset((yield* node.get("/v1/status")).json, { settings: { fanout: 7 } })
        yield* node.signal("SIGTERM")
        const warnings = (yield* node.log).split("\n").filter((line) => JSON.parse(line).level === "WARN")
        assert.isEmpty(warnings)
      })
    )
  )
})

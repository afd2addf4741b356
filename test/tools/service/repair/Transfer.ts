/**
 * What a join does to the network: how often the cluster sends the set, and whether a joiner on a slow link stays connected.
 */
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as Nodes from "../Nodes.ts"
import { httpGet, natsServer } from "../Processes.ts"
import { dataFolder, setBytes } from "./Journals.ts"
import { relay } from "./Relay.ts"
import { formatScaled, type Options, scaled, type Scenario, settle, untilRepaired } from "./Scenario.ts"

/** Starts an idle cluster whose nodes all have the same values. `join` adds an empty node, which connects to the given URL. */
const startHolders = Effect.fnUntraced(function* (nodeCount: number, valueCount: number, options: Options) {
  const { dist } = options
  const { monitorUrl, url } = yield* natsServer()
  const names = Nodes.nodeNames(nodeCount)
  const data = yield* dataFolder(Object.fromEntries(names.map((name) => [name, valueCount])))
  const pids = yield* Effect.forEach(names, (name) => Nodes.serve({ dist, url, data, name }))
  const client = yield* Nodes.client(url)
  yield* settle(client.untilReady(names, valueCount), pids, options)
  const join = Effect.fnUntraced(function* (joinerUrl: string) {
    const joiner = yield* Nodes.serve({ dist, data, url: joinerUrl, name: "joiner" })
    return yield* untilRepaired({ client, name: "joiner", valueCount }, [joiner, ...pids], options)
  })
  return { client, join, monitorUrl, url }
})

const decodeVarz = Schema.decodeEffect(
  Schema.fromJsonString(Schema.Struct({ in_bytes: Schema.Int, out_bytes: Schema.Int }))
)

const copiedCount = 100_000

export const copies = (nodeCount: number): Scenario => ({
  name: `copies-${nodeCount}`,
  rows: (options) => [
    {
      id: "sent",
      label: `a node joins ${nodeCount} that hold ${formatScaled(copiedCount, options)}: copies of the set that all nodes send`
    },
    { id: "delivered", label: "copies that the server delivers" }
  ],
  run: Effect.fnUntraced(function* (options) {
    const valueCount = scaled(copiedCount, options)
    const { client, join, monitorUrl, url } = yield* startHolders(nodeCount, valueCount, options)
    /** The server's counters of payload, without the benchmark's own requests and their replies. */
    const counters = Effect.gen(function* () {
      const varz = yield* decodeVarz(yield* httpGet(`${monitorUrl}/varz`))
      const { inBytes, outBytes } = client.connection.stats()
      return { sent: varz.in_bytes - inBytes - outBytes, delivered: varz.out_bytes - inBytes - outBytes }
    })
    const before = yield* counters
    const outcome = yield* join(url)
    const after = yield* counters
    const bytes = setBytes(valueCount)
    return {
      ...outcome,
      sent: (after.sent - before.sent) / bytes,
      delivered: (after.delivered - before.delivered) / bytes
    }
  })
})

const slowLinkSetup = { nodeCount: 3, valueCount: 300_000, megabitsPerSecond: 10 }

export const slowLink: Scenario = {
  name: "slow-link",
  rows: (options) => [
    {
      id: "seconds",
      label:
        `a node behind ${slowLinkSetup.megabitsPerSecond} Mbit/s joins ${slowLinkSetup.nodeCount} that hold ` +
        `${formatScaled(slowLinkSetup.valueCount, options)}: seconds until it has all`
    },
    { id: "reconnects", label: "its reconnects" }
  ],
  run: Effect.fnUntraced(function* (options) {
    const { megabitsPerSecond, nodeCount, valueCount } = slowLinkSetup
    const { join, url } = yield* startHolders(nodeCount, scaled(valueCount, options), options)
    const link = yield* relay(url, megabitsPerSecond * 1e6)
    const outcome = yield* join(link.url)
    return { ...outcome, reconnects: link.connections() - 1 }
  })
}

/**
 * Saturated nodes on a network that loses nothing: how much they repair all the same, by their own metrics.
 */
import * as Effect from "effect/Effect"
import { sumAll } from "effect/Number"
import { emptyFolder } from "../../../process/Executable.ts"
import { saturate } from "../Load.ts"
import * as Nodes from "../Nodes.ts"
import { concurrently, freePorts, httpGet, loopback, natsServer, roundRobin, RunFailed } from "../Processes.ts"
import { blocked } from "./Journals.ts"
import { type Scenario, settle, untilRepaired } from "./Scenario.ts"

const nodeCount = 5

/** Any type but these counts as repair, so that a new one cannot hide. */
const isRepair = (type: string): boolean => !["gossip", "gossip_ack", "error"].includes(type) && !type.endsWith("_ok")

/** The series of a metric in Prometheus' text format. */
const seriesOf = (metrics: string, name: string) =>
  [...metrics.matchAll(new RegExp(`^${name}(\\{.*\\})? (\\S+)$`, "gm"))].map(([, labels = "", value]) => ({
    type: /\btype="(\w+)"/.exec(labels)?.[1] ?? "",
    value: Number(value)
  }))

const total = (series: ReturnType<typeof seriesOf>): number => sumAll(series.map(({ value }) => value))

export const saturation: Scenario = {
  name: "saturation",
  rows: () => [
    {
      id: "repairPercent",
      label: `${nodeCount} saturated nodes: repair, % of the bytes that they send`
    },
    { id: "receipts", label: "times that each node receives a value" }
  ],
  run: Effect.fnUntraced(function* (options) {
    const { url } = yield* natsServer()
    const data = yield* emptyFolder
    const names = Nodes.nodeNames(nodeCount)
    const ports = yield* freePorts(nodeCount)
    const pids = yield* Effect.forEach(ports, (port, node) =>
      Nodes.serve({
        dist: options.dist,
        url,
        data,
        name: Nodes.nodeName(node),
        flags: ["--metrics-port", String(port)]
      })
    )
    const client = yield* Nodes.client(url)
    yield* settle(client.untilReady(names), pids, options)

    let next = 0
    const write = Effect.suspend(() => client.add(roundRobin(names, next), blocked(next++)))
    const { writes: valueCount } = yield* saturate(options.seconds, write)
    const outcomes = yield* Effect.forEach(
      names,
      (name) => untilRepaired({ client, name, valueCount }, pids, options),
      concurrently
    )

    const pages = yield* Effect.forEach(ports, (port) => httpGet(`http://${loopback}:${port}/metrics`))
    const metrics = pages.join("\n")
    const sent = seriesOf(metrics, "gossip_sent_bytes_total")
    if (sent.length === 0) return yield* new RunFailed({ message: "the nodes have no gossip_sent_bytes_total" })
    return {
      repairPercent: (100 * total(sent.filter(({ type }) => isRepair(type)))) / total(sent),
      receipts: 1 + total(seriesOf(metrics, "gossip_duplicates_total")) / (nodeCount * valueCount),
      writes: valueCount,
      timeouts: sumAll(outcomes.map(({ timeouts }) => timeouts))
    }
  })
}

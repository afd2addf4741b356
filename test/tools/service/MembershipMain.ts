/**
 * `npm run bench -- membership`: what membership costs, and how fast it detects failures, among real and among simulated nodes. Linux only.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as Command from "effect/cli/Command"
import { seeded } from "../../node/gossip/Seeded.ts"
import { emptyFolder } from "../../process/Executable.ts"
import { MembershipCluster } from "../../service/nats/MembershipCluster.ts"
import * as Benchmark from "./Benchmark.ts"
import * as Nodes from "./Nodes.ts"
import { httpGet, natsServer, poll, within } from "./Processes.ts"
import * as Usage from "./Usage.ts"

interface Options {
  readonly dist: string
  readonly seconds: number
}

const idleRows = [
  { id: "messages", label: "messages that an idle node receives in a second" },
  { id: "bytes", label: "bytes of their payloads" }
]

/** By then the comparisons of digests have backed off. */
const settleSeconds = 20

const decodeCounters = Schema.decodeUnknownEffect(
  Schema.fromJsonString(Schema.Struct({ out_msgs: Schema.Int, out_bytes: Schema.Int }))
)

const real = (count: number): Benchmark.Scenario<Options> => ({
  name: `real-${count}`,
  rows: () => [...idleRows, { id: "cpuMs", label: "processor ms that it takes in a second" }],
  run: Effect.fnUntraced(function* ({ dist, seconds }) {
    const { monitorUrl, url } = yield* natsServer()
    const [data, client, names] = [yield* emptyFolder, yield* Nodes.client(url), Nodes.nodeNames(count)]
    const announce = client.requester(Schema.Struct({ type: Schema.Literal("map_announce_ok") }))
    const pids = yield* Effect.forEach(names, (name) =>
      Effect.tap(Nodes.serve({ dist, url, name, data }), () =>
        poll(announce(Nodes.subjectOf(name), JSON.stringify({ type: "map_announce", key: `web/${name}`, value: 80 })))
      )
    ).pipe(within(10 * count, "the nodes to start"))
    yield* client.untilReady(names).pipe(within(60, "the nodes to find each other"))
    yield* Effect.sleep(1000 * settleSeconds)
    const counters = Effect.flatMap(httpGet(`${monitorUrl}/varz`), decodeCounters)
    const [before, beforeMs] = [yield* counters, Usage.cpuMs(pids)]
    yield* Effect.sleep(1000 * seconds)
    const after = yield* counters
    return {
      messages: (after.out_msgs - before.out_msgs) / count / seconds,
      bytes: (after.out_bytes - before.out_bytes) / count / seconds,
      cpuMs: (Usage.cpuMs(pids) - beforeMs) / count / seconds
    }
  })
})

const simulated = (count: number): Benchmark.Scenario<Options> => ({
  name: `simulated-${count}`,
  rows: () => [
    ...idleRows,
    { id: "join", label: "further messages for each node when one joins" },
    { id: "leave", label: "the same when one leaves" },
    { id: "killMs", label: "ms until all have dropped a killed node" },
    { id: "thirdMs", label: "the same when a third are killed at once" }
  ],
  run: () =>
    Effect.sync(() => {
      const cluster = new MembershipCluster(count)
      const windowMs = 6000
      const measure = (event: () => void) =>
        cluster.measure(() => {
          event()
          cluster.advance(windowMs)
        })
      const kill = (killed: number) => {
        for (const name of cluster.names.slice(-killed)) cluster.kill(name)
        return cluster.settle()
      }
      cluster.advance(windowMs)
      const idle = measure(() => undefined)
      const costOf = (event: () => void) => (measure(event).messages - idle.messages) / count
      return {
        messages: (1000 * idle.messages) / count / windowMs,
        bytes: (1000 * idle.bytes) / count / windowMs,
        join: costOf(() => cluster.join("new")),
        leave: costOf(() => cluster.leave("new")),
        killMs: kill(1),
        thirdMs: kill(Math.ceil(count / 3))
      }
    })
})

const faults: Benchmark.Scenario<Options> = {
  name: "faults",
  rows: () => [{ id: "dropped", label: "live nodes dropped in an hour: 50 nodes, 1 % loss, a pause of 2 s every 3 s" }],
  run: () =>
    Effect.map(seeded(1), (random) => {
      const cluster = new MembershipCluster(50)
      cluster.drops = () => random.nextDoubleUnsafe() < 0.01
      while (cluster.time.now < 3_600_000) {
        cluster.advance(2500 + 1000 * random.nextDoubleUnsafe())
        cluster.pause(cluster.names[Math.floor(random.nextDoubleUnsafe() * 50)] ?? "", 2000)
      }
      return { dropped: cluster.falseVerdicts }
    })
}

const method =
  "Real nodes are processes of `serve` that announce one key each; the server counts all that it delivers to them. " +
  "Simulated nodes run only the membership's transitions, in virtual time, and give the same result in every run."

const command = Command.make(
  "npm run bench -- membership",
  {
    ...Benchmark.flags,
    scenarios: Benchmark.selection("only", [real(5), real(60), simulated(5), simulated(1000), faults])
  },
  Effect.fnUntraced(function* ({ dist, runs, scenarios, seconds }) {
    const table = yield* Benchmark.measureScenarios(scenarios, { dist: yield* Nodes.install(dist), seconds }, runs)
    yield* Console.log(`${table}\n\n- ${Benchmark.describeSetup(runs)}\n- ${method}`)
  })
)

Benchmark.runMain(Command.run(command, { version: "" }))

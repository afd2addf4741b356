/**
 * `npm run bench -- membership`: what membership costs, and how fast it detects failures, among real and among simulated nodes. Linux only.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Schema from "effect/Schema"
import * as Scope from "effect/Scope"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import { seeded } from "../../node/gossip/Seeded.ts"
import { emptyFolder } from "../../process/Executable.ts"
import { MembershipCluster } from "../../service/nats/MembershipCluster.ts"
import * as Benchmark from "./Benchmark.ts"
import * as Nodes from "./Nodes.ts"
import { httpGet, natsServer, poll, type Run, within } from "./Processes.ts"
import * as Usage from "./Usage.ts"

interface Options {
  readonly dist: string
  readonly seconds: number
  readonly settleSeconds: number
  readonly hours: number
}

const idleRows = [
  { id: "messages", label: "messages that an idle node receives in a second" },
  { id: "bytes", label: "bytes of their payloads" }
]

const changeRows = [
  { id: "join", label: "further messages for each node when one joins" },
  { id: "leave", label: "the same when one leaves" }
]

const decodeCounters = Schema.decodeUnknownEffect(
  Schema.fromJsonString(Schema.Struct({ out_msgs: Schema.Int, out_bytes: Schema.Int }))
)

const real = (count: number): Benchmark.Scenario<Options> => ({
  name: `real-${count}`,
  rows: () => [...idleRows, { id: "cpuMs", label: "processor ms that it takes in a second" }, ...changeRows],
  run: Effect.fnUntraced(function* ({ dist, seconds, settleSeconds }) {
    const { monitorUrl, url } = yield* natsServer()
    const data = yield* emptyFolder
    const client = yield* Nodes.client(url)
    const names = Nodes.nodeNames(count)
    const announce = client.requester(Schema.Struct({ type: Schema.Literal("map_announce_ok") }))
    const start = (name: string) =>
      Effect.tap(Nodes.serve({ dist, url, name, data }), () =>
        poll(announce(Nodes.subjectOf(name), JSON.stringify({ type: "map_announce", key: `web/${name}`, value: 80 })))
      )
    const pids = yield* Effect.forEach(names, start).pipe(within(10 * count, "the nodes to start"))
    yield* client.untilReady(names).pipe(within(60, "the nodes to find each other"))
    yield* Effect.sleep(1000 * settleSeconds)
    const counters = Effect.flatMap(httpGet(`${monitorUrl}/varz`), decodeCounters)
    /** What the server delivers for each node, during an event and for some seconds after it. */
    const measure = Effect.fnUntraced(function* (event: Run<unknown>, afterSeconds: number) {
      const before = yield* counters
      const beganMs = performance.now()
      yield* Effect.andThen(event, Effect.sleep(1000 * afterSeconds))
      const after = yield* counters
      return {
        messages: (after.out_msgs - before.out_msgs) / count,
        bytes: (after.out_bytes - before.out_bytes) / count,
        seconds: (performance.now() - beganMs) / 1000
      }
    })
    const beforeMs = Usage.cpuMs(pids)
    const idle = yield* measure(Effect.void, seconds)
    const cpuMs = (Usage.cpuMs(pids) - beforeMs) / count / idle.seconds
    const messages = idle.messages / idle.seconds
    /** Beyond the idle traffic of as many nodes as there are after the event. */
    const costOf = (event: Run<unknown>, countAfter: number) =>
      Effect.map(
        measure(event, settleSeconds),
        (during) => during.messages - (messages * during.seconds * countAfter) / count
      )
    const joiner = yield* Scope.fork(yield* Effect.scope)
    const join = yield* costOf(Scope.provide(start("new"), joiner).pipe(within(60, "a node to join")), count + 1)
    const leave = yield* costOf(Scope.close(joiner, Exit.void), count)
    return { messages, bytes: idle.bytes / idle.seconds, cpuMs, join, leave }
  })
})

const simulated = (count: number): Benchmark.Scenario<Options> => ({
  name: `simulated-${count}`,
  rows: () => [
    ...idleRows,
    ...changeRows,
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
      const costOf = (event: () => void) =>
        (measure(event).messages - (idle.messages * cluster.names.length) / count) / count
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

const faults = (count: number): Benchmark.Scenario<Options> => ({
  name: `faults-${count}`,
  rows: ({ hours }) => [
    { id: "dropped", label: `live nodes dropped in ${hours} h with 1 % loss, and a pause of 2 s every 3 s` }
  ],
  run: Effect.fnUntraced(function* ({ hours }) {
    let dropped = 0
    for (let seed = 1; seed <= hours; seed++) {
      const cluster = new MembershipCluster(count)
      cluster.disturb(3_600_000, yield* seeded(seed))
      dropped += cluster.falseVerdicts
    }
    return { dropped }
  })
})

const method =
  "Real nodes are processes of `serve` that announce one key each; the server counts all that it delivers to them. " +
  "Simulated nodes run only the membership's transitions, in virtual time, and give the same result in every run."

const command = Command.make(
  "npm run bench -- membership",
  {
    ...Benchmark.flags,
    settleSeconds: Benchmark.positive(
      Flag.Finite("settle"),
      20,
      "Seconds for the comparisons of digests to back off, after a change"
    ),
    hours: Benchmark.positive(Flag.Int("hours"), 10, "Simulated hours with faults, each with another seed"),
    scenarios: Benchmark.selection("only", [real(5), real(60), simulated(5), simulated(1000), faults(5), faults(50)])
  },
  Effect.fnUntraced(function* ({ dist, runs, scenarios, ...options }) {
    const table = yield* Benchmark.measureScenarios(scenarios, { ...options, dist: yield* Nodes.install(dist) }, runs)
    yield* Console.log(`${table}\n\n- ${Benchmark.describeSetup(runs)}\n- ${method}`)
  })
)

Benchmark.runMain(Command.run(command, { version: "" }))

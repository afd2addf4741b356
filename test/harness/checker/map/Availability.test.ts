/**
 * What the map's checker demands of healthy nodes while others are sick, on handwritten histories.
 */
import { assert, it } from "@effect/vitest"
import { Fault, type History, type ReadinessChange } from "../../../../src/harness/history/History.ts"
import { anomalies, during, get, nodes } from "./Histories.ts"

const ready = (node: string, at: number): ReadinessChange => ({ node, at, isReady: true, reason: "stale" })
const unready = (node: string, at: number): ReadinessChange => ({ node, at, isReady: false, reason: "waiting" })

const started = nodes.map((node) => ready(node, 0))
const waiting = [...started, unready("n0", 1000), unready("n1", 1000)]
const sick = (fault: Fault) => [during(500, 30_000, fault)]
const n2 = { nodes: ["n2"] }
const paused = sick(Fault.Pause(n2))

const cases: ReadonlyArray<readonly [string, boolean, ReadonlyArray<ReadinessChange>, History["faults"]]> = [
  ["it is an outage if all healthy nodes are unready while another node is paused", false, waiting, paused],
  ["it is an outage if all healthy nodes are unready while another node is dead", false, waiting, sick(Fault.Die(n2))],
  ["it is an outage if the only ready node is a slow one", false, waiting, sick(Fault.Slow({ ...n2, each: 500 }))],
  [
    "it is an outage if the only ready node is at its memory limit",
    false,
    waiting,
    sick(Fault.LowMemory({ ...n2, bytes: 1 }))
  ],
  ["the healthy nodes may all be unready for 10 s", true, [...waiting, ready("n1", 11_000)], paused],
  ["the healthy nodes must not all be unready for 12 s", false, [...waiting, ready("n1", 13_000)], paused],
  ["there is no outage while one healthy node is ready", true, waiting, []],
  [
    "it is no outage if the unready nodes have never been ready",
    true,
    [unready("n0", 0), unready("n1", 0), ready("n2", 0)],
    paused
  ],
  [
    "it is no outage if the unready nodes have not been ready since their restart",
    true,
    waiting,
    [...paused, during(800, 900, Fault.Crash({ nodes: ["n0", "n1"] }))]
  ],
  ["nodes without a connection may be unready", true, waiting, [...paused, ...sick(Fault.Disconnect({ nodes }))]],
  [
    "nodes may be unready while the broker is split",
    true,
    waiting,
    [...paused, ...sick(Fault.Split({ groups: [["n0"], ["n1", "n2"]] }))]
  ],
  [
    "it is an outage if no node is ready, even if all are at their memory limit",
    false,
    [...waiting, unready("n2", 1000)],
    sick(Fault.LowMemory({ nodes, bytes: 1 }))
  ]
]

it.for(cases)("%s", ([, isValid, readiness, faults]) => {
  const found = anomalies([{ ...get("n0", 29_000, []), ending: "fail", reply: undefined, reason: "no answer" }], {
    faults,
    readiness,
    options: { brokerLatencyMs: 0 }
  })
  assert.deepStrictEqual(found, isValid ? [] : ["unavailable"])
})

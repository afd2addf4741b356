/**
 * The CPU time of `spread`, beside the same study in plain Python. It needs `python3` and `bash`.
 */
import { spawnSync } from "node:child_process"
import * as Effect from "effect/Effect"
import { ChildFailed } from "./Children.ts"
import type { Figure } from "./Figure.ts"

/** Forwards to K random peers, with a uniform latency of 0 to 100 ms. Its arguments are the nodes, the values and K. */
const forward = `
import heapq, random, sys
nodes, values, fanout = map(int, sys.argv[1:])
rng = random.Random(1)
for _ in range(values):
    reached, queue = set(), [(0, rng.randrange(nodes), -1)]
    while queue:
        now, node, sender = heapq.heappop(queue)
        if node in reached: continue
        reached.add(node)
        for peer in [p for p in rng.sample(range(nodes), fanout + 2) if p != node and p != sender][:fanout]:
            heapq.heappush(queue, (now + int(rng.random() * 101), peer, node))
`

/** Push-pull in rounds, with the same arguments. */
const pushPull = `
import random, sys
nodes, values, fanout = map(int, sys.argv[1:])
rng = random.Random(1)
for _ in range(values):
    reached = {rng.randrange(nodes)}
    while len(reached) < nodes:
        active = set(reached)
        for node in range(nodes):
            for _ in range(fanout):
                peer = (node + 1 + rng.randrange(nodes - 1)) % nodes
                if node in active: reached.add(peer)
                elif peer in active: reached.add(node)
`

const modes = {
  forward: { python: forward, fanout: 3, flags: "--latency 50 --latency-dist uniform" },
  "push-pull": { python: pushPull, fanout: 1, flags: "--mode push-pull" }
}

/** The user and system time of a command in ms, over all its threads. */
const cpuMs = (...args: ReadonlyArray<string>) =>
  Effect.suspend(() => {
    const script = 'TIMEFORMAT="%3U %3S"; time "$@" >/dev/null 2>&1'
    const { status, stderr } = spawnSync("bash", ["-c", script, "bash", ...args], {
      env: { ...process.env, LC_ALL: "C" }
    })
    const [user = NaN, system = NaN] = String(stderr).split(" ").map(Number)
    return status === 0 ? Effect.succeed(1000 * (user + system)) : Effect.fail(new ChildFailed({ args }))
  })

/** Python sends only `sampled` of the values, and its time is scaled up. */
const rows = [
  { mode: "forward", nodes: 10_000, values: 1000, sampled: 30, limit: 0.03 },
  { mode: "forward", nodes: 1_000_000, values: 1, sampled: 1, limit: 0.07 },
  { mode: "push-pull", nodes: 10_000, values: 1000, sampled: 30, limit: 0.04 },
  { mode: "push-pull", nodes: 1_000_000, values: 1, sampled: 1, limit: 0.11 }
] as const

/** All figures, for this executable. */
export const figures = (executable: string): ReadonlyArray<Figure<ChildFailed>> =>
  rows.map(({ limit, mode, nodes, sampled, values }) => {
    const { fanout, python } = modes[mode]
    const flags = `--node-count ${nodes} --values ${values} --fanout ${fanout} ${modes[mode].flags}`
    return {
      name: `spread, ${mode}, ${values} × ${nodes.toLocaleString("en-US")} nodes, beside Python`,
      unit: "CPU ms",
      limit,
      runs: 5,
      ours: cpuMs(process.execPath, executable, "spread", ...flags.split(" ")),
      baseline: Effect.map(
        cpuMs("python3", "-c", python, `${nodes}`, `${sampled}`, `${fanout}`),
        (ms) => (ms * values) / sampled
      )
    }
  })

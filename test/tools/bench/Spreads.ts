/**
 * The CPU time of `spread`, beside the same study in plain Python. It needs `python3` and `bash`.
 */
import { spawnSync } from "node:child_process"
import * as Effect from "effect/Effect"
import { ChildFailed } from "./Children.ts"
import type { Figure } from "./Figure.ts"

/** Forwards to K random peers, with a uniform latency of 0 to 100 ms. Its arguments are the nodes, the values and K. */
const python = `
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
  { nodes: 10_000, values: 300, sampled: 30, limit: 0.06 },
  { nodes: 1_000_000, values: 1, sampled: 1, limit: 0.16 }
]

/** Both figures, for this executable. */
export const figures = (executable: string): ReadonlyArray<Figure<ChildFailed>> =>
  rows.map(({ limit, nodes, sampled, values }) => {
    const flags = `--node-count ${nodes} --values ${values} --fanout 3 --latency 50 --latency-dist uniform`
    return {
      name: `spread, ${values} × ${nodes.toLocaleString("en-US")} nodes, beside Python`,
      unit: "CPU ms",
      limit,
      runs: 5,
      ours: cpuMs(process.execPath, executable, "spread", ...flags.split(" ")),
      baseline: Effect.map(
        cpuMs("python3", "-c", python, `${nodes}`, `${sampled}`, "3"),
        (ms) => (ms * values) / sampled
      )
    }
  })

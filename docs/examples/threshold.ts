/**
 * Forwarding with a probability on a grid (Haas, Halpern and Li): below about 0.59, nearly every value dies out.
 */
import { Effect } from "effect"
import { Forwarding } from "maelstrom-gossip/gossip/Forwarding"
import * as Epidemic from "maelstrom-gossip/simulation/Epidemic"

/** The first node forwards to all its neighbours. Every other node does so with the probability `p`. */
const coin = (p: number) =>
  Forwarding.layer({
    forward: ({ fanout, sender }, { random }) => ({
      peers: sender === undefined || random.nextDoubleUnsafe() < p ? fanout : 0
    })
  })

const layers = Object.fromEntries([0.5, 0.55, 0.58, 0.6, 0.65, 0.75].map((p) => [p, coin(p)]))

const comparison = await Effect.runPromise(
  Epidemic.compare({ layers, topology: "grid", node_count: 200 * 200, values: 30 })
)
console.log(Epidemic.table(comparison).join("\n"))

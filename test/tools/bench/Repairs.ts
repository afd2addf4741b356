/**
 * The longest step of a node that learns a million integers, and is then asked for its first repair, by IBLT and by pull.
 */
import * as Effect from "effect/Effect"
import * as Digest from "../../../src/node/gossip/data/Digest.ts"
import * as Iblt from "../../../src/node/gossip/data/Iblt.ts"
import * as Core from "./Core.ts"
import type { Figure } from "./Figure.ts"
import * as Lines from "./Lines.ts"

const batches = 1000
const batchSize = 1000

/** A node may skip the first comparisons, while it computes its IBLT. */
const sketches = 8

const fromPeer = (body: object): string => JSON.stringify({ src: "n2", dest: "n1", body })

function* lines(): Iterable<string> {
  yield Lines.init
  for (let batch = 0; batch < batches; batch++) {
    const messages = Array.from({ length: batchSize }, (_, index) => batch * batchSize + index)
    yield fromPeer({ type: "gossip", messages })
  }
  yield fromPeer({ type: "gossip_pull", id: 1, buckets: [[1, 0, 0]] })
  // The peer lacks one integer. For a large difference, the node would switch to a pull, and compute no IBLT.
  const hashes = Float64Array.from({ length: batches * batchSize - 1 }, (_, index) => Digest.hash(index))
  const cells = Iblt.make(hashes, Iblt.smallCellCount)
  for (let count = 0; count < sketches; count++) yield fromPeer({ type: "gossip_sketch", part: 0, parts: 1, cells })
}

const longestStepMs = Effect.map(Core.makeNode, (node) => {
  let longestMs = 0
  let reply = ""
  for (const line of lines()) {
    const start = performance.now()
    const bytes = node([line])
    longestMs = Math.max(longestMs, performance.now() - start)
    reply = new TextDecoder().decode(bytes)
  }
  if (!reply.includes("gossip_repair")) throw new Error(`the last sketch was answered with "${reply}"`)
  return longestMs
})

/** The figure, measured in this process. Its baseline is the time that a step may take. */
export const figure: Figure<Effect.Error<typeof longestStepMs>> = {
  name: "longest step up to the first repair of 1,000,000 integers",
  unit: "ms",
  limit: 1,
  runs: 3,
  ours: longestStepMs,
  baseline: Effect.succeed(100)
}

/**
 * A made-up script, its failure and its outcome.
 */
import type { Script } from "../../../src/harness/search/Script.ts"
import type { Failure, Outcome } from "../../../src/harness/search/Trial.ts"

export const script: Script = {
  workload: "g-set",
  nodes: ["n0"],
  time_limit: 5000,
  requests: Array.from({ length: 40 }, (_, id) => ({
    id,
    at: 100 * id,
    node: "n0",
    client: 0,
    request: { type: "add", element: id }
  })),
  faults: [],
  fates: []
}

export const failure: Failure = {
  kind: "lost",
  exception: undefined,
  count: 1,
  evidence: [],
  script,
  begunAt: 0,
  hasRun: true,
  suspects: [],
  queries: ["read"],
  provenAt: undefined,
  fates: [],
  timing: { arrivals: new Map(), fates: [], departures: new Map() },
  messageCount: 0,
  digest: 0
}

export const outcomeOf = (found?: Failure): Outcome => ({
  failure: found,
  isInconclusive: false,
  nodeCount: 1,
  requestCount: 2,
  succeededCount: 1,
  lateMs: undefined,
  faults: []
})

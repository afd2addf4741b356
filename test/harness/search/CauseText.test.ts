import { assert, it } from "@effect/vitest"
import { explainCause } from "../../../src/harness/search/CauseText.ts"
import { challenges } from "../../../src/harness/search/Challenges.ts"
import { type Condition, valuesOf } from "../../../src/harness/search/Conditions.ts"
import type { Script } from "../../../src/harness/search/Script.ts"
import { assertMentions } from "../../Mentions.ts"
import { failure, script } from "./Outcomes.ts"

const original: Script = {
  ...script,
  nodes: ["n0", "n1"],
  concurrency: 8,
  latency: 50,
  latency_dist: "exponential",
  time_limit: 40_000
}

/** The sentence that names a condition, if shrinking has made these changes. */
const explain = (condition: Condition, changes: Partial<Script>): string => {
  const [challenge] = challenges
  assert.isDefined(challenge)
  const cause = { condition, changed: [condition], challenge, failing: valuesOf(original), passing: challenge }
  return explainCause(cause, { ...failure, script: original }, { ...failure, script: { ...original, ...changes } }).text
}

const oneLateMessage: Partial<Script> = {
  latency: 0,
  fates: [{ fate: "late", cause: 1, src: "n0", dest: "n1", type: "tell", delay: 37 }]
}

it.each<{ condition: Condition; changes: Partial<Script>; now: string; before: string }>([
  { condition: "node_count", changes: { nodes: ["n0"] }, now: "1 node", before: "2 nodes" },
  { condition: "clientsPerNode", changes: { concurrency: 4 }, now: "2 clients", before: "4 clients" },
  { condition: "latency", changes: oneLateMessage, now: "37 ms", before: "50 ms" },
  { condition: "latency_dist", changes: oneLateMessage, now: "37 ms", before: "exponential" },
  { condition: "time_limit", changes: { time_limit: 21_000.2 }, now: "21.001 s", before: "40 s" },
  {
    condition: "rate",
    changes: { requests: script.requests.slice(0, 2), time_limit: 101 },
    now: "2 requests in 0.101 s",
    before: "1 request a second"
  }
])(
  "a $condition that shrinking has changed is given as it is now, and as it was",
  ({ before, changes, condition, now }) =>
    assertMentions(explain(condition, changes), "fails", now, before, "shrinking")
)

it.each<Condition>(["node_count", "clientsPerNode", "latency", "latency_dist", "topology", "time_limit"])(
  "a %s that shrinking has kept is given once",
  (condition) => assert.notInclude(explain(condition, { requests: [] }), "shrinking")
)

import { assert, it } from "@effect/vitest"
import { explainCause } from "../../../src/harness/search/CauseText.ts"
import { challenges } from "../../../src/harness/challenge/Table.ts"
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
  "the explanation of a failure gives $condition before and after shrinking if it has changed",
  ({ before, changes, condition, now }) =>
    assertMentions(explain(condition, changes), "fails", now, before, "shrinking")
)

it.each<Condition>(["node_count", "clientsPerNode", "latency", "latency_dist", "topology", "time_limit"])(
  "the explanation of a failure does not mention shrinking if %s is unchanged",
  (condition) => assert.notInclude(explain(condition, { requests: [] }), "shrinking")
)

const delayed = (fate: "late" | "twice", delay: number): Script["fates"][number] => ({
  fate,
  cause: delay,
  src: "n0",
  dest: "n1",
  type: "tell",
  delay
})

it.each<{ what: string; changes: Partial<Script>; facts: ReadonlyArray<string> }>([
  {
    what: "two late messages",
    changes: { fates: [delayed("late", 6), delayed("late", 3)] },
    facts: ["2 messages", "6 ms"]
  },
  {
    what: "a late message and a late duplicate",
    changes: { fates: [delayed("late", 3), delayed("twice", 9)] },
    facts: ["message", "3 ms", "duplicate", "9 ms"]
  },
  {
    what: "latency and a late message",
    changes: { latency: 50, fates: [delayed("late", 7)] },
    facts: ["50 ms", "7 ms"]
  },
  { what: "a delay below 1 ms", changes: { fates: [delayed("late", 0.3)] }, facts: ["0.3 ms"] }
])("the explanation of a failure gives all delays of a shrunk run with $what", ({ changes, facts }) =>
  assertMentions(explain("latency", { latency: 0, ...changes }), "fails", ...facts, "shrinking")
)

it("the explanation of a failure does not round a low rate of requests to 0", () => {
  const [challenge] = challenges
  assert.isDefined(challenge)
  const failing = valuesOf(original)
  const passing = { ...challenge, rate: 0.2 }
  const { text } = explainCause(
    { condition: "time_limit", changed: ["time_limit"], challenge, failing, passing },
    { ...failure, script: original }
  )
  assertMentions(text, "passed", "0.2 requests")
})

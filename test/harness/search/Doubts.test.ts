/**
 * What the library makes of runs that the limit on messages ends while they wait for their nodes.
 */
import { assert, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as Struct from "effect/Struct"
import { Fault } from "../../../src/harness/faults/Fault.ts"
import type { Script } from "../../../src/harness/search/Script.ts"
import * as Search from "../../../src/harness/search/Search.ts"
import { broadcast } from "../../../src/harness/workload/Broadcast.ts"
import * as Parts from "../../../src/node/api/Parts.ts"

const subjectOf = (settings: Parts.Options["settings"]) => ({
  parts: Parts.parts({ profile: "default", peers: "all", settings }),
  workload: broadcast
})
const correct = subjectOf({})
const neverRetries = subjectOf({ fanout: 10, meeting_ms: 0, repair_interval_ms: 0 })

/** The gossip of a value is lost, and the final reads begin at once. */
const script: Script = {
  workload: "broadcast",
  nodes: ["n0", "n1"],
  time_limit: 1000,
  quiet: 0,
  allow_inconclusive: true,
  convergence_timeout: 20_000,
  liveness_timeout: 20_000,
  requests: [{ at: 10, node: "n0", client: 0, request: { type: "broadcast", message: 1 } }],
  faults: [{ from: 0, to: 1000, fault: Fault.Loss({ share: 1 }) }],
  fates: []
}

/** `passes`, or the kind of the failure, with a question mark if it is in doubt. */
const verdictOf = <A, E>(effect: Effect.Effect<A, E>) =>
  Effect.match(effect, {
    onSuccess: () => "passes",
    onFailure: (error) => {
      if (!(error instanceof Search.Counterexample)) return String(error)
      return error.message.includes("lack of time") ? `${error.kind}?` : error.kind
    }
  })

/** The verdicts of a script under limits that end it at every step of a round of final reads. */
const verdictsOf = (subject: typeof correct, base: Script) =>
  Effect.forEach(Arr.range(16, 19), (max_messages) =>
    verdictOf(Search.replay({ ...subject, script: { ...base, max_messages } }))
  ).pipe(Effect.map(Arr.dedupe))

it.effect("a replay passes slow but correct nodes, wherever the message limit stops the run", () =>
  Effect.map(verdictsOf(correct, script), (verdicts) => assert.deepStrictEqual(verdicts, ["passes"]))
)

it.effect("a replay fails nodes that have lost a value, also if it ends while the final reads are repeated", () =>
  Effect.map(verdictsOf(neverRetries, script), (verdicts) => assert.deepStrictEqual(verdicts, ["lost"]))
)

it.effect("a replay fails on a suspected loss that it cannot rule out, and marks it as unconfirmed", () =>
  Effect.map(verdictsOf(neverRetries, Struct.omit(script, ["convergence_timeout"])), (verdicts) =>
    assert.deepStrictEqual(verdicts, ["lost?"])
  )
)

it.effect("a search fails on a suspected loss that it cannot rule out, and marks it as unconfirmed", () =>
  Effect.gen(function* () {
    // Only the fourth run, which is that of `test`, has the fault. The limit lets the others end, and stops it after its final reads.
    const fixed = {
      ...Struct.pick(script, ["faults", "quiet", "time_limit"]),
      max_messages: 28,
      node_count: 2,
      concurrency: 2,
      rate: 0,
      requests: [{ at: 10, node: "n0", request: { type: "broadcast", message: 1 } }]
    }
    assert.strictEqual(yield* verdictOf(Search.search({ ...correct, runs: 4, fixed })), "lost?")
  })
)

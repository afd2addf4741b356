/**
 * Bugs that a search finds only with the shapes of their workloads.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as Search from "../../../src/harness/search/Search.ts"
import { txnListAppend } from "../../../src/harness/workload/TxnListAppend.ts"
import { uniqueIds } from "../../../src/harness/workload/UniqueIds.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Raft from "../../tools/search/Raft.ts"
import { counterexampleOf } from "./Subjects.ts"

const workload = txnListAppend()
const electionMs = 150

/** With this seed, both bugs show within 30 runs. `npm run bench -- search --raft` tries others. */
const seed = 12_001

it.effect.each(Raft.bugs)("a search finds Raft's bug %s, with a script that the correct Raft passes", (bug) =>
  Effect.gen(function* () {
    const subject = { parts: Raft.parts({ bug, electionMs }), workload }
    const { kind, script } = yield* counterexampleOf(
      Search.search({ ...subject, nemesis: ["partition", "crash", "pause"], runs: 200, seed, shrinkRuns: 30 })
    )
    assert.strictEqual((yield* counterexampleOf(Search.replay({ ...subject, script }))).kind, kind)
    yield* Search.replay({ parts: Raft.parts({ electionMs }), workload, script })
  })
)

const joinsNameAndCounter = (separator: string) =>
  Component.layer({
    name: "ids",
    requests: Message.union(Message.body("generate", {})),
    sends: Message.union(Message.body("generate_ok", { id: Schema.String })),
    initial: 0,
    step: (count: number, input, { self }) =>
      input._tag === "Received"
        ? [count + 1, [{ _tag: "Reply", body: { type: "generate_ok" as const, id: `${self}${separator}${count}` } }]]
        : [count, []]
  })

it.effect("a search finds that ids made of a name and a counter need a separator", () =>
  Effect.gen(function* () {
    const { kind, script } = yield* counterexampleOf(
      Search.search({ parts: joinsNameAndCounter(""), workload: uniqueIds, runs: 20 })
    )
    assert.strictEqual(kind, "duplicate-id")
    assert.lengthOf(script.requests, 12)
    yield* Search.replay({ parts: joinsNameAndCounter("-"), workload: uniqueIds, script })
  })
)

/**
 * Clients accept and refuse the same replies as Maelstrom's.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type { Operation } from "../../../src/harness/history/History.ts"
import { broadcast } from "../../../src/harness/workload/Broadcast.ts"
import { gSet } from "../../../src/harness/workload/GSet.ts"
import { kafka } from "../../../src/harness/workload/Kafka.ts"
import { txnListAppend } from "../../../src/harness/workload/TxnListAppend.ts"
import { txnRwRegister } from "../../../src/harness/workload/TxnRwRegister.ts"
import type { Workload } from "../../../src/harness/workload/Workload.ts"
import { workloads } from "../../../src/harness/workload/Workloads.ts"
import { assertMentions } from "../../Mentions.ts"
import * as Stubs from "../drivers/Stubs.ts"
import { acceptedExtras, refusedExtras, type Row, rows } from "./ReplyTable.ts"

/** The JSON of a reply's body, for the `msg_id` of its request. */
type Body = (id: number | undefined) => string

const body =
  (type: string, ...fields: ReadonlyArray<string>): Body =>
  (id) =>
    `{${[`"type":"${type}"`, `"in_reply_to":${id}`, ...fields].filter((field) => field !== "").join()}}`

/** Sends a request to a node that answers it with this body. Returns how it ended; a failed setup counts as `fail`. */
const endingOf = ({ request, workload }: Pick<Row, "request" | "workload">, answer: Body) =>
  workloads[workload](<Op extends Operation>(make: () => Workload<Op>) =>
    Effect.gen(function* () {
      const stub: Stubs.Stub =
        ({ reply, send }) =>
        (message) => {
          const { msg_id, type } = message.body
          if (type === request.type) send(message.src, answer(msg_id))
          else reply(message, type === "poll" ? { msgs: { k: [[0, 1]] } } : {})
        }
      const run = yield* Stubs.start(make(), stub, { node_count: 1, time_limit: 0, quiet: 60_000 })
      if (request.type === "init" || request.type === "topology") {
        return (yield* run.history).failures?.length === 0 ? "ok" : "fail"
      }
      // A client commits after a poll, as part of that operation.
      const asked = request.type === "commit_offsets" ? { type: "poll", offsets: { k: 0 } } : request
      yield* run.ask("n0", asked)
      yield* run.advance(20_000)
      return (yield* run.history).operations[0]?.ending ?? assert.fail("no operation")
    }).pipe(Effect.scoped)
  )

const assertAccepts = Effect.fnUntraced(function* (
  row: Pick<Row, "request" | "workload">,
  isAccepted: boolean,
  answers: ReadonlyArray<Body>
) {
  for (const answer of answers) assert.strictEqual((yield* endingOf(row, answer)) === "ok", isAccepted, answer(1))
})

describe.each(rows)("the reply to $request.type in $workload", (row) => {
  const type = `${row.request.type}_ok`
  const [typical] = row.accepted

  it.effect("a reply is accepted if Maelstrom accepts it", () =>
    assertAccepts(row, true, [
      ...row.accepted.map((fields) => body(type, fields)),
      ...acceptedExtras.map((extra) => body(type, typical, extra))
    ])
  )

  it.effect("a reply is refused if Maelstrom refuses it, or if the checker needs an integer beyond 2^53 from it", () =>
    assertAccepts(row, false, [
      ...[...row.refused, ...(row.stricter ?? [])].map((fields) => body(type, fields)),
      ...refusedExtras.map((extra) => body(type, typical, extra)),
      body(row.request.type, typical),
      body("error", '"code":11'),
      ...['"1"', "1.0", "null", "99"].map(
        (id): Body =>
          () =>
            body(type, typical)(0).replace(":0", `:${id}`)
      )
    ])
  )
})

describe("the reply to init", () => {
  const row = { workload: "echo", request: { type: "init" } } as const

  it.effect("the reply to init may have any fields, but must be init_ok", () =>
    Effect.andThen(
      assertAccepts(
        row,
        true,
        ["", '"node_id":"n0"', ...acceptedExtras, ...refusedExtras].map((fields) => body("init_ok", fields))
      ),
      assertAccepts(row, false, [body("init"), body("error", '"code":11'), () => '{"type":"init_ok"}'])
    )
  )

  it.effect("the verdict says which fields topology_ok may have", () =>
    Effect.gen(function* () {
      const { verdict } = yield* Stubs.run(
        broadcast,
        ({ reply }) =>
          (message) =>
            reply(message, { topology: {} })
      )
      assert.isFalse(verdict.valid)
      assertMentions(verdict.problems[0], "n0", "topology_ok", "in_reply_to", "msg_id")
    })
  )
})

describe("errors", () => {
  const updates = rows.filter(({ request }) => !["topology", "read", "list_committed_offsets"].includes(request.type))

  it.effect.each(updates)(
    "$request.type in $workload counts as failed only after a definite error, and an add never does",
    (row) =>
      Effect.gen(function* () {
        for (const code of [1, 10, 11, 12, 14, 20, 21, 22, 30]) {
          // Maelstrom's clients of sets and counters do not catch errors.
          const expected = row.request.type === "add" ? "info" : "fail"
          assert.strictEqual(yield* endingOf(row, body("error", `"code":${code}`, '"more":1')), expected, `${code}`)
        }
        for (const fields of ["", ...["0", "13", "1000", "11.0", '"11"', "null"].map((code) => `"code":${code}`)]) {
          assert.strictEqual(yield* endingOf(row, body("error", fields)), "info", fields)
        }
      })
  )
})

describe("null for an empty list", () => {
  it.effect("a node that reads an empty set as null is valid and fully available", () =>
    Effect.gen(function* () {
      const stub: Stubs.Stub = ({ reply }) => {
        const values: Array<unknown> = []
        return (message) => {
          if (message.body.type === "add") values.push(message.body["element"])
          reply(message, message.body.type === "read" ? { value: values.length === 0 ? null : values } : {})
        }
      }
      const run = yield* Stubs.start(gSet, stub, { node_count: 1, availability: 1 })
      yield* run.ask("n0", { type: "read" })
      const { history, verdict } = yield* run.report
      assert.deepStrictEqual(history.operations[0]?.reply, { type: "read_ok", value: [] })
      assert.isTrue(verdict.valid && verdict.complete)
    })
  )
})

describe("the micro-operations of a reply", () => {
  type Steps = ReadonlyArray<ReadonlyArray<unknown>>
  const mistakes: ReadonlyArray<{ what: string; change: (steps: Steps) => Steps | null }> = [
    { what: "has none", change: () => null },
    { what: "omits the writes", change: (steps) => steps.filter(([f]) => f === "r") },
    { what: "omits the last of four", change: (steps) => steps.slice(0, 3) },
    { what: "repeats them", change: (steps) => [...steps, ...steps] },
    { what: "reverses them", change: (steps) => steps.toReversed() },
    { what: "has other keys", change: (steps) => steps.map(([f, key, value]) => [f, `${key}`, value]) },
    { what: "omits the written values", change: (steps) => steps.map(([f, key]) => [f, key, null]) },
    { what: "turns writes into reads", change: (steps) => steps.map(([, key]) => ["r", key, null]) }
  ]
  const options = { consistencyModels: ["read-uncommitted"] } as const
  const verdicts = (change: (steps: Steps) => Steps | null) => {
    const stub: Stubs.Stub =
      ({ reply }) =>
      (message) =>
        reply(message, Array.isArray(message.body["txn"]) ? { txn: change(message.body["txn"]) } : {})
    return Effect.all([
      Effect.map(Stubs.run(txnRwRegister(options), stub), ({ verdict }) => verdict),
      Effect.map(Stubs.run(txnListAppend(options), stub), ({ verdict }) => verdict)
    ])
  }

  it.effect.each(mistakes)("a reply that $what is invalid under the weakest model", ({ change }) =>
    Effect.gen(function* () {
      for (const verdict of yield* verdicts(change)) {
        assert.isFalse(verdict.valid)
        assert.include(verdict.signature ?? [], "wrong-steps")
      }
    })
  )

  it.effect("a reply with the micro-operations of its request is no anomaly", () =>
    Effect.gen(function* () {
      for (const verdict of yield* verdicts((steps) => steps)) assert.isTrue(verdict.valid, verdict.problems.join())
    })
  )
})

describe("late replies", () => {
  /** Answers the first request of this type after the client's timeout. */
  const lateTo =
    (type: string, fields: object): Stubs.Stub =>
    ({ after, reply }) => {
      let count = 0
      return (message) => {
        const isSame = message.body.type === type
        const answer = () => reply(message, isSame ? fields : {})
        if (isSame && count++ === 0) after(6000, answer)
        else answer()
      }
    }
  const silences = <Op extends Operation>(workload: Workload<Op>, type: string, fields: object) =>
    Effect.map(Stubs.run(workload, lateTo(type, fields), { node_count: 1, rate: 100 }), ({ history }) => [
      history.operations.filter(({ completed, invoked }) => completed - invoked > 4999).length > 0,
      history.silences?.length
    ])

  it.effect(
    "a node is ignored after a late reply only if Maelstrom would have replaced the client that timed out",
    () =>
      Effect.gen(function* () {
        assert.deepStrictEqual(yield* silences(broadcast, "read", { messages: [] }), [true, 0])
        assert.deepStrictEqual(yield* silences(kafka(), "list_committed_offsets", { offsets: {} }), [true, 0])
        assert.deepStrictEqual(yield* silences(broadcast, "broadcast", {}), [true, 1])
        assert.deepStrictEqual(yield* silences(gSet, "read", { value: [] }), [true, 1])
      })
  )
})

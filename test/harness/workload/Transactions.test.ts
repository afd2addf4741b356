/** The schemas that the transaction workloads export. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import * as TxnListAppend from "../../../src/harness/workload/TxnListAppend.ts"
import * as TxnRwRegister from "../../../src/harness/workload/TxnRwRegister.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"

const lists = Handler.layer({
  request: TxnListAppend.Txn,
  sends: [TxnListAppend.TxnOk],
  handle: ({ txn }, { reply }) => Effect.succeed([reply({ type: "txn_ok", txn })])
})
const registers = Handler.layer({
  request: TxnRwRegister.Txn,
  sends: [TxnRwRegister.TxnOk],
  handle: ({ txn }, { reply }) => Effect.succeed([reply({ type: "txn_ok", txn })])
})

it.effect.each([
  { name: "txn-list-append", parts: lists, write: "append", otherWrite: "w" },
  { name: "txn-rw-register", parts: registers, write: "w", otherWrite: "append" }
])("a handler with the schemas of $name takes $write, and refuses $otherWrite", ({ otherWrite, parts, write }) =>
  Effect.gen(function* () {
    const { ask } = yield* TestCluster
    const txn = [
      ["r", 1, null],
      [write, 1, 2]
    ]
    assert.deepInclude(yield* ask("n0", { type: "txn", txn }), { type: "txn_ok", txn })
    assert.deepInclude(yield* ask("n0", { type: "txn", txn: [[otherWrite, 1, 2]] }), { type: "error", code: 12 })
  }).pipe(Effect.provide(TestCluster.layer(parts, { nodes: 1, seed: 1 })))
)

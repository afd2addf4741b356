/**
 * The node list is parsed correctly, whether or not it is the shared one.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import * as NodeListCache from "../../../src/harness/world/nodes/NodeListCache.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Message from "../../../src/node/protocol/Message.ts"

const Note = Message.body("note", { node_ids: Schema.Unknown, about: Schema.Unknown })

const namesOf = (count: number): ReadonlyArray<string> =>
  Array.from({ length: count }, (_, index) => (index === 7 ? 'n"7]' : `n${index}`))

const names = namesOf(2000)
const read = NodeListCache.reader(names)({ init: Message.Init, note: Note })
const list = `[${names.map((name) => JSON.stringify(name)).join(", ")}]`

/** Parses a line with this body. */
const message = (body: string): object => {
  const reading = read(`{"src": "c1", "dest": "n1", "body": ${body}}`)
  return reading._tag === "Received" ? reading.message : reading
}

describe("NodeListCache", () => {
  it("an init with the shared list of nodes is read like any other, and all share the list", () => {
    const init = message(`{"type": "init", "node_id": "n1", "node_ids": ${list}, "msg_id": 1}`)
    assert.deepStrictEqual(init, { type: "init", node_id: "n1", node_ids: names })
    const other = message(`{"type": "init", "node_id": "n2", "node_ids": ${list}, "msg_id": 1}`)
    assert.strictEqual(Reflect.get(init, "node_ids"), Reflect.get(other, "node_ids"))
  })

  it.effect("the nodes of a simulated cluster share one node list", () => {
    const lists = new Set<ReadonlyArray<string>>()
    const parts = Handler.layer({
      request: Message.body("ping", {}),
      sends: [Message.body("ping_ok", {})],
      handle: (_, { nodes, reply }) =>
        Effect.as(
          Effect.sync(() => lists.add(nodes)),
          [reply({ type: "ping_ok" })]
        )
    })
    return Effect.gen(function* () {
      const { ask } = yield* TestCluster
      for (const node of ["n0", "n1"]) yield* ask(node, { type: "ping" })
      assert.deepStrictEqual([...lists], [["n0", "n1"]])
    }).pipe(Effect.provide(TestCluster.layer(parts, { nodes: 2, seed: 1 })))
  })

  it.each([
    ["is longer", `${list.slice(0, -1)}, "x"]`, [...names, "x"]],
    ["has another last name", `${list.slice(0, -3)}x"]`, [...names.slice(0, -1), "n199x"]],
    ["follows the shared one", `${list}, "node_ids": ["n1"]`, ["n1"]],
    ["has other white space", `${list.slice(0, -1)} ]`, names]
  ])("a node list that %s is parsed normally", (_, other, expected) => {
    const init = message(`{"type": "init", "node_id": "n1", "node_ids": ${other}, "msg_id": 1}`)
    assert.deepStrictEqual(init, { type: "init", node_id: "n1", node_ids: expected })
  })

  it("a message that has the shared node list elsewhere is parsed normally", () => {
    const note = message(
      `{"type": "note", "about": {"type": "init", "node_id": "n1", "node_ids": ${list}}, "node_ids": 1}`
    )
    assert.deepStrictEqual(note, {
      type: "note",
      about: { type: "init", node_id: "n1", node_ids: names },
      node_ids: 1
    })
  })

  it("an unsafe integer is still rejected in a message with the shared node list", () => {
    const refused = message(
      `{"type": "init", "node_id": "n1", "node_ids": ${list}, "x": 9007199254740993, "msg_id": 1}`
    )
    assert.deepInclude(refused, { _tag: "Refused", text: "init: x: the integer is beyond ±(2^53 − 1)" })
  })
})

/**
 * The list of all nodes is read as it is, whether or not the last `init` had the same one.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Schema from "effect/Schema"
import * as Message from "../../src/protocol/Message.ts"
import * as Roll from "../../src/protocol/Roll.ts"
import * as Wire from "../../src/protocol/Wire.ts"

const Note = Message.body("note", { node_ids: Schema.Unknown, about: Schema.Unknown })
const read = Wire.reader({ init: Message.Init, note: Note })

const namesOf = (count: number): ReadonlyArray<string> =>
  Array.from({ length: count }, (_, place) => (place === 7 ? 'n"7]' : `n${place}`))

const names = namesOf(2000)
const list = `[${names.map((name) => JSON.stringify(name)).join(", ")}]`

/** The message that a line is read as, when the list above was the latest. */
const message = (body: string): object => {
  Roll.share(names)
  const reading = read(`{"src": "c1", "dest": "n1", "body": ${body}}`)
  return reading._tag === "Received" ? reading.message : reading
}

describe("Roll", () => {
  it("an init with the latest list of nodes is read like any other, and all share the list", () => {
    const init = message(`{"type": "init", "node_id": "n1", "node_ids": ${list}, "msg_id": 1}`)
    assert.deepStrictEqual(init, { type: "init", node_id: "n1", node_ids: names })
    assert.strictEqual(Roll.share([...names]), Roll.share(names))
  })

  it.each([
    ["is longer", `${list.slice(0, -1)}, "x"]`, [...names, "x"]],
    ["has another last name", `${list.slice(0, -3)}x"]`, [...names.slice(0, -1), "n199x"]],
    ["comes behind the latest one", `${list}, "node_ids": ["n1"]`, ["n1"]],
    ["has other white space", `${list.slice(0, -1)} ]`, names]
  ])("a list of nodes that %s is read as it is", (_, other, expected) => {
    const init = message(`{"type": "init", "node_id": "n1", "node_ids": ${other}, "msg_id": 1}`)
    assert.deepStrictEqual(init, { type: "init", node_id: "n1", node_ids: expected })
  })

  it("a message that has the latest list of nodes elsewhere is read as it is", () => {
    const note = message(
      `{"type": "note", "about": {"type": "init", "node_id": "n1", "node_ids": ${list}}, "node_ids": 1}`
    )
    assert.deepStrictEqual(note, {
      type: "note",
      about: { type: "init", node_id: "n1", node_ids: names },
      node_ids: 1
    })
  })

  it("an integer that a float does not hold is refused in a message with the latest list of nodes", () => {
    const refused = message(
      `{"type": "init", "node_id": "n1", "node_ids": ${list}, "x": 9007199254740993, "msg_id": 1}`
    )
    assert.deepInclude(refused, { _tag: "Refused", text: "init: x: the integer is beyond ±(2^53 − 1)" })
  })
})

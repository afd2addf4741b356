/**
 * The format of messages on a node's stdin.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Input from "../../../../src/harness/drivers/process/Input.ts"

describe("Input", () => {
  it("whitespace is removed between members, but kept in strings", () => {
    const text = '{"src": "c1", "dest": "n0", "body": {"type": "echo", "echo": "a  \\" , b\\\\", "msg_id": 1}}'
    assert.strictEqual(
      Input.formatLine(7, "c1", "n0", text),
      '{"id":7,"src":"c1","dest":"n0","body":{"type":"echo","echo":"a  \\" , b\\\\","msg_id":1}}'
    )
  })

  it("members are in Maelstrom's order, with a single id, however the sender printed them", () => {
    const text = '{"body": {"type": "note", "of": {"at": [1]}}, "dest": "n1", "id": 3, "src": "n0"}'
    assert.strictEqual(
      Input.formatLine(8, "n0", "n1", text),
      '{"id":8,"src":"n0","dest":"n1","body":{"type":"note","of":{"at":[1]}}}'
    )
  })

  it("a key that is printed twice arrives once, with its last value, as under Maelstrom", () => {
    const text =
      '{"src":"n0","dest":"n1","body":{"type":"Note","msg_id":null,"at":1766183580123456789,"type":"note","msg_id":1.0}}'
    assert.strictEqual(
      Input.formatLine(0, "n0", "n1", text),
      '{"id":0,"src":"n0","dest":"n1","body":{"type":"note","msg_id":1.0,"at":1766183580123456789}}'
    )
  })

  it("large integers and decimals keep their digits", () => {
    const text = '{"src":"n0","dest":"n1","body":{"type":"note","at":1766183580123456789,"share":1.0}}'
    assert.strictEqual(Input.formatLine(0, "n0", "n1", text), `{"id":0,${text.slice(1)}`)
  })
})

/**
 * Messages as programs read them.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Input from "../../../../src/harness/drivers/process/Input.ts"

describe("Input", () => {
  it("a message has no spaces between its members, and those in its strings stay", () => {
    const text = '{"src": "c1", "dest": "n0", "body": {"type": "echo", "echo": "a  \\" , b\\\\", "msg_id": 1}}'
    assert.strictEqual(
      Input.line(7, "c1", "n0", text),
      '{"id":7,"src":"c1","dest":"n0","body":{"type":"echo","echo":"a  \\" , b\\\\","msg_id":1}}'
    )
  })

  it("a message has its members in one order, and one id, however a node has printed it", () => {
    const text = '{"body": {"type": "tell", "of": {"at": [1]}}, "dest": "n1", "id": 3, "src": "n0"}'
    assert.strictEqual(
      Input.line(8, "n0", "n1", text),
      '{"id":8,"src":"n0","dest":"n1","body":{"type":"tell","of":{"at":[1]}}}'
    )
  })

  it("large and broken numbers keep their digits", () => {
    const text = '{"src":"n0","dest":"n1","body":{"type":"tell","at":1766183580123456789,"share":1.0}}'
    assert.strictEqual(Input.line(0, "n0", "n1", text), `{"id":0,${text.slice(1)}`)
  })
})

/**
 * The invariants of every node, on handwritten steps.
 */
import { assert, describe, it } from "@effect/vitest"
import type { Part, Resolved } from "../../../src/node/runtime/contract/Registry.ts"
import * as State from "../../../src/node/runtime/step/State.ts"
import type { Turn } from "../../../src/node/runtime/step/Turn.ts"
import { minCallId } from "../../../src/node/protocol/CallIds.ts"
import type { Outgoing } from "../../../src/node/protocol/Wire.ts"
import * as Invariants from "../../../src/harness/world/nodes/Invariants.ts"
import { assertEachMentions } from "../../Mentions.ts"

const hello = (msg_id: number, rest: Partial<Outgoing> = {}): Outgoing => ({
  src: "n0",
  dest: "n1",
  body: { type: "hello" },
  in_reply_to: undefined,
  msg_id,
  ...rest
})

const turn = (messages: ReadonlyArray<Outgoing>): Turn => ({ messages, counts: [], actions: [] })

const resolved = (parts: ReadonlyArray<Part>): Resolved => ({
  parts,
  byType: new Map(),
  observers: [],
  read: () => assert.fail("nothing is decoded")
})

const awake: State.State = {
  ...State.initial,
  identity: { self: "n0", nodes: ["n0", "n1"] },
  awake: 1000,
  nextId: 5
}

/** The violations of a step in which n0, which may write to n1 and c1, sends these messages. */
const violations = (messages: ReadonlyArray<Outgoing>, after: Partial<State.State> = {}) =>
  Invariants.violations(awake, turn(messages), { ...awake, nextId: awake.nextId + messages.length, ...after }, (name) =>
    ["n0", "n1", "c1"].includes(name)
  )

describe("the invariants of a step", () => {
  it("a step is valid if it sends nothing, or messages with consecutive ids to nodes and earlier senders", () => {
    assert.deepStrictEqual(violations([]), [])
    assert.deepStrictEqual(violations([hello(5), hello(6, { dest: "c1" })]), [])
  })

  it("skipping a message id is a violation", () => {
    assert.deepStrictEqual(violations([hello(5), hello(7)], { nextId: 7 }), ["hello to n1 has msg_id 7 instead of 6"])
  })

  it("reusing a message id is a violation", () => {
    assert.deepStrictEqual(violations([hello(5), hello(5, { dest: "c1", in_reply_to: 1 })]), [
      "hello to c1 has msg_id 5 instead of 6"
    ])
  })

  it("call ids that are not consecutive are a violation", () => {
    const calls = [minCallId + 8, minCallId + 9, minCallId + 8].map((id) => hello(id))
    assert.deepStrictEqual(violations(calls, { nextId: 5 }), [
      `hello to n1 has msg_id ${minCallId + 8} instead of ${minCallId + 10}`
    ])
  })

  it.each([
    { nextId: 5, why: "does not advance although a message was sent" },
    { nextId: 7, why: "skips one" }
  ])("a violation is reported if the next message id $why", ({ nextId }) => {
    assert.deepStrictEqual(violations([hello(5)], { nextId }), [`the node goes on with msg_id ${nextId} instead of 6`])
  })

  it("sending a message to the node itself is a violation", () => {
    assert.deepStrictEqual(violations([hello(5, { dest: "n0" })]), ["hello to n0 was sent to the node itself"])
  })

  it("sending anything but a reply before the first message other than init is a violation", () => {
    assertEachMentions(violations([hello(5)], { awake: undefined }), ["hello", "n1", "init"])
    assert.deepStrictEqual(violations([hello(5, { in_reply_to: 1 })], { awake: undefined }), [])
  })

  it("sending anything but a reply to an unknown name is a violation", () => {
    assertEachMentions(violations([hello(5, { dest: "c7" })]), ["hello", "c7", "seq-kv,lin-kv,lww-kv,lin-tso"])
    assert.deepStrictEqual(violations([hello(5, { dest: "c7", in_reply_to: 1 })]), [])
  })

  it("the violations of each part are included, with its name", () => {
    const part = (name: string, broken: ReadonlyArray<string>): Part => ({
      name,
      requests: {},
      override: false,
      receive: (slices) => ({ _tag: "Stepped", slices, outputs: [] }),
      hooks: undefined,
      violations: (before, after) => {
        assert.deepStrictEqual([before, after], [awake.slices, awake.slices])
        return broken
      }
    })
    const parts = resolved([part("a", []), part("b", ["it shrank", "it forgot"])])
    assert.deepStrictEqual(
      Invariants.checkComponents(awake, awake, parts).map(({ text }) => text),
      ["b: it shrank", "b: it forgot"]
    )
  })
})

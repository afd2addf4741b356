/** What the findings of `kafka` say about the order of two messages. */
import { assert, it } from "@effect/vitest"
import { kafka } from "../../../src/harness/workload/Kafka.ts"
import { Script } from "./evidence/Script.ts"

/** One client sends the messages 0 and 1, which get these offsets, and then polls these messages. */
const textOf = (kind: string, offsets: ReadonlyArray<number>, polled: ReadonlyArray<number>) => {
  const script = new Script()
  offsets.forEach((offset, msg) =>
    script.ask("n0", { type: "send", key: "k", msg }, { type: "send_ok", offset }, [10 * msg, 10 * msg + 1])
  )
  const msgs = { k: polled.map((msg) => [offsets[msg] ?? 0, msg]) }
  script.ask("n0", { type: "poll", offsets: { k: 0 } }, { type: "poll_ok", msgs }, [30, 31])
  const operations = script.history().operations.map((operation) => ({ ...operation, client: "c0" }))
  return script.report(kafka(), { operations }).verdict.findings?.find((finding) => finding.kind === kind)?.text
}

it.each([
  { kind: "nonmonotonic-send", offsets: [1, 0], polled: [] },
  { kind: "int-nonmonotonic-poll", offsets: [1, 0], polled: [0, 1] },
  { kind: "lost-write", offsets: [0, 1], polled: [1] }
])("the finding $kind orders two messages only if their offsets differ", ({ kind, offsets, polled }) => {
  assert.match(textOf(kind, offsets, polled) ?? "", /before|went on/)
  assert.include(textOf(kind, [0, 0], polled), "same offset")
})

it("a message that is polled twice is not said to share its offset", () => {
  assert.include(textOf("int-nonmonotonic-poll", [0], [0, 0]), "again")
})

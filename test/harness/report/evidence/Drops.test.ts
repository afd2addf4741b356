/** The notes on dropped messages are whole sentences, whatever the number and the type of the messages. */
import { assert, it } from "@effect/vitest"
import { broadcast } from "../../../../src/harness/workload/Broadcast.ts"
import { assertMentions } from "../../../Mentions.ts"
import { evidenceOf, lost, Script } from "./Script.ts"

it.each([
  { type: "", drops: 1, facts: ["the message that n0"] },
  { type: "share", drops: 2, facts: ["the share that n0", "was 1 more", "21 ms"] },
  { type: "share", drops: 3, facts: ["were 2 more", "22 ms"] }
])("the note on $drops dropped messages of type $type has a noun, and a verb that fits", ({ drops, facts, type }) => {
  const script = new Script().ask("n0", { type: "broadcast", message: 7 }, { type: "broadcast_ok" }, [10, 11])
  for (let at = 20; at < 20 + drops; at++) script.send("n0", "n1", { type, message: 7 }, at, lost(at))
  script.ask("n1", { type: "read" }, { type: "read_ok", messages: [] }, [900, 901])
  assertMentions(evidenceOf(script.report(broadcast), "lost").notes.join("\n"), ...facts)
})

it.each([
  { messages: [7], isHeld: true },
  { messages: "[7]", isHeld: false }
])(
  "a note says that no field holds a value only if that is so: the lost messages have $messages",
  ({ isHeld, messages }) => {
    const script = new Script().ask("n0", { type: "broadcast", message: 7 }, { type: "broadcast_ok" }, [10, 11])
    for (const dest of ["n1", "n2"]) script.send("n0", dest, { type: "share", messages }, 10, lost(10))
    script.ask("n1", { type: "read" }, { type: "read_ok", messages: [7] }, [900, 901])
    script.ask("n2", { type: "read" }, { type: "read_ok", messages: [] }, [902, 903])
    const notes = evidenceOf(script.report(broadcast), "lost").notes.join("\n")
    assertMentions(notes, "how 7 spread")
    assert.strictEqual(notes.includes("no field"), !isHeld)
  }
)

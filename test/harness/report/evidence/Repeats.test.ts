/** What a report says of a node that repeats a value in its reads, or its answer to `init`. */
import { assert, it } from "@effect/vitest"
import { account } from "../../../../src/harness/report/TextReport.ts"
import { broadcast } from "../../../../src/harness/workload/Broadcast.ts"
import { assertEachMentions, assertMentions } from "../../../Mentions.ts"
import { evidenceOf, Script } from "./Script.ts"

/**
 * The value 7 is delivered to n1 several times. An early read of n1 lists it twice, and its last read `listed` times.
 */
const scriptOf = (deliveries: number, listed: number) => {
  const script = new Script().ask("n0", { type: "broadcast", message: 7 }, { type: "broadcast_ok" }, [9, 10])
  const read = (node: string, count: number, at: number) =>
    script.ask(node, { type: "read" }, { type: "read_ok", messages: Array(count).fill(7) }, [at, at + 1])
  for (let index = 0; index < deliveries; index++) script.send("n0", "n1", { type: "share", message: 7 }, 20 + index)
  if (listed > 1) read("n1", 2, 100)
  for (const node of ["n0", "n1", "n2"]) read(node, node === "n1" ? listed : 1, 900)
  return script
}

it.each([
  [2, 2, "twice", true],
  [5, 5, "5 times", true],
  [2, 104, "104 times", false],
  [5, 2, "twice", false]
])(
  "%d deliveries are blamed only if a read that lists a value %d times fits",
  (deliveries, listed, times, isBlamed) => {
    const report = scriptOf(deliveries, listed).report(broadcast)
    assertMentions(report.verdict.findings?.find(({ kind }) => kind === "duplicated")?.text, "7", times, "n1")
    assertEachMentions(
      evidenceOf(report, "duplicated").notes,
      ...(isBlamed ? [["n1", listed > 2 ? `${listed} copies` : "twice"]] : [])
    )
  }
)

it.each([
  ["c8", true],
  ["c9", false]
])("a further init_ok is a warning only if it goes to the client of the first: %s", (client, warns) => {
  const initOk = { type: "init_ok", in_reply_to: 1 }
  const report = scriptOf(1, 1).send("n2", "c8", initOk, 1).send("n2", client, initOk, 500).report(broadcast)
  assert.strictEqual(/second-init-ok.*n2.*500 ms/s.test(account(report, { evidence: true }).join(" ")), warns)
  assert.isTrue(report.verdict.valid === true && report.verdict.complete)
})

/** A finding gives no reason that happened after its operations. Each event is a reason if it happens in time. */
import { assert, it } from "@effect/vitest"
import type * as Report from "../../../../src/harness/checker/Report.ts"
import { Fault, type History } from "../../../../src/harness/history/History.ts"
import { page } from "../../../../src/harness/report/RunPage.ts"
import { account } from "../../../../src/harness/report/TextReport.ts"
import * as Workloads from "../../../../src/harness/workload/Workloads.ts"
import { assertMentions } from "../../../Mentions.ts"
import { evidenceOf, Script } from "./Script.ts"

const reportOf = (name: Workloads.Name, script: Script, rest: Partial<History> = {}) =>
  Workloads.workloads[name]((make) => script.report(make(), rest))

/** Two nodes give out the same offset, by 200 ms. */
const sameOffset = () =>
  new Script()
    .ask("n0", { type: "send", key: "k", msg: 1 }, { type: "send_ok", offset: 0 }, [10, 20])
    .ask("n1", { type: "send", key: "k", msg: 2 }, { type: "send_ok", offset: 0 }, [190, 200])

const crashAt = (from: number) => ({ faults: [{ fault: Fault.Amnesia({ nodes: ["n0"] }), from, to: from + 5 }] })
const withLoggedCrash = (at: number) =>
  reportOf("kafka", sameOffset(), { crashes: { n0: "KeyError" }, crashTimes: { n0: at } })

it.each<[string, string, RegExp, (at: number) => Report.Report]>([
  [
    "a node that is ignored",
    "inconsistent-offsets",
    /ignored n0/,
    (at) => reportOf("kafka", sameOffset(), { silences: [{ node: "n0", at, dest: "c77", type: "poll_ok" }] })
  ],
  ["a logged crash", "inconsistent-offsets", /KeyError/, withLoggedCrash],
  [
    "a crash of the node that had a value",
    "lost",
    /crashed/,
    (at) =>
      reportOf(
        "g-set",
        new Script()
          .ask("n0", { type: "add", element: 5 }, { type: "add_ok" }, [10, 20])
          .ask("n0", { type: "read" }, { type: "read_ok", value: [] }, [900, 901]),
        crashAt(at)
      )
  ],
  [
    "a crash of the node that counted",
    "wrong-sum",
    /crashed/,
    (at) =>
      reportOf(
        "g-counter",
        new Script()
          .ask("n0", { type: "add", delta: 5 }, { type: "add_ok" }, [10, 20])
          .ask("n0", { type: "read" }, { type: "read_ok", value: 0 }, [900, 901]),
        crashAt(at)
      )
  ]
])("%s is a reason for %s only if it comes before the finding's operations end", (_, kind, note, reportAt) => {
  assert.match(evidenceOf(reportAt(100), kind).notes.join(), note)
  assert.notMatch(evidenceOf(reportAt(2000), kind).notes.join(), note)
})

it("a reply without in_reply_to explains a timeout only if it came before the timeout", () => {
  const problemsAt = (at: number) => {
    const script = new Script().ask("n0", { type: "generate" }, undefined, [10, 200])
    return reportOf("unique-ids", script.send("n0", "c0", { type: "generate_ok" }, at)).verdict.problems.join()
  }
  assert.include(problemsAt(100), "in_reply_to")
  assert.notInclude(problemsAt(2000), "in_reply_to")
})

it("a crash that a node logs after the finding is a warning of its own, in the terminal and on the page", () => {
  const report = withLoggedCrash(2000)
  assertMentions(account(report, { evidence: true }).join("\n"), "inconsistent-offsets", "warning", "n0", "KeyError")
  assertMentions(page(report), "Warning", "n0", "KeyError")
})

/** No report prints a sentence twice. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { collect } from "../../../src/harness/report/evidence/Evidence.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import * as Workloads from "../../../src/harness/workload/Workloads.ts"
import { inOneLine } from "../../cli/CommandLine.ts"
import * as Proxy from "../checker/Proxy.ts"
import { Script } from "./evidence/Script.ts"

const countIn = (text: string, part: string): number => inOneLine(text).split(inOneLine(part)).length - 1

const wrongFields = { echo: "x", id: 1, offset: 0, messages: [], value: 3 }

const bugs: Record<string, Proxy.Options> = {
  exits: { fails: ({ count }) => count === 14 },
  "only sends errors": { bug: () => ({ type: "error", code: 13, text: "the disk is full" }) },
  "gives wrong answers": {
    bug: (reply) => ({ ...reply, ...Object.fromEntries(Object.entries(wrongFields).filter(([name]) => name in reply)) })
  }
}

it.effect.each(Object.entries(bugs))("if a node %s, no sentence of the report is printed twice", ([, options]) =>
  Effect.gen(function* () {
    for (const name of Workloads.names) {
      const { report } = yield* Proxy.run(name, { ...options, scenario: { rate: 30 } })
      const { findings = [], problems } = report.verdict
      const notes = collect(report.history, findings).flatMap((one) => one.notes)
      const text = account(report, { evidence: true }).join("\n")
      for (const sentence of [...problems, ...findings.map((one) => one.text), ...notes]) {
        assert.isAtMost(countIn(text, `${sentence} `), 1, `${name}: ${sentence}`)
      }
    }
  })
)

it("the error of a failed final read, and a message to an unknown name, are told once", () => {
  const script = new Script()
    .ask("n0", { type: "add", delta: 1 }, { type: "add_ok" }, [10, 20])
    .ask("n0", { type: "read" }, { type: "read_ok", value: 1 }, [900, 901])
    .ask("n1", { type: "read" }, { type: "error", code: 11, text: "the disk is full" }, [900, 901])
  const rest = { nodes: ["n0", "n1"], silences: [{ node: "n0", at: 30, dest: "c77", type: "add_ok" }] }
  const report = Workloads.workloads["g-counter"]((make) => script.report(make(), rest))
  for (const evidence of [true, false]) {
    const text = account(report, { evidence }).join("\n")
    // The evidence also lists the error among the messages, in quotes.
    assert.deepStrictEqual([countIn(text, " the disk is full"), countIn(text, "which does not exist")], [1, 1])
  }
})

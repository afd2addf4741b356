/**
 * Judging a storm of messages. Work is counted in readings of a message's fields, so a busy machine changes nothing.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Report from "../../../src/harness/checker/Report.ts"
import { Fault, type History } from "../../../src/harness/history/History.ts"
import { pageData } from "../../../src/harness/report/page/PageData.ts"
import { outline } from "../../../src/harness/report/Summary.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import { storms } from "./Storms.ts"

const countReadings = (storm: (typeof storms)[number], size: number): number => {
  let readings = 0
  const counting = { get: (target: object, name: string) => (readings++, Reflect.get(target, name)) }
  const history = storm.make(size)
  const report = storm.assess({
    ...history,
    transmissions: history.transmissions.map((one) => new Proxy<typeof one>(one, counting))
  })
  assert.isNotEmpty(report.verdict.signature)
  account(report, { evidence: true })
  outline(report)
  pageData(report, "")
  return readings
}

describe("judging a storm", () => {
  it.each(storms)("judging a history takes work that is linear in $name", (storm) => {
    assert.isBelow(countReadings(storm, 1000) / countReadings(storm, 250), 5)
  })

  it("a value lost to amnesia is found among 150,000 copies without overflowing the stack", () => {
    const [copies] = storms
    const fault = Fault.Amnesia({ nodes: ["n0", "n1", "n2"] })
    const history: History = { ...copies.make(150_000), faults: [{ fault, from: 800, to: 850 }] }
    const report = copies.assess(history)
    assert.lengthOf(Report.isBroadcast(report) ? report.forgotten : [], 1)
  })
})

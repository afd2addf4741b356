/**
 * The soak table keeps the rows of earlier soak runs.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Row from "../tools/soak/Row.ts"
import * as Table from "../tools/soak/Table.ts"

const row = (profile: string, faults: string, runs: string, healings = "1") => [
  profile,
  faults,
  runs,
  ...Row.header.slice(3).map((name) => (name === "healings" ? healings : "0"))
]

const rowsAfter = (...rows: ReadonlyArray<Row.Cells>) =>
  rows
    .reduce(Table.update, "before\n\n<!-- soak: npm run soak -->\n<!-- /soak -->\n\nafter\n")
    .split("\n")
    .filter((line) => line.startsWith("| "))
    .slice(2)
    .map((line) =>
      line
        .split(/ *\| */)
        .slice(1, 4)
        .join()
    )

describe("the soak table", () => {
  it("the soak table is in the order of the configurations, whichever finished first", () => {
    const rows = [row("fast", "all", "20"), row("frugal", "loss", "20"), row("default", "loss", "20")]
    assert.deepStrictEqual(rowsAfter(...rows), ["default,loss,20", "frugal,loss,20", "fast,all,20"])
  })

  it("a new row replaces the old one of its configuration, unless it has fewer runs", () => {
    const rows = [row("fast", "all", "20"), row("fast", "all", "1,000"), row("fast", "all", "200")]
    assert.deepStrictEqual(rowsAfter(...rows), ["fast,all,1,000"])
  })

  it("the soak table omits a row that says only that all its runs passed", () => {
    const failed = row("fast", "crash", "20", "0").with(Row.header.indexOf("failed"), "1")
    assert.deepStrictEqual(rowsAfter(row("fast", "loss", "20", "0"), failed), ["fast,crash,20"])
  })
})

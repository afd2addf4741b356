/**
 * The table of the soak keeps what other soaks have found.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Row from "../tools/soak/Row.ts"
import * as Table from "../tools/soak/Table.ts"

const row = (profile: string, faults: string, runs: string) => [
  profile,
  faults,
  runs,
  ...Row.head.slice(3).map(() => "0")
]

const rowsAfter = (...rows: ReadonlyArray<Row.Cells>) =>
  rows
    .reduce(Table.renew, "before\n\n<!-- soak: npm run soak -->\n<!-- /soak -->\n\nafter\n")
    .split("\n")
    .filter((line) => line.startsWith("| "))
    .slice(2)
    .map((line) =>
      line
        .split(/ *\| */)
        .slice(1, 4)
        .join()
    )

describe("the table of the soak", () => {
  it("the table of the soak has its rows in the order of the trials, whichever was done first", () => {
    const rows = [row("fast", "all", "20"), row("frugal", "loss", "20"), row("default", "loss", "20")]
    assert.deepStrictEqual(rowsAfter(...rows), ["default,loss,20", "frugal,loss,20", "fast,all,20"])
  })

  it("the table of the soak has the last row of each trial, but none of fewer runs", () => {
    const rows = [row("fast", "all", "20"), row("fast", "all", "1,000"), row("fast", "all", "200")]
    assert.deepStrictEqual(rowsAfter(...rows), ["fast,all,1,000"])
  })
})

/** The tail of a node's log. */
import { assert, it } from "@effect/vitest"
import { logTail } from "../../../src/harness/report/PlainText.ts"

it.each([[[]], [["exit status 1"]], [["", "Node.js v20.19.0"]]])(
  "a log's long last line is kept whole before the trailer %j, but an earlier line is cut",
  (trailer) => {
    const line = `No handler for ${"x".repeat(1000)} topology ${"x".repeat(1000)}`
    const [earlier = "", last] = logTail([line, line, ...trailer])
    assert.isBelow(earlier.length, 300)
    assert.strictEqual(last, line)
  }
)

it("a log's last line of a megabyte is cut", () => {
  assert.isBelow(logTail(["x".repeat(1_000_000)]).join().length, 5000)
})

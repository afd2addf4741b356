/**
 * How a line that is not a message is quoted.
 */
import { assert, it } from "@effect/vitest"
import { Output, OutputBudget } from "../../../../src/harness/drivers/process/Output.ts"

const padding = "x".repeat(500)

it.each([
  ["a Python constant", `{"src": "n0", "a": "${padding}", "done": True, "b": "${padding}"}`, '"done": True'],
  ["a missing comma", `{"src": "n0", "a": "${padding}", "one": 1 "two": 2, "b": "${padding}"}`, '1 "two"'],
  ["a field beside the body", `{"src": "n0", "dest": "c0", "body": {"a": "${padding}"}, "msg_id": 4}`, '"msg_id": 4']
])("the quote of a long invalid line keeps its mistake: %s", (_, line, mistake) => {
  const reasons: Array<string> = []
  const output = new Output(
    new OutputBudget(),
    () => undefined,
    (reason) => reasons.push(reason)
  )
  output.push(new TextEncoder().encode(`${line}\n`))
  assert.include(reasons[0], mistake)
  assert.isBelow(reasons.join().length, 300)
})

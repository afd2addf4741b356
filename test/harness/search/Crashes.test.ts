import { assert, it } from "@effect/vitest"
import { findException } from "../../../src/harness/search/Crashes.ts"

it.each([
  [
    "TypeError: no",
    ["Error: logged", 'throw new TypeError("no")', "TypeError: no", "    at f (a.js:1:1)", "Node.js v20"]
  ],
  ["Stale: 3", ["Traceback (most recent call last):", '  File "a.py", line 1', "    raise Stale(3)", "Stale: 3"]],
  ["panic: no", ["panic: no", "goroutine 1 [running]:", "main.main()"]],
  [undefined, ["Errors so far: 0"]]
])("the exception line of a crash is %s", (line, stderr) => {
  assert.strictEqual(findException(stderr), line)
})

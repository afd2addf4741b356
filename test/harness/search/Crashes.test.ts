import { assert, it } from "@effect/vitest"
import * as LogTail from "../../../src/harness/drivers/process/LogTail.ts"
import { findException } from "../../../src/harness/search/Crashes.ts"

it.each([
  [
    "TypeError: no",
    ["Error: logged", 'throw new TypeError("no")', "TypeError: no", "    at f (a.js:1:1)", "Node.js v20"]
  ],
  ["Stale: 3", ["Traceback (most recent call last):", '  File "a.py", line 1', "    raise Stale(3)", "Stale: 3"]],
  ["Timeout: n1", ["Error: logged", "Timeout: n1", "    at f (a.js:1:1)", "", "Node.js v20"]],
  ["error: Uncaught (in promise) Error: x", ["error: Uncaught (in promise) Error: x", "    at file:///a.ts:1:7"]],
  ["panic: no", ["panic: no", "goroutine 1 [running]:", "main.main()"]],
  [
    "ValueError: inner",
    [
      "  + Exception Group Traceback (most recent call last):",
      '  |   File "a.py", line 9, in <module>',
      "  | ExceptionGroup: unhandled errors in a TaskGroup (1 sub-exception)",
      "  +-+---------------- 1 ----------------",
      "    | ExceptionGroup: nested (1 sub-exception)",
      "    +-+---------------- 1 ----------------",
      "      | Traceback (most recent call last):",
      '      |   File "a.py", line 3, in handle',
      '      |     raise ValueError("inner")',
      "      | ValueError: inner",
      "      +------------------------------------"
    ]
  ],
  [
    "Stale: never raised",
    ['  |   File "a.py", line 9', "  | ExceptionGroup: g", "  +-+------ 1 ------", "    | Stale: never raised"]
  ],
  [
    "KeyError: 1",
    [
      '  File "a.py", line 1',
      "KeyError: 1",
      "Exception ignored in: <f>",
      '  File "b.py", line 2',
      "RuntimeError: closed"
    ]
  ],
  [
    "RangeError: inner",
    [
      "[AggregateError: All promises were rejected] {",
      "  [errors]: [",
      "    RangeError: inner",
      "        at f (a.js:1:1)",
      "  ]",
      "}"
    ]
  ],
  ["no key", ["thread 'main' panicked at src/main.rs:2:5:", "no key", "note: run with `RUST_BACKTRACE=1`"]],
  ['Exception in thread "main" Stale: 3', ['Exception in thread "main" Stale: 3', "\tat Main.main(Main.java:3)"]],
  ["a.rb:1:in `f': no (RuntimeError)", ["a.rb:1:in `f': no (RuntimeError)", "\tfrom a.rb:2:in `<main>'"]],
  [undefined, ["Errors so far: 0"]]
])("the exception line of a crash is %s", (line, stderr) => {
  assert.strictEqual(findException(stderr), line)
})

it("Go's reason for a crash outlasts the stacks of many goroutines", () => {
  const tails = LogTail.make(["n0"])
  const chunks = ["started\nfatal error: ", "concurrent map writes\n", "goroutine 7 [select]:\n".repeat(1000)]
  for (const chunk of chunks) tails.add("n0", Buffer.from(chunk))
  assert.strictEqual(findException(tails.all()["n0"] ?? []), "fatal error: concurrent map writes")
})

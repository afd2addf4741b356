/**
 * The crashes in logs, as the runtimes print them.
 */
import { assert, describe, it } from "@effect/vitest"
import * as LogTail from "../../../src/harness/drivers/process/LogTail.ts"

const chatter = "got a message\n".repeat(10_000)

/** Feeds a log in chunks of 7 bytes, between much else. */
const read = (log: string, after = "") => {
  const tails = LogTail.make(["n0"])
  const bytes = Buffer.from(log)
  tails.add("n0", Buffer.from(chatter), 0)
  for (let at = 0; at < bytes.length; at += 7) tails.add("n0", bytes.subarray(at, at + 7), 0)
  tails.add("n0", Buffer.from(after), 0)
  return tails
}

const chain = "\n\nCaused by:\n    0: decode the request\n    1: missing field `offsets`\n"
const frames = "   0: tokio::runtime::run\n             at /tokio/src/runtime/mod.rs:1:5\n".repeat(200)
const traceback = (file: string, error: string) =>
  `Traceback (most recent call last):\n  File "${file}", line 3, in f\n    g()\n  File "/usr/lib/python3.11/queue.py", line 9, in g\n${error}\n`

describe("a crash in a log", () => {
  it.each([
    [
      "thread 'main' panicked at src/main.rs:57:31: called `Option::unwrap()` on a `None` value",
      `\nthread 'main' (5058) panicked at src/main.rs:57:31:\ncalled \`Option::unwrap()\` on a \`None\` value\nstack backtrace:\n${frames}`
    ],
    ["thread 'w' panicked at 'größer', src/a.rs:2:5", "half a line thread 'w' panicked at 'größer', src/a.rs:2:5\n"],
    [
      "thread 'a' panicked at a.rs:1:1: step: decode the request: missing field `offsets`",
      `thread 'a' panicked at a.rs:1:1:\nstep${chain}thread 'b' panicked at b.rs:2:2:\nPoisonError\n`
    ],
    ["thread 'main' has overflowed its stack", "thread 'main' (1) has overflowed its stack\nfatal runtime error\n"],
    [
      "panic: nil map (/app/main.go:12)",
      "panic: nil map\n\ngoroutine 7 [running]:\npanic()\n\t/usr/go/src/runtime/panic.go:8 +0x1\nmain.f()\n\t/app/main.go:12 +0x1d\n"
    ],
    ...[
      ["log.Panicf({0x52?, 0x0?})", "/usr/local/go/src/log/log.go"],
      ["log.Panicf({0x52?, 0x0?})", "log/log.go"],
      ["go.uber.org/zap.(*Logger).Panic(0xc0)", "/go/pkg/mod/go.uber.org/zap@v1.27.0/logger.go"]
    ].map(([call, file]) => [
      "panic: no (/src/app/store/kv.go:68)",
      `panic: no\n\ngoroutine 7 [running]:\n${call}\n\t${file}:4 +0x1\nnode/store.(*Kv).Put(0x1)\n\t/src/app/store/kv.go:68 +0x1d\nmain.f()\n\t/src/app/main.go:12 +0x1d\n`
    ]),
    [
      "panic: no (/u/src/kv/store/s.go:2)",
      "panic: no\n\ngoroutine 7 [running]:\nkv/store.put()\n\t/u/src/kv/store/s.go:2 +0x1d\ncreated by kv/store.Start\n\t/u/src/kv/store/s.go:9 +0x1d\n"
    ],
    [
      "panic: no (/u/src/app/store/kv.go:68)",
      "panic: no\n\ngoroutine 7 [running]:\napp/store.Put(0x1)\n\t/u/src/app/store/kv.go:68 +0x1d\nmain.f()\n\t/u/src/app/cmd/main.go:12 +0x1d\n"
    ],
    [
      "KeyError: 1 (a.py:3)",
      `Exception in thread Thread-1 (gossip):\n${traceback("a.py", "KeyError: 1")}${traceback("b.py", "Logged")}`
    ],
    [
      "Stale (a.py:3)",
      `ERROR:asyncio:Task exception was never retrieved\nfuture: <Task>\n${traceback("a.py", "Stale")}`
    ],
    [
      "KeyError: 2 (a.py:3)",
      `Exception in callback gossip()\nhandle: <TimerHandle when=1 gossip()>\n${traceback("a.py", "KeyError: 2")}`
    ],
    [
      "no topology (src/main.rs:12)",
      "\x1b[31mThe application panicked (crashed).\x1b[0m\nMessage:  \x1b[36mno topology\x1b[0m\nLocation: \x1b[35msrc/main.rs\x1b[0m:12\n"
    ],
    [
      'Exception in thread "t" Failed: x, caused by Stale: 3 (at Main.f(Main.java:4))',
      'Exception in thread "t" Failed: x\n\tat Main.main(Main.java:9)\nCaused by: Stale: 3\n\tat java.base/List.get(List.java:1)\n\tat Main.f(Main.java:4)\n'
    ],
    [
      "Unhandled exception. A: x, caused by B: y (at N.F() in /N.cs:line 3)",
      "Unhandled exception. A: x\n ---> B: y\n   at N.F() in /N.cs:line 3\n"
    ],
    [
      "a.rb:1:in `f': no (RuntimeError)",
      "#<Thread:0x1 a.rb:1 run> terminated with exception:\na.rb:1:in `f': no (RuntimeError)\n"
    ]
  ])("the first uncaught error of a running process is kept, however much it logs afterwards: %s", (summary, log) => {
    const tails = read(log, chatter)
    assert.deepStrictEqual(tails.crashes([]), { n0: summary })
    assert.deepStrictEqual(tails.all()["n0"]?.slice(0, 3), [summary, "…", "got a message"])
  })

  it.each([
    ["Error: step: decode the request: missing field `offsets`", `Error: step${chain}`],
    [
      "Error: step: no key (src/main.rs:4:1)",
      `Error: step\n\nCaused by:\n    no key\n\nStack backtrace:\n${frames}      at ./src/main.rs:4:1\n`
    ],
    [
      "Error: step: no key (src/a.rs:5)",
      "Error: \n   0: \x1b[91mstep\x1b[0m\n   1: no key\n\nLocation:\n   src/a.rs:5\n"
    ],
    [
      "Failed, caused by KeyError: 1 (a.py:3)",
      `${traceback("old.py", "Logged")}${traceback("a.py", "KeyError: 1")}\nDuring handling of the above exception, another exception occurred:\n\n` +
        `${traceback("b.py", "Failed")}Exception ignored in: <f>\n${traceback("c.py", "RuntimeError: closed")}`
    ],
    ["Error: the log is corrupt", `${traceback("old.py", "KeyError: 1")}Error: the log is corrupt\n`],
    ["ValueError: no (a.py:3)", `Error: logged\n${traceback("a.py", "ValueError: no")}bye\n`],
    ["KeyError: 1 (a.py:3)", `${traceback("a.py", "KeyError: 1")}Exception ignored in: <f>\nBrokenPipeError: closed\n`],
    [
      "ValueError: inner (a.py:3)",
      '  + Exception Group Traceback (most recent call last):\n  |   File "a.py", line 9\n  | ExceptionGroup: g\n  +-+------ 1 ------\n' +
        '    | Traceback (most recent call last):\n    |   File "a.py", line 3, in f\n    | ValueError: inner\n    +------\n'
    ],
    [
      "Timeout: n1 (at f (a.js:1:1))",
      "Error: logged\nTimeout: n1\n    at node:fs:1\n    at f (a.js:1:1)\n\nNode.js v20\n"
    ],
    [
      "Error: x, caused by TypeError: y (at g (a.js:2:1))",
      "Error: x\n    at f (a.js:1:1) {\n  [cause]: TypeError: y\n      at g (a.js:2:1)\n}\n"
    ],
    [
      "[AggregateError: all] {, caused by RangeError: inner (at f (a.js:1:1))",
      "[AggregateError: all] {\n  [errors]: [\n    RangeError: inner\n        at f (a.js:1:1)\n  ]\n}\n"
    ]
  ])("the last error in a log is reported as a crash only if the process has exited: %s", (summary, log) => {
    assert.deepStrictEqual(read(log).crashes(["n0"]), { n0: summary })
    assert.isEmpty(read(log).crashes([]))
  })

  it("a log without an error reports no crash, and begins with an ellipsis only if it was truncated", () => {
    const tails = LogTail.make(["n0", "n1"])
    tails.add("n0", Buffer.from("Errors so far: 0\n"), 0)
    tails.add("n1", Buffer.from(`${chatter}bye\n`), 0)
    assert.isEmpty(tails.crashes(["n0", "n1"]))
    const { n0, n1 = [] } = tails.all()
    assert.deepStrictEqual([n0, n1[0], n1.at(-1)], [["Errors so far: 0"], "…", "bye"])
  })
})

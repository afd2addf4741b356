import { assert, describe, it } from "@effect/vitest"
import { detect } from "../../../../src/harness/drivers/lockstep/Kind.ts"

describe("the kind of a program", () => {
  it.each([
    ["#!/usr/bin/env node\n", "Node"],
    ["#!/usr/bin/env -S FOO=1 node --no-warnings\n", "Node"],
    ["#!/usr/bin/python3.11 -u\n", "Python"],
    ["#!/usr/bin/python3 -uI\n", "Unsupported"],
    ["\0asm\u0001", "WebAssembly"],
    ["\u007FELF\0", "Unsupported"],
    ["#!/usr/bin/env ruby\n", "Unsupported"],
    ["print(1)\n", "Unsupported"]
  ])("a program whose file begins with %j is detected as %s", (head, kind) =>
    assert.strictEqual(detect("/a/b", [], head)._tag, kind)
  )

  it.each([
    ["-m echo_node", "Python"],
    ["-u -mnode -E", "Python"],
    ["-c pass", "Python"],
    ["-X dev -I -m node", "Unsupported"],
    ["-Im node", "Unsupported"]
  ])("python3 %s is detected as %s, even if python3 is a version manager's shell script", (args, kind) => {
    for (const head of ["\u007FELF\0", "#!/bin/sh\n"])
      assert.strictEqual(detect("/a/python3", args.split(" "), head)._tag, kind)
  })

  it("an interpreter is recognised by its name, but a user's native program called node is not Node.js", () => {
    assert.strictEqual(detect("/usr/bin/python3", ["/a/node.py"], "\u007FELF\0")._tag, "Python")
    assert.strictEqual(detect("/usr/bin/node", ["/a/node.js"], "\u007FELF\0")._tag, "Node")
    assert.strictEqual(detect("/a/node", [], "\u007FELF\0")._tag, "Unsupported")
    assert.strictEqual(detect("/a/node", ["--loud", "/a/config.json"], "\u007FELF\0")._tag, "Unsupported")
    assert.strictEqual(detect("/a/node", [], "#!/usr/bin/env python3\n")._tag, "Python")
  })
})

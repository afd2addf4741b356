/**
 * Nodes in Python, checked by `test`.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { emptyFolder, file, live, root, run } from "../process/Executable.ts"

const example = "docs/examples/echo.py"

describe.concurrent("a node in Python", () => {
  it.live("the Python example passes its documented command", () =>
    live(
      Effect.gen(function* () {
        const page = yield* file(root, "docs/tester/README.md")
        const command = new RegExp(`^maelstrom-gossip (test .*--bin ${example} .*)$`, "m").exec(page)?.[1] ?? ""
        const { exitCode, stdout } = yield* run("", { args: `${command} --time-limit 2`.split(" "), cwd: root })
        assert.match(stdout, /^verdict +valid, complete$/m)
        assert.strictEqual(exitCode, 0)
      })
    )
  )

  it.live("the Python example becomes a broadcast node by adding only handler functions", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const node = `${yield* emptyFolder}/node.py`
        const handlers = 'handlers = {"init": init, '
        const more = [
          "values = []",
          "def broadcast(body):",
          '    if body["message"] not in values:',
          '        values.append(body["message"])',
          '        for other in set(node["all"]) - {node["id"]}:',
          '            send(other, {"type": "broadcast", "message": body["message"]})',
          '    return {"type": "broadcast_ok"}',
          handlers.concat(
            '"broadcast": broadcast, "read": lambda _: {"type": "read_ok", "messages": values}, ',
            '"topology": lambda _: {"type": "topology_ok"}, '
          )
        ]
        yield* fs.writeFileString(node, (yield* file(root, example)).replace(handlers, more.join("\n")))
        yield* fs.chmod(node, 0o755)
        const { exitCode, stdout } = yield* run("", {
          args: ["test", "-w", "broadcast", "--bin", node, "--node-count", "3", "--time-limit", "2"]
        })
        assert.match(stdout, /^verdict +valid, complete$/m)
        assert.strictEqual(exitCode, 0)
      })
    )
  )

  it.live("the report on a Python node that crashes shows its traceback", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const node = `${yield* emptyFolder}/node.py`
        yield* fs.writeFileString(node, (yield* file(root, example)).replace('body["echo"]}', 'body["ecko"]}'))
        yield* fs.chmod(node, 0o755)
        const { exitCode, stdout } = yield* run("", {
          args: ["test", "-w", "echo", "--bin", node, "--node-count", "1", "--time-limit", "5"]
        })
        assert.match(stdout, /^verdict +NOT VALID, /m)
        assert.match(stdout, /n0 exited .*code 1/)
        assert.match(stdout, /KeyError: 'ecko'/)
        assert.strictEqual(exitCode, 1)
      })
    )
  )

  it.live("a Python node that does not flush stdout gets that advice", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const node = `${yield* emptyFolder}/node.py`
        yield* fs.writeFileString(node, (yield* file(root, example)).replace(", flush=True", ""))
        yield* fs.chmod(node, 0o755)
        const { exitCode, stdout } = yield* run("", {
          args: ["test", "-w", "echo", "--bin", node, "--node-count", "2", "--time-limit", "1"],
          // Some machines make Python unbuffered by default.
          env: { PYTHONUNBUFFERED: "" }
        })
        assert.match(stdout.replaceAll(/\s+/g, " "), /n0 did not answer init; .*flush/)
        assert.strictEqual(exitCode, 1)
      })
    )
  )
})

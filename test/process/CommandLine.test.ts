/**
 * Starting the built executable: the samples, its flags and variables, and errors about invalid ones.
 *
 * Stdout carries only protocol lines, unless help or the version was requested.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { live, run, sample } from "./Executable.ts"
import { receivers } from "./Receivers.ts"

/**
 * Stops the node's clocks and timers. On a busy machine the test may close the node's input late, and a meeting would
 * then add a message.
 */
const frozenTime = {
  NODE_OPTIONS:
    "--import=data:text/javascript,Date.now=()=>1e12;process.hrtime.bigint=()=>1n;" +
    "const{setTimeout:set}=global;setTimeout=(run)=>set(run,1e9)"
}

describe("the samples", () => {
  it.live("sample 1 is answered: init_ok first, then the value to both peers, then its acknowledgement", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, lines } = yield* run(yield* sample("1-broadcast.in"), { env: frozenTime })
        assert.strictEqual(exitCode, 0)
        assert.strictEqual(`${lines[0]}\n`, yield* sample("1-broadcast.first-line"))
        const gossip = (dest: string, id: number) =>
          `{"src": "n1", "dest": "${dest}", "body": {"type": "gossip", "messages": [42], "msg_id": ${id}}}`
        const either =
          lines[1] === gossip("n2", 1) ? [gossip("n2", 1), gossip("n3", 2)] : [gossip("n3", 1), gossip("n2", 2)]
        assert.deepStrictEqual(lines.slice(1), [
          ...either,
          '{"src": "n1", "dest": "c1", "body": {"type": "broadcast_ok", "in_reply_to": 2, "msg_id": 3}}'
        ])
      })
    )
  )

  it.live("sample 2 is answered byte for byte", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stdout } = yield* run(yield* sample("2-read.in"))
        assert.strictEqual(stdout, yield* sample("2-read.out"))
        assert.strictEqual(exitCode, 0)
      })
    )
  )
})

describe("flags and variables", () => {
  it.live("--version prints the package's version", () =>
    live(
      Effect.gen(function* () {
        const { stderr, stdout, exitCode } = yield* run("", { args: ["--version"] })
        assert.match(stdout, /^maelstrom-gossip v\d+\.\d+\.\d+\n$/)
        assert.strictEqual(stderr, "")
        assert.strictEqual(exitCode, 0)
      })
    )
  )

  it.live("--help shows that a subcommand is optional, and every flag with its variable, range and default", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stdout } = yield* run("", { args: ["--help"] })
        const text = stdout.replaceAll(/\s+/g, " ")
        assert.include(text, "USAGE maelstrom-gossip [subcommand] [flags]")
        assert.match(text, /--fanout .*0 to 1,000,000 \(MAELSTROM_GOSSIP_FANOUT; 2\)/)
        assert.match(text, /--meeting-ms .*0 to 3,600,000 \(MAELSTROM_GOSSIP_MEETING_MS; 150\)/)
        assert.match(text, /--peers .*\(MAELSTROM_GOSSIP_PEERS; all\)/)
        assert.strictEqual(exitCode, 0)
      })
    )
  )

  it.live("a new value goes to two of three peers by default", () =>
    live(Effect.map(receivers({ env: frozenTime }), (peers) => assert.lengthOf(peers, 2)))
  )
})

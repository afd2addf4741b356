/**
 * The cause of a failed operation does not depend on the text of a node's error, in a run or in its saved history.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Schema from "effect/Schema"
import * as RunFiles from "../../../src/cli/output/RunFiles.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { gSet } from "../../../src/harness/workload/GSet.ts"
import { Generate } from "../../../src/harness/workload/UniqueIds.ts"
import * as Workload from "../../../src/harness/workload/Workload.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import { run } from "../../cli/CommandLine.ts"
import { emptyFolder, live } from "../../process/Executable.ts"

/** The reasons that clients give themselves, and the cause that each stands for in a history without causes. */
const sentences = [
  ["no answer in time", "timeout"],
  ["the client left", "client-crash"],
  ["answered with nothing", "malformed-reply"],
  ["read_ok: not yet", "malformed-reply"]
] as const

const refuseReads = (text: string) =>
  Simulation.simulate({
    scenario: { ...Scenario.defaults, node_count: 2, time_limit: 1000, availability: 1, liveness_timeout: 1000 },
    workload: gSet,
    parts: Handler.layer({
      request: Message.body("read", {}),
      sends: [],
      handle: () => Effect.fail({ code: Message.ErrorCode.temporarilyUnavailable, message: text })
    })
  })

it.live.each(sentences)("a node's error with the text %j changes neither the run nor its findings", ([text]) =>
  Effect.gen(function* () {
    const usual = yield* refuseReads("busy")
    const other = yield* refuseReads(text)
    assert.strictEqual(other.history.operations.at(-1)?.reason, text)
    assert.include(other.verdict.signature ?? [], "never-succeeded: read, error")
    assert.deepStrictEqual(other.verdict.signature, usual.verdict.signature)
    assert.lengthOf(other.history.transmissions, usual.history.transmissions.length)
  })
)

const decodeKinds = Schema.decodeSync(
  Schema.fromJsonString(Schema.Struct({ findings: Schema.Array(Schema.Struct({ kind: Schema.String })) }))
)

/** The kinds of finding that `judge` reports for a saved run whose causes are replaced by this JSON. */
const judgeSaved = Effect.fnUntraced(function* (text: string, replacement = "$&") {
  const fs = yield* FileSystem.FileSystem
  const folder = yield* emptyFolder
  yield* RunFiles.write(folder, yield* refuseReads(text), "")
  const file = `${folder}/operations.jsonl`
  yield* fs.writeFileString(file, (yield* fs.readFileString(file)).replaceAll(',"cause":"error"', replacement))
  const { stdout } = yield* run(["judge", "--json", folder])
  return decodeKinds(stdout).findings.map(({ kind }) => kind)
})

it.live.each(sentences)("judge treats a saved error with the text %j as an error reply from the node", ([text]) =>
  live(Effect.map(judgeSaved(text), (kinds) => assert.include(kinds, "final-read-failed: error")))
)

it.live.each(sentences)("judge infers the cause from the reason %j if the history has no causes", ([text, cause]) =>
  live(Effect.map(judgeSaved(text, ""), (kinds) => assert.include(kinds, `final-read-failed: ${cause}`)))
)

it.live.each(['"disk"', "7", "null"])("judge ignores the cause %s, which another program has written", (json) =>
  live(
    Effect.map(judgeSaved("no answer in time", `,"cause":${json}`), (kinds) =>
      assert.include(kinds, "final-read-failed: timeout")
    )
  )
)

it.each([
  [undefined, "timeout"],
  [{ type: "error", code: 11, text: "no answer in time" }, "error"],
  [{ type: "other" }, "malformed-reply"]
] as const)("an operation whose follow-up request gets %j has the cause %s", (reply, cause) => {
  const Done = Message.body("done", {})
  const followUp = Workload.update(Generate, Done).ask({ type: "generate" })
  const first = Workload.update(Generate, Done, () => followUp).ask({ type: "generate" })
  const circumstances = { client: "c0", node: "n0", final: false, invoked: 0, completed: 1 }
  assert.strictEqual(first?.more?.({ type: "done" })?.conclude(circumstances, reply).cause, cause)
})

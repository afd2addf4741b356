/**
 * A process starts from a compacted journal.
 */
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import { freePort } from "../../../nats/Servers.ts"
import { emptyFolder } from "../../../process/Executable.ts"
import { nowMs } from "../Clock.ts"
import { httpGet, loopback, poll, start as startProcess, within } from "../Processes.ts"
import { writeJournal } from "../repair/Journals.ts"
import { trackMemory } from "../Usage.ts"
import { valueBytes } from "../Workloads.ts"
import { keyOf, scaled, type Scenario, shuffled } from "./Scenario.ts"

const keyCount = 1_000_000
const deltasPerRecord = 500

export const start: Scenario = {
  name: "start",
  rows: ({ scale }) => [
    { id: "seconds", label: `seconds until a node with ${scaled(keyCount, scale)} keys answers a read` },
    { id: "residentMiB", label: "MiB of resident memory by then" }
  ],
  run: Effect.fnUntraced(function* ({ dist, scale }) {
    const data = yield* emptyFolder
    const port = yield* freePort
    const at = Date.now()
    const value = "v".repeat(valueBytes)
    const deltas = shuffled(scaled(keyCount, scale), 1).map((index, seq) => ({
      put: ["0123456789abcd", seq, at, keyOf(index)],
      value
    }))
    const records = Arr.chunksOf(deltas, deltasPerRecord).map((facts) => ({
      set: "map",
      kind: "merge",
      at,
      uptime: 0,
      facts
    }))
    yield* writeJournal(data, "n0", records)
    const beganMs = nowMs()
    const flags = ["--standalone", "--node", "n0", "--data", data, "--http-port", String(port)]
    const pid = yield* startProcess(process.execPath, [`${dist}/maelstrom-gossip.cjs`, "serve", ...flags], {
      killSignal: "SIGKILL"
    })
    yield* poll(httpGet(`http://${loopback}:${port}/v1/keys/${keyOf(0)}`), (body) => body.includes(value)).pipe(
      within(120, "the node to answer")
    )
    return { seconds: (nowMs() - beganMs) / 1000, residentMiB: trackMemory(pid).beforeMiB }
  })
}

/** The table of states in MAP.md, against the function that decides them. */
import * as Fs from "node:fs"
import { assert, it } from "@effect/vitest"
import * as Availability from "../../src/node/runtime/cluster/Availability.ts"
import * as Readiness from "../../src/node/runtime/cluster/Readiness.ts"

const behind = [Readiness.catchingUp("behind"), { state: "out-of-memory", reason: "full" } as const]
const unready = [...behind, Readiness.disconnected]
const factsOf = (all: ReadonlyArray<Readiness.Readiness>, given: Partial<Availability.Facts> = {}) =>
  all.flatMap((assessed) =>
    [true, false].map((hasBetterPeer) => ({ ...Availability.current, assessed, hasBetterPeer, ...given }))
  )

const states: Record<string, ReadonlyArray<Availability.Facts>> = {
  "replays its journal": [Availability.starting],
  "is in its grace period": [true, false].flatMap((isInitialSyncDone) =>
    factsOf(unready, { graceSinceMs: 0, isInitialSyncDone })
  ),
  "is in its initial sync": factsOf(unready, { isInitialSyncDone: false }),
  "is up to date": factsOf([Readiness.current]),
  "has caught up, but no peer has confirmed its data lately": factsOf([Readiness.isolated, Readiness.unverified]),
  "is behind or out of memory, without a better peer": factsOf(behind, { hasBetterPeer: false }),
  "is behind or out of memory, with a better peer": factsOf(behind, { hasBetterPeer: true }),
  "has no connection to NATS": factsOf([Readiness.disconnected]),
  "has a stalled disk": factsOf([...unready, Readiness.current, Readiness.isolated], { isDiskStalled: true }),
  "is shutting down": factsOf([Readiness.shuttingDown])
}

const cellsOf = ({
  graceSinceMs,
  isDiskStalled,
  isInitialSyncDone,
  isReadable,
  readiness
}: Availability.Availability) => [
  ...(graceSinceMs === undefined && isDiskStalled !== true
    ? [
        isInitialSyncDone ? "answered" : "only keys that it holds",
        readiness.state === "shutting-down" ? "refused" : "accepted"
      ]
    : ["wait", "wait"]),
  ...[isReadable, Readiness.isReady(readiness)].map((passes) => (passes ? "200" : "503")),
  String(Readiness.isCurrent(readiness))
]

it("the table of node states in MAP.md matches Availability.decide", () => {
  const section = Fs.readFileSync("docs/service/MAP.md", "utf8").split("## States of a node")[1]?.split("\n#")[0] ?? ""
  const rows = (section.match(/^\|.*/gm) ?? []).slice(2).map((row) => row.split(/ *\| */).slice(1, -1))
  assert.deepStrictEqual(
    rows.map(([name]) => name),
    Object.keys(states)
  )
  for (const [name = "", ...cells] of rows) {
    for (const facts of states[name] ?? []) assert.deepStrictEqual(cellsOf(Availability.decide(facts)), cells, name)
  }
})

/**
 * Compaction under every kind of crash on a simulated disk, and in a real process under `kill -9`.
 */
import * as Fs from "node:fs"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as esbuild from "esbuild"
import * as Journal from "../../../src/node/runtime/persistence/Journal.ts"
import { decode, emptyFolder, init, live, request, root, run, start } from "../../process/Executable.ts"
import { assertStaysSmall, assertSurvivesCrashes } from "./Compactions.ts"

describe("compaction on a simulated disk", () => {
  it.each([
    { crash: "a power cut", syncsEachCommit: true },
    { crash: "a power cut", syncsEachCommit: false },
    { crash: "kill -9", syncsEachCommit: true },
    { crash: "kill -9", syncsEachCommit: false }
  ])(
    "$crash at any point of a compaction loses no durable write, with three seeds (fsync per commit: $syncsEachCommit)",
    (options) => assertSurvivesCrashes(options, (point) => [1, 2, 3].map((seed) => 100 * point + seed))
  )

  it("without fsync for each commit, a journal stays within twice the live data plus 1 MB under overwrites", () =>
    assertStaysSmall(false))

  it.each([
    { crash: "a power cut", syncsEachCommit: true },
    { crash: "kill -9", syncsEachCommit: false }
  ])("$crash at any point of a compaction loses no durable write (fsync per commit: $syncsEachCommit)", (options) =>
    assertSurvivesCrashes(options, () => [1])
  )

  it("under overwrites that never pause, a journal stays within twice the live data plus 1 MB", () =>
    assertStaysSmall(true))
})

describe("compaction in a real process", () => {
  const ask = (id: number, body: object) => request("c1", "n1", { ...body, msg_id: id })

  it.live.each(["disk", "process"])(
    "a node that is killed while it compacts has all that it acknowledged: %s",
    (durability) =>
      live(
        Effect.gen(function* () {
          const folder = yield* emptyFolder
          const entryPoints = [`${root}/test/service/journal/TableNode.ts`]
          yield* Effect.promise(() =>
            esbuild.build({ entryPoints, bundle: true, platform: "node", outfile: `${folder}/node.cjs` })
          )
          const program = { folder, file: "node.cjs", args: [folder, durability] }
          const keys = 500
          const put = (id: number) => ask(id, { type: "put", key: `${id % keys}`, value: `${id}`.padEnd(4000) })
          const acknowledged = new Map<string, number>()
          let id = 0
          // Killed when it sees the draft for the first time, or some batches later, or not before several compactions are done.
          for (const [round, sightings] of [1, 2, 4, 30].entries()) {
            const node = yield* start(program)
            yield* node.send(init("n1"), ask(0, { type: "broadcast", message: round }))
            yield* Effect.replicateEffect(node.next, 2)
            for (let seen = 0; seen < sightings;) {
              yield* node.send(...Array.from({ length: 10 }, () => put(++id)))
              for (const line of yield* Effect.replicateEffect(node.next, 10)) {
                const version = Number((yield* decode(line)).body["in_reply_to"])
                acknowledged.set(`${version % keys}`, version)
              }
              if (Fs.existsSync(`${folder}/n1/journal.new`)) seen++
              assert.isBelow(Fs.statSync(`${folder}/n1/journal`).size, 2 * keys * 4010 + 1_000_000)
            }
            yield* node.signal("SIGKILL")
            yield* node.rest
          }
          const { lines } = yield* run(
            `${init("n1")}\n${ask(2, { type: "dump" })}\n${ask(3, { type: "read" })}\n`,
            program
          )
          const [, dump, read] = lines.map((line) => JSON.parse(line).body)
          assert.deepStrictEqual(
            new Map(Object.entries(dump.rows).map(([key, value]) => [key, Number(value)])),
            acknowledged
          )
          assert.deepStrictEqual(read.messages, [0, 1, 2, 3])
          assert.include(Fs.readFileSync(`${folder}/n1/journal`, "utf8"), `"kind":"${Journal.anew}"`)
        })
      )
  )
})

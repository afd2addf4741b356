/**
 * Smoke tests of the service benchmarks: they run at tiny sizes, and count what they claim to. Their timings are not
 * checked.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as ChildProcess from "effect/process/ChildProcess"
import { dist, live, root, text } from "../process/Executable.ts"
import * as Holds from "../tools/service/Holds.ts"
import { connectNats } from "../tools/service/Nodes.ts"
import { natsServer, supervise } from "../tools/service/Processes.ts"
import type { System } from "../tools/service/systems/System.ts"
import { trackTraffic } from "../tools/service/Usage.ts"
import { throughput } from "../tools/service/Workloads.ts"

/** Runs a benchmark, which must succeed. Returns the cells in the body of its table. */
const tableOf = Effect.fnUntraced(function* (benchmark: string, flags: string) {
  // Without `--dist`, it would rebuild the executable while other tests run it.
  const args = ["run", "--silent", "bench", "--", benchmark, "--dist", yield* dist, ...flags.split(" ")]
  const child = yield* ChildProcess.make("npm", args, { cwd: root })
  const [stdout, stderr, exitCode] = yield* Effect.all([text(child.stdout), text(child.stderr), child.exitCode], {
    concurrency: "unbounded"
  })
  assert.strictEqual(Number(exitCode), 0, stderr)
  const rows = stdout.split("\n").filter((line) => line.startsWith("|"))
  return rows.slice(2).map((row) => row.split("|").slice(1, -1))
})

const numberOf = (cell = "") => Number.parseFloat(cell.replaceAll(",", ""))

describe("the benchmarks of the service", () => {
  it.live("the benchmark service has a figure in every row for the set, the map, etcd and JetStream", () =>
    live(
      Effect.gen(function* () {
        const rows = yield* tableOf("service", "--runs 1 --seconds 0.2 --warm-up 100 --only throughput,latency-5")
        assert.isNotEmpty(rows)
        for (const [label, ...cells] of rows) {
          for (const cell of cells.slice(0, 4)) assert.isAbove(numberOf(cell), 0, label)
        }
      })
    )
  )

  it.live("the `sites` benchmark delays the traffic between sites, and cuts one site off", () =>
    live(
      Effect.gen(function* () {
        const rows = yield* tableOf("sites", "--runs 1 --seconds 0.2 --warm-up 10 --cut 1 --only 20ms")
        const figures = (label: string) =>
          rows
            .find((row) => row[1]?.includes(label))
            ?.slice(2, 5)
            .map(numberOf) ?? []
        assert.isAtLeast(Math.min(...figures("visible everywhere")), 19)
        assert.isAbove(Math.min(...figures("saturated")), 0)
        assert.deepStrictEqual(figures("at a site that is cut off").map(Math.sign), [1, 0, 0])
      })
    )
  )

  it.live("the benchmark repair has a figure in every row, and sees at least one copy of the set go to a joiner", () =>
    live(
      Effect.gen(function* () {
        const only = "difference,return,join,copies-3,saturation,slow-link"
        const rows = yield* tableOf("repair", `--runs 1 --scale 0.002 --seconds 0.2 --idle 0.1 --only ${only}`)
        for (const [, label, measured] of rows) assert.isAtLeast(numberOf(measured), 0, label)
        assert.isAtLeast(numberOf(rows.find(([name]) => name?.trim() === "copies-3")?.[2]), 1)
      })
    )
  )

  it.live("the benchmark connections has a figure in every row for both builds", () =>
    live(
      Effect.gen(function* () {
        const rows = yield* tableOf("connections", `--runs 1 --seconds 0.3 --against ${yield* dist}`)
        assert.isNotEmpty(rows)
        for (const [label, own, other, ratio] of rows) {
          for (const cell of [own, other, ratio]) assert.isAbove(numberOf(cell), 0, label)
        }
      })
    )
  )

  it.live("the benchmark map has a figure in every row", () =>
    live(
      Effect.gen(function* () {
        const rows = yield* tableOf(
          "map",
          "--runs 1 --scale 0.005 --rounds 2 --only overwrites,reads,promises,expiry,start,list-networks"
        )
        assert.isNotEmpty(rows)
        for (const [, label, measured] of rows) assert.isFinite(numberOf(measured), label)
      })
    )
  )

  it.live("the benchmark import has a figure in every row", () =>
    live(
      Effect.gen(function* () {
        const rows = yield* tableOf("import", "--runs 1 --keys 200 --only http,renewal-nats,recipe")
        assert.isNotEmpty(rows)
        // Any part of a short hold may be zero: it need not include a garbage collection, or a tick of the scheduler.
        const parts = new Set(Holds.rows.filter(({ id }) => id !== "holdMs").map(({ label }) => label))
        for (const [, label = "", measured] of rows) {
          if (parts.has(label.trim())) assert.isAtLeast(numberOf(measured), 0, label)
          else assert.isAbove(numberOf(measured), 0, label)
        }
      })
    )
  )

  it.live("the benchmark membership counts the messages of real and of simulated nodes", () =>
    live(
      Effect.gen(function* () {
        const rows = yield* tableOf("membership", "--runs 1 --seconds 2 --settle 1 --only real-5,simulated-5")
        const count = rows.find((row) => row.some((cell) => cell.includes("messages")))
        assert.isAbove(numberOf(count?.at(-1)), 0)
        for (const row of rows) assert.isFinite(numberOf(row.at(-1)), row.join())
      })
    )
  )

  it.live("a benchmark run fails if one node lacks an acknowledged write", () =>
    live(
      Effect.gen(function* () {
        const keys: Array<string> = []
        const lossy: System = {
          name: "lossy",
          describe: Effect.succeed(""),
          start: () =>
            Effect.succeed({
              pids: [],
              put: (_, key) =>
                Effect.delay(
                  Effect.sync(() => keys.push(key)),
                  "1 milli"
                ),
              count: () => Effect.sync(() => keys.length),
              keys: (node) => Effect.sync(() => (node === 1 ? keys.slice(1) : keys))
            })
        }
        const error = yield* Effect.flip(
          supervise(throughput(2).run(lossy, { dist: "", seconds: 0.05, warmUpWrites: 100 }))
        )
        assert.include(error.message, keys[0] ?? assert.fail("nothing was written"))
      })
    )
  )

  it.live("a benchmark counts each byte once, and none that another process receives", () =>
    live(
      Effect.gen(function* () {
        const measured = yield* natsServer()
        const other = yield* natsServer()
        const clients = [yield* connectNats(measured.url), yield* connectNats(other.url)]
        const traffic = yield* trackTraffic([process.pid, measured.pid])
        for (const { connection } of clients) {
          connection.publish("nobody", new Uint8Array(500_000))
          yield* Effect.promise(() => connection.flush())
        }
        assert.closeTo(yield* traffic.bytes, 500_000, 1000)
      })
    )
  )
})

/**
 * `--vary` of `simulate` and `test`.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { assertMentions } from "../../Mentions.ts"
import { assertRefused, emptyFolder, file, live } from "../../process/Executable.ts"
import { brief, run, simulate } from "../CommandLine.ts"

const plain = `${brief} --node-count 8 --meeting-ms 0 --repair-interval-ms 0`
const parse = ({ lines }: { readonly lines: ReadonlyArray<string> }) => lines.map((line) => JSON.parse(line))

describe("simulate", () => {
  it.live("every variant of a grid has the runs and the summary of its single command", () =>
    live(
      Effect.gen(function* () {
        const all = parse(yield* simulate(`${plain} --runs 2 --json --vary fanout=1,7 --vary network=ideal,maelstrom`))
        assert.deepStrictEqual(
          all.slice(0, 4).map(({ seed, variant }) => [variant.fanout, variant.network, seed]),
          [
            [1, "ideal", 1],
            [1, "ideal", 2],
            [1, "maelstrom", 1],
            [1, "maelstrom", 2]
          ]
        )
        assert.deepStrictEqual(
          all.flatMap(({ variant, ...rest }) => (variant.fanout === 7 && variant.network === "ideal" ? [rest] : [])),
          parse(yield* simulate(`${plain} --runs 2 --json --fanout 7 --network ideal`))
        )
      })
    )
  )

  it.live("the table has a row for each variant, and the repeat command runs the first failure alone", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, lines, stderr } = yield* simulate(`${plain} --runs 2 --vary fanout=7,1`)
        assert.match(lines.find((line) => line.startsWith("7 ")) ?? "", /2\/2 +2\/2 +100\.0 %/)
        assert.match(lines.find((line) => line.startsWith("1 ")) ?? "", / 0\/2 /)
        assertMentions(stderr, "2 of 4", "--fanout 1", "--seed 1")
        assert.notInclude(stderr, "--vary")
        assert.strictEqual(exitCode, 1)
        assert.strictEqual((yield* simulate(`${plain} --vary fanout=6,7`)).exitCode, 0)
      })
    )
  )

  it.live("--out writes the infection curves of a comparison as CSV", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        yield* simulate(`${plain} --vary fanout=6,7 --out ${folder}`)
        assert.match(yield* file(folder, "curve.csv"), /^fanout,ms,coverage\n6,0,0\.\d+\n.*\n7,\d+,1\n$/s)
        yield* simulate(`${brief} --out ${folder} --force`)
        assert.notInclude(yield* FileSystem.FileSystem.use((fs) => fs.readDirectory(folder)), "curve.csv")
      })
    )
  )

  it.live("--force replaces the curves of an earlier comparison", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        yield* simulate(`${brief} --vary fanout=1,2 --out ${folder}`)
        yield* simulate(`${brief} --vary latency=1,2 --out ${folder} --force`)
        assert.match(yield* file(folder, "curve.csv"), /^latency,/)
      })
    )
  )

  it.live("a user's own curve.csv outlasts every run, whatever its header, and a comparison says so", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        const compare = simulate(`${plain} --vary fanout=6,7 --out ${folder} --force`)
        yield* compare
        const own = `${yield* file(folder, "curve.csv")}8,0,0.2\n`
        yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(`${folder}/curve.csv`, own))
        const { exitCode, stderr } = yield* compare
        assertMentions(stderr, "warning", "curve.csv")
        assert.strictEqual(exitCode, 0)
        yield* simulate(`${brief} --out ${folder} --force`)
        yield* simulate(`${brief} --out ${folder} --force`)
        assert.strictEqual(yield* file(folder, "curve.csv"), own)
      })
    )
  )

  it.live("--csv has a row for each run with the figures of its JSON, also for a single run", () =>
    live(
      Effect.gen(function* () {
        const flags = `${plain} --runs 2 --vary fanout=1,7`
        const { exitCode, lines } = yield* simulate(`${flags} --csv --show coverage,hops`)
        const runs = parse(yield* simulate(`${flags} --json`)).slice(0, 4)
        assert.deepStrictEqual(lines, [
          "fanout,seed,valid,complete,coverage,hops,aborted",
          ...runs.map((one) =>
            [one.variant.fanout, one.seed, one.valid, one.complete, one.spread.coverage, one.spread.ldh, false].join()
          )
        ])
        assert.strictEqual(exitCode, 1)
        assert.match(
          (yield* simulate(`${brief} --csv`)).stdout,
          /^seed,valid,complete,availability,.*\n1,true,true,1,.*\n$/
        )
      })
    )
  )

  it.live.each(["--runs 2", "--vary fanout=1,2"])("--show chooses the columns of %s", (flags) =>
    live(
      Effect.map(simulate(`${brief} ${flags} --show redundancy,bytes_between_nodes`), ({ stdout }) => {
        assertMentions(stdout, "redundancy", "between nodes", "kB")
        assert.notInclude(stdout, "per request")
      })
    )
  )

  it.live.each([
    ["topology=line,total", "--peers topology"],
    ["nemesis-interval=1,2", "--nemesis"]
  ])("--vary %s changes no figure, so a warning names %s, on standard error beside JSON", ([vary, flag = ""]) =>
    live(
      Effect.gen(function* () {
        const flags = `${brief} --vary fanout=1,3 --vary ${vary}`
        const { stdout } = yield* simulate(flags)
        assertMentions(stdout, "warning", `--${vary?.split("=")[0]}`, flag)
        assert.notInclude(stdout, "--fanout")
        assertMentions((yield* simulate(`${flags} --json`)).stderr, "warning", flag)
      })
    )
  )

  it.live("a flag that changes only figures that --show leaves out gets a warning that names one of them", () =>
    live(
      Effect.map(simulate(`${brief} --vary fanout=1,3 --show availability`), ({ stdout }) =>
        assertMentions(stdout, "warning", "--fanout", "messages_per_request")
      )
    )
  )

  it.live("the warning of a gossip flag without effect names the workloads that gossip", () =>
    live(
      Effect.map(simulate(`${brief} -w echo --vary fanout=1,3`), ({ stdout }) =>
        assertMentions(stdout, "warning", "--fanout", "broadcast", "--publish")
      )
    )
  )

  it.live("the heading has the node's settings that all variants share, and a topology only if the node uses it", () =>
    live(
      Effect.gen(function* () {
        const headingOf = (flags: string) => Effect.map(simulate(flags), ({ stdout }) => stdout.split("\n\n")[0] ?? "")
        const varied = yield* headingOf(`${plain} --vary fanout=6,7`)
        assertMentions(varied, "meeting-ms 0")
        assert.notMatch(varied, /fanout|topology/)
        assertMentions(yield* headingOf(`${brief} --runs 2 --peers topology`), "peers topology", "grid topology")
        assertMentions(yield* headingOf(`${brief} --topology line --vary peers=all,topology`), "line topology")
        assertMentions(yield* headingOf(`${brief} --runs 2 --publish`), "publish")
      })
    )
  )

  it.live("a switch can vary, and a varied flag wins over its variable", () =>
    live(
      Effect.gen(function* () {
        const args = `simulate ${plain} --json --vary fanout=7 --vary random-names=false,true`.split(" ")
        const [first, second] = parse(yield* run(args, { MAELSTROM_GOSSIP_FANOUT: "1" }))
        assert.isTrue(first.complete)
        assert.isAbove(second.net.servers.bytes, first.net.servers.bytes)
      })
    )
  )

  it.live.each([
    ["--vary fanuot=1,2", "fanuot"],
    ["--vary constructor=1,2", "no flag"],
    ["--vary meeting_ms=1,2", "meeting-ms"],
    ["--vary fanout", "latency=10,100"],
    ["--vary fanout=1,-2", "-2"],
    ["--vary fanout=1,,2", "empty"],
    ["--vary fanout=1,2,1", "twice"],
    ["--vary fanout=1 --vary fanout=2", "twice"],
    ["--vary latency=1,2 --latency 0", "--latency"],
    ["--vary nemesis=none,join", "nemesis=join"],
    ["--vary fanout=1,2 --runs 500001", "1,000,002"],
    ["--vary fanout=1,2 --shrink", "--shrink"],
    ["--show hops", "--show"],
    ["--runs 2 --json --show hops", "--show"],
    ["--runs 2 --show bytes", "bytes_between_nodes"],
    ["--csv --json", "--csv"],
    ["--csv --shrink", "--csv"],
    ...["csv", "show", "seed", "runs", "jobs", "workload", "script", "shrink", "out", "json"].map((name) => [
      `--vary ${name}=1,2`,
      `--${name}`
    ])
  ])("%s is refused before the first run", ([flags = "", fact = ""]) =>
    live(Effect.map(simulate(flags), (result) => assertRefused(result, fact)))
  )
})

describe("test", () => {
  const script = "test/harness/drivers/process/nodes/shell.sh"
  const test = (flags: string) => run(`test -w lin-kv -n a --time-limit 0 ${flags}`.split(" "))

  it.live("each program gets each value as it was written, and a path leads no file out of --out", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const folder = yield* emptyFolder
        for (const name of ["old", "new"]) {
          const text = `#!/bin/sh\necho ${name} "$@" >>${folder}/started\nexec ${process.cwd()}/${script}\n`
          yield* fs.writeFileString(`${folder}/${name}`, text, { mode: 0o755 })
        }
        const vary = `--vary bin=${folder}/old,${folder}/new --vary k=0.50,../{k}`
        const { exitCode } = yield* test(`${vary} --out ${folder}/out -- --k={k} {other}`)
        assert.strictEqual(exitCode, 0)
        assert.strictEqual(
          yield* file(folder, "started"),
          ["old", "new"].map((name) => `${name} --k=0.50 {other}\n${name} --k=../{k} {other}\n`).join("")
        )
        assert.sameMembers(yield* fs.readDirectory(folder), ["old", "new", "started", "out"])
      })
    )
  )

  it.live.each([
    [`--bin ${script} --vary k=1,2`, "{k}"],
    [`--vary bin=${script},./no-such-node`, "no-such-node"],
    ["--vary latency=1,2", "--bin"],
    [`--bin ${script} --vary node=b,c`, "--node"],
    [`--bin ${script} --vary test-count=1,2`, "--test-count"]
  ])("%s is refused before the first run", ([flags = "", fact = ""]) =>
    live(Effect.map(test(flags), (result) => assertRefused(result, fact)))
  )
})

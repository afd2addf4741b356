/**
 * The soak test: many seeds of every profile under every kind of fault. It prints one row for each combination, and the
 * commands that reproduce failures.
 *
 * Each row is written to the documentation's table as soon as it is complete, so a soak can be run in parts. Exits with
 * code 1 if any run failed, or too many partitions were slow to heal.
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as NodeServices from "@effect/platform-node/NodeServices"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Stream from "effect/Stream"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import manifest from "../../../package.json" with { type: "json" }
import { number } from "../../../src/cli/flags/Flags.ts"
import * as Range from "../../../src/node/text/Range.ts"
import { losslessProfiles } from "../../node/gossip/Profiles.ts"
import type { Finding } from "./Finding.ts"
import * as Row from "./Row.ts"
import * as Table from "./Table.ts"
import * as Configs from "./Configs.ts"
import type { Report } from "./Worker.ts"
import * as Workers from "./Workers.ts"

// The machines that run this have two processors.
const threads = 2

const chosen = <const Names extends ReadonlyArray<string>>(name: string, names: Names) =>
  Flag.between(Flag.Literals(name, names), 0, names.length).pipe(
    Flag.map((some): ReadonlyArray<Names[number]> => (some.length === 0 ? names : some)),
    Flag.withDescription(`Only these; may be given several times: ${names.join()}`)
  )

const flags = {
  seeds: number("seeds", Range.integer(1, 1_000_000)).pipe(
    Flag.withDefault(200),
    Flag.withDescription("How many seeds of each, 1 to 1,000,000 (200)")
  ),
  first: number("first-seed", Range.integer(0, 1_000_000_000)).pipe(
    Flag.withDefault(1),
    Flag.withDescription("The first of the seeds, 0 to 1,000,000,000 (1)")
  ),
  profiles: chosen("profile", losslessProfiles),
  faultSelections: chosen("faults", Configs.faultSelections)
}

/** Redraws the progress line on a terminal. */
const progress = (text: string) =>
  Effect.sync(() => {
    if (process.stderr.isTTY) process.stderr.write(`\r\u001b[K${text}`)
  })

const soak = Command.make("soak", flags, ({ faultSelections, first, profiles, seeds: count }) =>
  Effect.gen(function* () {
    const fs = yield* FileSystem.FileSystem
    const configs = Configs.make(Configs.cluster, profiles, faultSelections)
    const seeds = Array.from({ length: count }, (_, index) => first + index)
    const found = configs.map((): Array<Finding> => [])
    yield* Console.log(Row.line(Row.header))
    yield* Stream.runForEach(
      Workers.reports<Report>(new URL("Worker.mjs", import.meta.url), threads, seeds, { configs }),
      Effect.fnUntraced(function* ({ finding, configIndex: index }) {
        const config = configs[index]
        const findings = found[index]
        if (config === undefined || findings === undefined) return
        findings.push(finding)
        yield* progress(`${config.profile}, ${config.faults}: ${findings.length} of ${count}`)
        if (findings.length < count) return
        yield* progress("")
        const inOrder = findings.toSorted((a, b) => a.seed - b.seed)
        const cells = Row.cells(config, inOrder)
        yield* Console.log([Row.line(cells), ...Row.failures(inOrder)].join("\n"))
        yield* fs.writeFileString(Table.document, Table.update(yield* fs.readFileString(Table.document), cells))
      })
    )
    if (configs.some((config, index) => Row.isFailed(config, found[index] ?? []))) process.exitCode = 1
  })
).pipe(Command.withDescription("Runs many seeds of every profile under every kind of fault"))

Command.run(soak, { version: manifest.version }).pipe(Effect.provide(NodeServices.layer), NodeRuntime.runMain)

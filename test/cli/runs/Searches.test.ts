import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as TestClock from "effect/testing/TestClock"
import * as TestConsole from "effect/testing/TestConsole"
import { NotWritten } from "../../../src/cli/output/Folder.ts"
import * as Searches from "../../../src/cli/runs/Searches.ts"
import { Unsupported } from "../../../src/harness/drivers/lockstep/Unsupported.ts"
import { nodeIds } from "../../../src/harness/drivers/Scenario.ts"
import { format, parse, type Script, toScenario } from "../../../src/harness/search/Script.ts"
import type { Failure, Outcome, Trial } from "../../../src/harness/search/Trial.ts"
import { assertMentions } from "../../Mentions.ts"
import { failure, outcomeOf, script } from "../../harness/search/Outcomes.ts"

const recordingSeed = 999

/** The error with which a search of three runs ends, and the script that it has saved. */
const search = Effect.fnUntraced(
  function* (
    workers: Searches.Workers<never, never>,
    timeMs: number,
    interruption: Effect.Effect<void> = Effect.never,
    more: Partial<Searches.Options> = {},
    challenge: Effect.Effect<Outcome | undefined> = Effect.undefined,
    writeRun: Effect.Effect<void, NotWritten> = Effect.void
  ) {
    const fs = yield* FileSystem.FileSystem
    const folder = yield* fs.makeTempDirectoryScoped()
    const file = `${folder}/script.json`
    // A real run writes its own recording over the script.
    const writeRecording = Effect.orDie(fs.writeFileString(file, format({ ...script, seed: recordingSeed })))
    const subject: Searches.Subject<NotWritten, never> = {
      start: () => Effect.succeed(workers),
      runChallenge: () => challenge,
      simplify: () => [],
      writeRun: () => Effect.andThen(writeRecording, writeRun),
      replayCommand: (path) => path
    }
    const failed = Effect.flip(
      Searches.execute(subject, {
        scriptOf: (seed) => ({ ...script, seed }),
        fixedOf: () => ({}),
        budget: { runs: 3, timeMs },
        shrinkMs: 200,
        jobs: 3,
        folder,
        isJson: true,
        ...more
      })
    )
    const error = yield* Effect.raceFirst(failed, Effect.as(interruption, undefined))
    return { error, saved: (yield* fs.exists(file)) ? yield* parse(yield* fs.readFileString(file)) : undefined }
  },
  Effect.provide(NodeServices.layer),
  TestClock.withLive
)

it.effect("a search reports the failure of one run, even if virtual time does not support another run", () =>
  Effect.gen(function* () {
    const unsupported = new Unsupported({ subject: "n0", reason: "starts a child process", advice: undefined })
    const trial = ({ seed }: Script) =>
      seed === 1 ? Effect.delay(Effect.succeed(outcomeOf(failure)), 10) : Effect.delay(Effect.fail(unsupported), 50)
    assert.strictEqual((yield* search({ trial }, Infinity)).error?._tag, "RunFailed")
  })
)

it.effect.each([
  { name: "does not end in time", recheck: Effect.never },
  { name: "passes", recheck: Effect.undefined }
])(
  "if the replay of a suspected failure $name, the search is inconclusive, but prints and saves the run",
  ({ recheck }) =>
    Effect.gen(function* () {
      const trial = () => Effect.succeed(outcomeOf({ ...failure, isDoubtful: true, evidence: ["value 7 is lost"] }))
      const { error, saved } = yield* search({ trial, guard: { trial, recheck: () => recheck } }, 200)
      assert.strictEqual(error?._tag, "NoResult")
      assert.include((yield* TestConsole.errorLines).join(), "value 7 is lost")
      assert.deepStrictEqual(saved, script)
    })
)

it.effect("an inconclusive search still names the setting that the suspected failure depends on", () =>
  Effect.gen(function* () {
    const draw = ({ latency = 50 }): Script => ({ ...script, workload: "kafka", nodes: ["n0", "n1"], latency })
    const trial = (one: Script) =>
      Effect.succeed(outcomeOf(one.latency === 0 ? undefined : { ...failure, script: one, isDoubtful: true }))
    const { error } = yield* search(
      { trial, guard: { trial, recheck: () => Effect.undefined } },
      10_000,
      Effect.never,
      {
        scriptOf: () => draw({}),
        conditions: () => ({ fixed: {}, draw }),
        shrinkMs: 10_000
      }
    )
    assert.strictEqual(error?._tag, "NoResult")
    assert.include((yield* TestConsole.errorLines).join(), "--latency 0")
  })
)

it.effect("a search without time to try other settings names --budget, and cites no Gossip Glomers challenge", () =>
  Effect.gen(function* () {
    const draw = ({ latency = 50 }): Script => ({ ...script, workload: "kafka", latency })
    const trial = (one: Script) =>
      one.latency === 0 ? Effect.never : Effect.succeed(outcomeOf({ ...failure, script: one }))
    yield* search({ trial }, 200, Effect.never, { scriptOf: () => draw({}), conditions: () => ({ fixed: {}, draw }) })
    assert.include((yield* TestConsole.errorLines).join(), "--budget")
    assert.notInclude((yield* TestConsole.errorLines).join(), "challenge")
  })
)

it.effect("a search in real time that finds two kinds of failure prints both, though it shrinks only one", () =>
  Effect.gen(function* () {
    const crash = { ...failure, kind: "node-failed", evidence: ["concurrent map writes"] }
    const trial = ({ seed }: Script) =>
      seed === 1 ? Effect.succeed(outcomeOf(crash)) : Effect.delay(Effect.succeed(outcomeOf(failure)), 20)
    yield* search({ trial, guard: { trial, recheck: () => Effect.never } }, Infinity)
    assert.include(JSON.parse(String((yield* TestConsole.logLines)[0])), { run: 1, kind: "lost" })
    assert.include((yield* TestConsole.errorLines).join(), "concurrent map writes")
  })
)

it.effect("an interrupted search prints and saves an unfinished run that has a suspected failure", () =>
  Effect.gen(function* () {
    const isWrong = yield* Deferred.make<void>()
    const trial: Trial<never, never> = (_script, monitor) => {
      monitor?.(() => outcomeOf({ ...failure, isDoubtful: true, evidence: ["value 7 is lost"] }))
      return Effect.andThen(Deferred.succeed(isWrong, undefined), Effect.never)
    }
    const { saved } = yield* search({ trial }, Infinity, Deferred.await(isWrong))
    assert.include((yield* TestConsole.errorLines).join(), "value 7 is lost")
    assert.deepStrictEqual(saved, script)
  })
)

it.effect.each([
  [15_000, true],
  [Infinity, false]
] as const)(
  "a search calls nodes slow only if more quiet time lets them pass (ms needed: %d, called slow: %s)",
  ([neededMs, isSaid]) =>
    Effect.gen(function* () {
      const trial = (one: Script) =>
        Effect.succeed(outcomeOf(toScenario(one).quiet < neededMs ? { ...failure, script: one } : undefined))
      const fs = yield* FileSystem.FileSystem
      const subject = {
        start: () => Effect.succeed({ trial }),
        simplify: () => [],
        writeRun: () => Effect.void,
        replayCommand: String
      }
      const options = {
        scriptOf: () => script,
        runs: 1,
        jobs: 1,
        folder: yield* fs.makeTempDirectoryScoped(),
        isJson: false
      }
      yield* Effect.flip(Searches.shrinkFirstFailure(subject, options))
      assert.strictEqual((yield* TestConsole.logLines).join().includes("slow"), isSaid)
    }).pipe(Effect.provide(NodeServices.layer))
)

it.effect("a search without a failure shows each kind of warning once", () =>
  Effect.gen(function* () {
    const trial = () => Effect.succeed({ ...outcomeOf(), warnings: new Map([["unexpected", ["-1 was never added"]]]) })
    yield* Effect.ignore(search({ trial }, Infinity))
    assert.lengthOf((yield* TestConsole.errorLines).join().match(/never added/g) ?? [], 1)
  })
)

/** What a search prints of a counter that fails in this way whenever there is latency. */
const searchCounter = Effect.fnUntraced(function* (
  found: Partial<Failure>,
  challenge: Effect.Effect<Outcome | undefined>,
  isJson: boolean = false,
  interruption: Effect.Effect<void> = Effect.never,
  writeRun: Effect.Effect<void, NotWritten> = Effect.void
) {
  const draw = ({ latency = 50 }): Script => ({ ...script, workload: "g-counter", requests: [], latency })
  const trial = (one: Script) =>
    Effect.succeed(
      outcomeOf(one.latency === 50 ? { ...failure, ...found, evidence: ["EVIDENCE"], script: one } : undefined)
    )
  const options = { scriptOf: () => draw({}), conditions: () => ({ fixed: {}, draw }), isJson, shrinkMs: 60_000 }
  yield* search({ trial }, Infinity, interruption, options, challenge, writeRun)
  return (yield* TestConsole.logLines).join()
})

const tooSlow = { ...failure, kind: "final-read-failed: timeout" }

it.effect("a search cites the Gossip Glomers challenge if the node passes a run with that challenge's flags", () =>
  Effect.map(searchCounter(tooSlow, Effect.succeed(outcomeOf())), (text) =>
    assertMentions(text, "--latency 0", "EVIDENCE", "challenge 4", "--rate 100", "--nemesis partition")
  )
)

it.effect(
  "search --json prints one object, whose `cause` cites the Gossip Glomers challenge that the node passed",
  () =>
    Effect.map(searchCounter({}, Effect.succeed(outcomeOf()), true), (text) =>
      assertMentions(JSON.parse(text).cause, "--latency 0", "challenge 4")
    )
)

const printed = Effect.map(Effect.all([TestConsole.logLines, TestConsole.errorLines]), (lines) => lines.join())

it.effect.each<{ what: string; found: Partial<Failure>; facts: ReadonlyArray<string>; tag: string }>([
  { what: "a failure", found: {}, facts: ["script.json", "index.html"], tag: "RunFailed" },
  { what: "a run in doubt", found: { isDoubtful: true }, facts: ["script.json"], tag: "NoResult" },
  { what: "a node that does not start", found: { hasRun: false, cause: "exit" }, facts: [], tag: "NoResult" }
])("a search prints $what before it tries the flags of the Gossip Glomers challenge", ({ facts, found, tag }) =>
  Effect.gen(function* () {
    const draw = ({ latency = 50 }): Script => ({ ...script, workload: "g-counter", requests: [], latency })
    const wrong = { ...failure, ...found, evidence: ["EVIDENCE"] }
    const trial = (one: Script) => Effect.succeed(outcomeOf(one.latency === 50 ? { ...wrong, script: one } : undefined))
    const options = {
      scriptOf: () => draw({}),
      conditions: () => ({ fixed: {}, draw }),
      isJson: false,
      shrinkMs: 60_000
    }
    const challenge = Effect.map(printed, (text) => {
      assertMentions(text, "EVIDENCE", "--latency 0", ...facts)
      return outcomeOf()
    })
    const workers = { trial, guard: { trial, recheck: () => Effect.undefined } }
    const { error } = yield* search(workers, 60_000, Effect.never, options, challenge)
    assert.strictEqual(error?._tag, tag)
    assertMentions(yield* printed, "challenge 4", "real time")
  })
)

it.effect.each([false, true])(
  "a search interrupted in its Gossip Glomers run prints its failure once, and exits with 1 (JSON: %s)",
  (isJson) =>
    Effect.gen(function* () {
      yield* Effect.addFinalizer(() => Effect.sync(() => (process.exitCode = undefined)))
      process.exitCode = undefined
      const isRunning = yield* Deferred.make<void>()
      const challenge = Effect.andThen(Deferred.succeed(isRunning, undefined), Effect.never)
      const text = yield* searchCounter({}, challenge, isJson, Deferred.await(isRunning))
      assert.deepStrictEqual([text.match(/EVIDENCE/g)?.length, process.exitCode], [1, 1])
      assertMentions(isJson ? JSON.parse(text).cause : text, "--rate 100", "interrupted")
    })
)

it.effect.each([false, true])(
  "a search saves the failing run before it tries the flags of the Gossip Glomers challenge (JSON: %s)",
  (isJson) =>
    Effect.gen(function* () {
      const steps: Array<string> = []
      const step = (name: string) => Effect.sync(() => void steps.push(name))
      yield* searchCounter({}, Effect.as(step("challenge"), outcomeOf()), isJson, Effect.never, step("files"))
      assert.deepStrictEqual(steps, ["files", "challenge"])
    })
)

it.effect.each([false, true])(
  "a search interrupted while it writes files prints its failure once, and exits with 1 (JSON: %s)",
  (isJson) =>
    Effect.gen(function* () {
      yield* Effect.addFinalizer(() => Effect.sync(() => (process.exitCode = undefined)))
      process.exitCode = undefined
      const isWriting = yield* Deferred.make<void>()
      const writeRun = Effect.andThen(Deferred.succeed(isWriting, undefined), Effect.never)
      const text = yield* searchCounter({}, Effect.never, isJson, Deferred.await(isWriting), writeRun)
      assert.deepStrictEqual([text.match(/EVIDENCE/g)?.length, process.exitCode], [1, 1])
    })
)

it.effect.each([false, true])(
  "a search saves the shrunk script, not the script that its replay records (interrupted: %s)",
  (interrupts) =>
    Effect.gen(function* () {
      yield* Effect.addFinalizer(() => Effect.sync(() => (process.exitCode = undefined)))
      const isWriting = yield* Deferred.make<void>()
      const writeRun = interrupts ? Effect.andThen(Deferred.succeed(isWriting, undefined), Effect.never) : Effect.void
      const trial = (one: Script) => Effect.succeed(outcomeOf({ ...failure, script: one }))
      const { saved } = yield* search({ trial }, Infinity, Deferred.await(isWriting), {}, Effect.undefined, writeRun)
      assert.isDefined(saved)
      assert.notStrictEqual(saved.seed, recordingSeed)
    })
)

it.effect.each([false, true])("a search prints its finding although the files cannot be written (JSON: %s)", (isJson) =>
  Effect.gen(function* () {
    const writeRun = Effect.fail(new NotWritten({ message: "the disk is full" }))
    const text = yield* searchCounter({}, Effect.never, isJson, Effect.never, writeRun)
    assert.lengthOf(text.match(/EVIDENCE/g) ?? [], 1)
  })
)

it.effect(
  "a search says that a run with --latency 0 passed, without claiming that the flag cures or hides the bug",
  () =>
    Effect.map(searchCounter({ category: "safety" }, Effect.undefined), (text) => {
      assertMentions(text, "fails", "50 ms", "--latency 0", "passed a run")
      assert.notMatch(text, /cure|hid|expose/)
    })
)

const challengeEndings = [
  { what: "gets a wrong answer", outcome: outcomeOf(failure), facts: ["failed", "lost", "--rate 100"] },
  { what: "crashes a node", outcome: outcomeOf({ ...failure, category: "crash" }), facts: ["failed", "--rate 100"] },
  { what: "is in doubt", outcome: outcomeOf({ ...failure, isDoubtful: true }), facts: ["--rate 100", "lost", "may"] },
  { what: "is too slow", outcome: outcomeOf(tooSlow), facts: ["final-read-failed", "--rate 100"] },
  {
    what: "has too few successes",
    outcome: outcomeOf({ ...failure, kind: "unavailable: error", category: "availability" }),
    facts: ["unavailable", "--rate 100"]
  },
  { what: "cannot be judged", outcome: { ...outcomeOf(), isInconclusive: true }, facts: ["--rate 100", "judged"] },
  { what: "cannot be made", outcome: undefined, facts: ["--rate 100", "not be made"] }
]

it.effect.each(challengeEndings.flatMap((ending) => [false, true].map((isJson) => ({ ...ending, isJson }))))(
  "if the run with the Gossip Glomers flags $what, a search says so, and cites no challenge (JSON: $isJson)",
  ({ facts, isJson, outcome }) =>
    Effect.map(searchCounter({}, Effect.succeed(outcome), isJson), (text) => {
      assertMentions(isJson ? JSON.parse(text).cause : text, "--latency 0", ...facts)
      assert.notInclude(text, "challenge")
    })
)

it.effect("a search ends its Gossip Glomers run when --budget is used up, says so, and cites no challenge", () =>
  Effect.gen(function* () {
    const draw = ({ latency = 50 }): Script => ({ ...script, workload: "g-counter", requests: [], latency })
    const trial = (one: Script) =>
      Effect.succeed(outcomeOf(one.latency === 50 ? { ...failure, script: one } : undefined))
    const options = { scriptOf: () => draw({}), conditions: () => ({ fixed: {}, draw }) }
    yield* search({ trial }, Infinity, Effect.never, options, Effect.never)
    assert.notInclude((yield* TestConsole.logLines).join(), "challenge")
    assertMentions((yield* TestConsole.logLines).join(), "--rate 100", "--budget")
  })
)

it.effect.each(["safety", "convergence"] as const)(
  "a search prints the evidence of a %s failure before the setting that the failure depends on",
  (category) =>
    Effect.map(searchCounter({ category }, Effect.succeed(outcomeOf())), (text) =>
      assertMentions(text, "EVIDENCE", "--latency 0", "repeats")
    )
)

it.effect("a script that was never replayed is not said to repeat its failure", () =>
  Effect.gen(function* () {
    const isShrinking = yield* Deferred.make<void>()
    const trial: Trial<never, never> = (_script, monitor) =>
      monitor
        ? Effect.succeed(outcomeOf(failure))
        : Effect.andThen(Deferred.succeed(isShrinking, undefined), Effect.never)
    yield* search({ trial }, Infinity, Deferred.await(isShrinking), { isJson: false })
    assert.notInclude((yield* TestConsole.logLines).join(), "repeats")
  })
)

it.effect.each([false, true])("the condition that a search names is that of the shrunk run (JSON: %s)", (isJson) =>
  Effect.gen(function* () {
    const draw = ({ node_count = 2 }): Script => ({ ...script, workload: "g-counter", nodes: nodeIds(node_count) })
    const trial = (one: Script) =>
      Effect.succeed(outcomeOf(one.nodes.length < 3 ? { ...failure, script: one } : undefined))
    const options = { scriptOf: () => draw({}), conditions: () => ({ fixed: {}, draw }), isJson, shrinkMs: 60_000 }
    const { saved } = yield* search({ trial }, Infinity, Effect.never, options)
    assert.lengthOf(saved?.nodes ?? [], 1)
    assertMentions((yield* TestConsole.logLines).join(), "fails with 1 node", "2 nodes", "--node-count 3")
  })
)

it.effect.each([false, true])("a search announces a confirmed failure while other runs go on (JSON: %s)", (isJson) =>
  Effect.gen(function* () {
    const seen: Array<string> = []
    const lateFailure = Effect.gen(function* () {
      yield* Effect.sleep(50)
      seen.push((yield* TestConsole.errorLines).join())
      return outcomeOf(failure)
    })
    const trial: Trial<never, never> = ({ seed }, monitor) =>
      monitor === undefined || seed === 1 ? Effect.succeed(outcomeOf(failure)) : lateFailure
    yield* search({ trial, guard: { trial, recheck: () => Effect.never } }, Infinity, Effect.never, { isJson })
    assertMentions(seen[0], "confirmed", "lost")
    assert.lengthOf(yield* TestConsole.errorLines.pipe(Effect.map((all) => all.filter((one) => one === seen[0]))), 1)
  })
)

it.effect("a search does not announce one run and then report another", () =>
  Effect.gen(function* () {
    const trial = ({ seed }: Script) => Effect.delay(Effect.succeed(outcomeOf(failure)), seed === 0 ? 50 : 0)
    yield* search({ trial }, Infinity)
    assert.include((yield* TestConsole.logLines).join(), '"run":1,')
    assert.notMatch((yield* TestConsole.errorLines).join(), /run [23]/)
  })
)

it.effect.each([true, false])(
  "a search announces a suspected failure only if a replay confirms it (confirmed: %s)",
  (confirms) =>
    Effect.gen(function* () {
      const trial = () => Effect.succeed(outcomeOf({ ...failure, isDoubtful: true }))
      yield* search({ trial, guard: { trial, recheck: () => Effect.succeed(confirms ? failure : undefined) } }, 60_000)
      assert.strictEqual((yield* TestConsole.errorLines).join().includes("Ctrl-C"), confirms)
    })
)

it.effect("a search does not name a condition that shrinking has removed from the failing run", () =>
  Effect.gen(function* () {
    const draw = ({ latency = 50 }): Script => ({ ...script, workload: "g-counter", nodes: nodeIds(3), latency })
    // The whole run fails only with latency, but a run with fewer requests fails without latency too.
    const fails = ({ latency, requests }: Script): boolean => latency === 50 || requests.length < script.requests.length
    const trial = (one: Script) => Effect.succeed(outcomeOf(fails(one) ? { ...failure, script: one } : undefined))
    const options = { scriptOf: () => draw({}), conditions: () => ({ fixed: {}, draw }), shrinkMs: 60_000 }
    const { saved } = yield* search({ trial }, Infinity, Effect.never, options)
    assert.isDefined(saved)
    assert.strictEqual(toScenario(saved).latency, 0)
    assert.notProperty(JSON.parse(String((yield* TestConsole.logLines)[0])), "cause")
  })
)

it.effect.each([0, 1])("a search claims no failure if a node does not start in the run with index %d", (index) =>
  Effect.gen(function* () {
    const trial = ({ seed }: Script) =>
      Effect.succeed(outcomeOf(seed === index ? { ...failure, hasRun: false } : undefined))
    const { error } = yield* search({ trial }, Infinity, Effect.never, { isJson: false, jobs: 1 })
    assert.strictEqual(error?._tag, "NoResult")
    assert.notMatch(yield* printed, /confirmed|fails/)
  })
)

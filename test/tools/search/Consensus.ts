/**
 * Searches a Raft with each of its planted bugs, and the correct Raft, with several seeds and election timeouts.
 */
import * as Effect from "effect/Effect"
import * as Search from "../../../src/harness/search/Search.ts"
import { txnListAppend } from "../../../src/harness/workload/TxnListAppend.ts"
import { printTable } from "../Results.ts"
import * as Raft from "./Raft.ts"

const nemesis = ["partition", "crash", "pause"] as const
const runs = 200
const seeds = [10_001, 11_001, 12_001, 13_001, 14_001]
const timeoutsMs = [150, 500, 1000]

/** The number of the first run that fails, or a dash. */
const firstFailure = (options: Raft.Options, seed: number) =>
  Search.search({ parts: Raft.parts(options), workload: txnListAppend(), nemesis, runs, seed, shrinkRuns: 1 }).pipe(
    Effect.as("–"),
    Effect.catchTag("Counterexample", ({ message }) => Effect.succeed(/^Run (\d+)/.exec(message)?.[1] ?? message))
  )

const measure = Effect.fnUntraced(function* (electionMs: number) {
  const cells = [`${electionMs} ms`]
  for (const bug of Raft.bugs) {
    const found = yield* Effect.forEach(seeds, (seed) => firstFailure({ bug, electionMs }, seed))
    cells.push(found.join(", "))
  }
  return [...cells, yield* firstFailure({ electionMs }, 1)]
})

/** Prints the first failing run of each search. */
export const printFirstFailures = printTable(["election timeout", ...Raft.bugs, "no bug"], timeoutsMs.map(measure))

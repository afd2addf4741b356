/**
 * Small scripts, and a way to run a pass of the shrinker against a made-up notion of which of them fail.
 */
import { assert } from "@effect/vitest"
import type { Fault } from "../../../src/harness/faults/Fault.ts"
import type { Cause, MessageFate } from "../../../src/harness/history/Inputs.ts"
import type { Pass } from "../../../src/harness/search/Passes.ts"
import type { Script } from "../../../src/harness/search/Script.ts"
import type { Failure } from "../../../src/harness/search/Trial.ts"
import { failure } from "./Outcomes.ts"

export type Request = Script["requests"][number]

/** A script whose requests are at these times, with ids from 0. */
export const scriptOf = (requests: ReadonlyArray<number | Partial<Request>>, more: Partial<Script> = {}): Script => ({
  workload: "g-set",
  nodes: ["n0"],
  time_limit: 5000,
  requests: requests.map((given, id) => ({
    id,
    at: 100 * id,
    node: "n0",
    client: 0,
    request: { type: "add" },
    ...(typeof given === "number" ? { at: given } : given)
  })),
  faults: [],
  fates: [],
  ...more
})

/** Requests 100 ms apart. */
export const evenly = (count: number): ReadonlyArray<number> => Array.from({ length: count }, (_, index) => 100 * index)

export const during = (from: number, to: number, fault: Fault) => ({ from, to, fault })

export const fateOf = (fate: MessageFate["fate"], cause: Cause, more: Partial<MessageFate> = {}): MessageFate => ({
  fate,
  cause,
  src: "n0",
  dest: "n1",
  type: "pass",
  ...more
})

/** The ids of a script's requests, as in "0 2 3". */
export const idsOf = ({ requests }: Script): string => requests.map(({ id }) => id).join(" ")

/** Runs a pass, and returns its candidates and its result. By default, none of them fails. */
export const run = (
  pass: Pass,
  script: Script,
  fails: (candidate: Script) => boolean = () => false,
  more: Partial<Failure> = {}
) => {
  const steps = pass({ ...failure, ...more, script })
  const candidates: Array<Script> = []
  let step = steps.next()
  while (step.done !== true) {
    assert.isBelow(candidates.push(step.value), 1000, "the pass does not end")
    step = steps.next(fails(step.value) ? { ...failure, ...more, script: step.value } : undefined)
  }
  return { candidates, result: step.value.script }
}

/** The candidates of a pass if none of them fails. */
export const candidatesOf = (pass: Pass, script: Script, more: Partial<Failure> = {}): ReadonlyArray<Script> =>
  run(pass, script, undefined, more).candidates

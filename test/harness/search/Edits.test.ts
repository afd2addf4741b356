import { assert, it } from "@effect/vitest"
import { Fault } from "../../../src/harness/faults/Fault.ts"
import { type Cause, keyOf, type MessageFate } from "../../../src/harness/history/Inputs.ts"
import * as Edits from "../../../src/harness/search/Edits.ts"
import type { Script } from "../../../src/harness/search/Script.ts"
import * as Timing from "../../../src/harness/search/Timing.ts"
import { script } from "./Outcomes.ts"

it("shrinking raises the loss rate to 1, unless the rate is fixed or an availability is required", () => {
  const faults = [{ from: 10, to: 20, fault: Fault.Loss({ share: 0.3 }) }]
  const sharesOf = (one: Script) => one.faults.flatMap(({ fault }) => (fault._tag === "Loss" ? [fault.share] : []))
  const saturated = Edits.saturate(script, faults)
  const edited = [
    Edits.restoreSettings(saturated, {}),
    Edits.restoreSettings(saturated, { loss_rate: 0.3 }),
    Edits.saturate({ ...script, availability: 0.5 }, faults)
  ]
  assert.deepStrictEqual(edited.flatMap(sharesOf), [1, 0.3, 0.3])
})

const fateOf = (fate: MessageFate["fate"], cause: Cause, delay: number, type = "pass"): MessageFate => ({
  fate,
  cause,
  src: "n0",
  dest: "n1",
  type,
  delay
})

it("removing a request removes the faults of its messages, and keeps those of timer messages", () => {
  const fates = [0, 1, "timer"].map((cause) => fateOf("late", cause, 5))
  const kept = Edits.keepRequests({ ...script, fates }, script.requests.slice(1))
  assert.deepStrictEqual(kept.fates, fates.slice(1))
})

/** Stretches requests at these times, whose messages were sent at those. */
const stretch = (times: ReadonlyArray<number>, sent: ReadonlyArray<readonly [MessageFate, number]>) => {
  const requests = script.requests.slice(0, times.length).map((one, index) => ({ ...one, at: times[index] ?? 0 }))
  const departures = new Map(sent.map(([fate, at]) => [keyOf(fate), at]))
  const timing = { arrivals: new Map(), fates: sent.map(([fate]) => fate), departures }
  const result = Timing.pinAndStretch({ ...script, requests }, timing, 30)
  return [result.requests.map(({ at }) => at), result.fates.map(({ delay }) => delay)]
}

it("stretching a script's timing keeps the order of arrivals, widens short gaps, and keeps long ones", () => {
  // Request 0 is passed on, arrives after request 1, and is answered after request 2. Its copy comes long after that.
  const sent = [
    [fateOf("late", 0, 3), 100],
    [fateOf("twice", 0, 200), 100],
    [fateOf("late", 0, 4, "pass_ok"), 104]
  ] as const
  assert.deepStrictEqual(stretch([100, 101, 106, 301], sent), [
    [100, 130, 190, 442],
    [60, 312, 59]
  ])
})

it("stretching a script's timing extends no delay beyond a second, and shortens none", () => {
  const sent = [990, 1500].map((delay, cause) => [fateOf("late", cause, delay), cause] as const)
  assert.deepStrictEqual(stretch([0, 1, 2, 3], sent)[1], [1000, 1500])
})

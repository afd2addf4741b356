import { assert, it } from "@effect/vitest"
import { Fault } from "../../../src/harness/faults/Fault.ts"
import * as Edits from "../../../src/harness/search/Edits.ts"
import type { Script } from "../../../src/harness/search/Script.ts"
import * as Timing from "../../../src/harness/search/Timing.ts"
import { script } from "./Outcomes.ts"

it("loss is saturated unless its rate is fixed or availability is demanded", () => {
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

it("stretching makes no delay longer than a second, and none shorter", () => {
  const fates = [20, 900, 1500].map(
    (delay, cause) => ({ fate: "late", cause, src: "n0", dest: "n1", type: "tell", delay }) as const
  )
  const stretched = Timing.pinAndStretch(script, { arrivals: new Map(), fates }, 10)
  assert.deepStrictEqual(
    stretched.fates.map(({ delay }) => delay),
    [200, 1000, 1500]
  )
})

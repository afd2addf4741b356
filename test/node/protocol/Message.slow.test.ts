/** Many random messages survive a round trip. */
import { describe, it } from "@effect/vitest"
import { AnyMessage, assertRoundTrip } from "./RoundTrip.ts"

describe("Message", () => {
  it.prop(
    "1,500 random messages survive encoding, printing and reading unchanged",
    AnyMessage.fields,
    (sample) => assertRoundTrip(sample),
    { arbitrary: { runs: 1500, seed: 1 } }
  )
})

/**
 * Holds the Kafka checker against the verdicts that Jepsen has given.
 */
import { assert, it } from "@effect/vitest"
import { kafka } from "../../../../src/harness/workload/Kafka.ts"
import { histories, restore } from "../Jepsen.ts"

/** Tests either the large histories or all the others. */
export const testAgainstJepsen = (size: "large" | "small") => {
  const selected = histories("kafka").filter(({ name }) => name.startsWith("large") === (size === "large"))
  it.each(selected)("the kafka history $name gets Jepsen's verdict: $about", (judged) => {
    const { anomalies = [], valid } = kafka().check(restore(judged, kafka()))
    assert.strictEqual(
      valid,
      judged.valid,
      `${anomalies.map(({ name }) => name).join()} instead of ${judged.anomalies.join()}`
    )
    for (const { requests } of anomalies) assert.isNotEmpty(requests)
  })
}

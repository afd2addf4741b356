/**
 * The Kafka checker agrees with Jepsen's.
 */
import { assert, describe, it } from "@effect/vitest"
import { kafka } from "../../../../src/harness/workload/Kafka.ts"
import { histories, restore } from "../Jepsen.ts"

describe("the Kafka checker", () => {
  it.each(histories("kafka"))("the kafka history $name gets Jepsen's verdict: $about", (judged) => {
    const { anomalies = [], valid } = kafka().check(restore(judged, kafka()))
    assert.strictEqual(
      valid,
      judged.valid,
      `${anomalies.map(({ name }) => name).join()} instead of ${judged.anomalies.join()}`
    )
    for (const { requests } of anomalies) assert.isNotEmpty(requests)
  })
})

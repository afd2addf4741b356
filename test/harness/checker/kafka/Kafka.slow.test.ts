/**
 * The Kafka checker agrees with Jepsen's on large histories.
 */
import { describe } from "@effect/vitest"
import { testAgainstJepsen } from "./Verdicts.ts"

describe("the Kafka checker", () => {
  testAgainstJepsen("large")
})

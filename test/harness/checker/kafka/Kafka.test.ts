/**
 * The Kafka checker agrees with Jepsen's.
 */
import { describe } from "@effect/vitest"
import { testAgainstJepsen } from "./Verdicts.ts"

describe("the Kafka checker", () => {
  testAgainstJepsen("small")
})

/**
 * The script of a run gives the same run, for the workloads that the quick tests leave out.
 */
import { describe } from "@effect/vitest"
import * as Programs from "../../../src/harness/programs/Programs.ts"
import { testReplays } from "./Replays.ts"

describe("a script", () => {
  testReplays(Programs.workloads.filter((workload) => workload !== "broadcast"))
})

/**
 * Nodes in Python, in virtual time.
 */
import { describe } from "@effect/vitest"
import { conformance, nodeFolder } from "../harness/drivers/lockstep/Conformance.ts"

describe("Python in lock-step", () => {
  conformance("threads", () => `${nodeFolder}/probe_threads.py`)
  conformance("asyncio", () => `${nodeFolder}/probe_asyncio.py`)
})

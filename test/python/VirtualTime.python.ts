/**
 * Nodes in Python, in virtual time.
 */
import { describe } from "@effect/vitest"
import { conformance, nodeFolder, waysOfWaiting } from "../harness/drivers/lockstep/Conformance.ts"

describe("Python in lock-step", () => {
  conformance("threads", () => `${nodeFolder}/probe_threads.py`)
  conformance("asyncio", () => `${nodeFolder}/probe_asyncio.py`)

  waysOfWaiting(
    `${nodeFolder}/waits.py`,
    "executor100 pool100 queue100 process_queue100 semaphore100 to_thread100 sched100 selector100 pipe100 pair100 " +
      "accept100 cached100 own_signal processor",
    {
      child: "child process",
      fork: "child process",
      spawn: "child process",
      system: "child process",
      replace: "another program",
      alarm: "timer",
      interval_timer: "timer",
      signal_wait: "signal",
      thread_kill: "signal",
      interrupt: "signal",
      datagram: "datagram",
      thread_signal: "signal",
      connection: "socket",
      native_sleep: "usleep",
      shared_database: "SQLite"
    }
  )
})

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
      "accept100 cached100 own_signal processor child system watchdog alarm100 interval100 thread_kill100 " +
      "interrupt100 pause100 connection datagram native_sleep database100 database_upgrade database_commit100 database_wal100",
    {
      endless_child: "child process",
      fork: "child process",
      replace: "another program",
      signal_wait: "signal",
      silent_peer: "socket",
      async_connection: "asyncio",
      database_script: "SQLite"
    }
  )
})

/**
 * An application that joins a cluster, blocks its event loop until its node is no longer up to date, and ends when the
 * node is up to date again: `node BlockedApplication.cjs URL CLUSTER`.
 */
import { setTimeout as sleep } from "node:timers/promises"
import { join } from "../../src/promises.ts"

const [, , servers = "", cluster = ""] = process.argv

void join({ servers, cluster, node: "app", inMemory: true }).then(async (gossip) => {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 11_000)
  const untilCurrent = async (): Promise<void> => {
    await sleep(500)
    if (!(await gossip.status()).current) await untilCurrent()
  }
  await untilCurrent()
  // The node's logger runs in a fiber of its own.
  await sleep(500)
  await gossip.close()
})

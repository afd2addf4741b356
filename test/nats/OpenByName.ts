/**
 * Makes one attempt to connect to NATS by a host name: `node OpenByName.cjs IPS OPTIONS`. Every name resolves to the
 * comma-separated IPS, and OPTIONS is JSON. The program prints `connected`, or the reason of the failure.
 *
 * It is a process of its own, because the fault that it looks for is a segmentation fault.
 */
import { strict as assert } from "node:assert"
import dns from "node:dns"
import { writeSync } from "node:fs"
import * as Result from "effect/Result"
import * as Client from "../../src/service/nats/Client.ts"
import * as Endpoints from "../../src/service/nats/Endpoints.ts"
import { reasonOf } from "../../src/service/nats/NatsError.ts"
import { lookupOf } from "./Dns.ts"

const [, , ips = "", json = ""] = process.argv

const main = async (): Promise<void> => {
  Reflect.set(dns, "lookup", lookupOf(ips.split(",")))
  const options = JSON.parse(json)
  const [endpoint] = Result.getOrThrow(Endpoints.parse(options))
  assert.ok(endpoint)
  const outcome = await Client.open(endpoint, options, new AbortController().signal).then(
    (session) =>
      session
        .ping()
        .then(session.close)
        .then(() => "connected"),
    reasonOf
  )
  writeSync(1, outcome)
  assert.ok(!process.getActiveResourcesInfo().includes("Timeout"), "a timer is left running")
}

void main()

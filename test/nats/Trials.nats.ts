/**
 * The short versions of the recovery trials. Only their outcomes are checked, because timings vary on a busy machine.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { live } from "../process/Executable.ts"
import * as Trials from "./Trials.ts"

describe.concurrent("recovery of a cluster on NATS", () => {
  it.live("a node that joins an idle cluster gets all values", () => live(Trials.joining(2000)))

  it.live("nothing is lost when all servers, with TLS, restart together while applications add values", () =>
    live(Trials.serversAway(1500, 2))
  )

  it.live("a node that is frozen for longer than the heartbeat timeout catches up", () => live(Trials.stopped(6000)))

  it.live("nothing acknowledged is lost when all nodes are killed under load and restart from disk", () =>
    live(Effect.map(Trials.killed(2), (acknowledged) => assert.isAbove(acknowledged, 0)))
  )

  it.live("nothing is lost when two of three servers are killed", () => live(Trials.serversKilled))

  it.live("nothing is lost when the servers are partitioned from each other", () => live(Trials.partitioned(6000)))

  it.live("a node that is killed and restarted repeatedly catches up each time", () => live(Trials.restarted(3)))

  it.live("nothing is lost when clients broadcast as fast as they can", () => live(Trials.compared(2000, 1)))

  it.live("a node that starts with many values on disk has them all", () => live(Trials.recovering(20_000)))
})

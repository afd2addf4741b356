/**
 * Finds out whether a cluster has a running node, without joining that cluster.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import type { NodeId } from "../../node/protocol/Message.ts"
import * as RunningTime from "../../node/runtime/environment/RunningTime.ts"
import * as Connection from "./Connection.ts"
import * as Messages from "./membership/Messages.ts"
import * as Subjects from "./Subjects.ts"

/** As long as discovery waits for a first peer. */
const timeoutMs = 5000

const decoder = new TextDecoder()

/** In a large cluster, a node sends a heartbeat to all only if it is asked to. */
const rollCall = JSON.stringify(Messages.Message.cases.roll_call.make({}))

/** Whether a node of the cluster answers. It needs no permissions beyond those of the node `self`. */
export const findsPeer = Effect.fnUntraced(function* (options: Connection.Options, cluster: string, self: NodeId) {
  const connection = yield* Connection.open(options, { checksFailover: false })
  const found = yield* Deferred.make<boolean>()
  connection.subscribe(Subjects.groupWildcard(cluster, Subjects.members), ({ payload }) => {
    const type = Result.getOrUndefined(Messages.decode(decoder.decode(payload)))?.type
    // A roll call may come from another process that only searches.
    if (type === "here" || type === "starting") Deferred.doneUnsafe(found, Effect.succeed(true))
  })
  connection.publish(Subjects.toGroup(cluster, Subjects.members, self), rollCall)
  const timeout = Effect.as(RunningTime.sleep(timeoutMs), false)
  return yield* Effect.raceAllFirst([Deferred.await(found), connection.refused, timeout])
}, Effect.scoped)

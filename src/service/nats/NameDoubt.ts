/**
 * Whether another process may have this node's name, as after this process was frozen and an operator replaced it. Both
 * processes then get the requests for that name. So neither may refuse a write: the other may be applying it.
 *
 * No timer is needed to notice a replacement. The replacement sends a heartbeat as it subscribes to the name, and NATS
 * delivers that heartbeat before any request that both processes get. Only a reconnect can lose the heartbeat.
 */
import * as Effect from "effect/Effect"
import * as FiberSet from "effect/FiberSet"
import type * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import type { NodeId } from "../../node/protocol/Message.ts"
import type { Connection, Message } from "./ConnectionShape.ts"
import * as FailureTimeout from "./FailureTimeout.ts"
import * as Messages from "./membership/Messages.ts"
import { checkName, type Presence } from "./Presence.ts"
import * as Subjects from "./Subjects.ts"

const decoder = new TextDecoder()

/**
 * Makes the function that says whether the name is in doubt. The name must have been checked in the present session.
 */
export const make = Effect.fnUntraced(function* (
  connection: Connection,
  { nameTaken }: Pick<Presence, "nameTaken">,
  cluster: string,
  self: NodeId
): Effect.fn.Return<() => boolean, never, Scope.Scope> {
  const fork = yield* FiberSet.makeRuntime()
  let doubts = 0
  let connects = connection.connects()
  const doubtDuring = (wait: Effect.Effect<void>): void => {
    doubts++
    fork(Effect.map(wait, () => doubts--))
  }

  // The doubt outlasts the dispute over the name, because requests that both processes got may still be in the inbox.
  const awaitRivalGone = Effect.andThen(Effect.sleep(FailureTimeout.defaultMs), checkName(connection))
  const onOwnName = ({ payload }: Message): void => {
    if (Messages.hasHeartbeat(decoder.decode(payload))) doubtDuring(awaitRivalGone)
  }
  // A connection never gets its own messages.
  connection.subscribe(Subjects.toGroup(cluster, Subjects.members, self), onOwnName)
  connection.subscribe(Subjects.to(cluster, self, self), onOwnName)

  // After a connect the node greets all nodes, and a rival answers with a heartbeat.
  const onConnectionChange = Effect.sync(() => {
    if (connects !== connection.connects()) doubtDuring(checkName(connection))
    connects = connection.connects()
  })
  yield* Effect.forkScoped(Stream.runForEach(connection.changes, () => onConnectionChange))
  yield* Effect.forkScoped(Effect.catch(nameTaken, () => Effect.sync(() => doubtDuring(Effect.never))))

  return () => doubts > 0 || connects !== connection.connects()
})

/**
 * The nodes of a cluster tell each other that they are there.
 */
import * as Clock from "effect/Clock"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Queue from "effect/Queue"
import * as Random from "effect/Random"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import type { Identity } from "../../node/State.ts"
import type { NodeId } from "../../protocol/Message.ts"
import { type Connection, type Message, NatsError } from "./Connection.ts"
import * as Membership from "./Membership.ts"
import * as Subjects from "./Subjects.ts"

/** What a node says to all others. `process` tells it from others of its name, before or after. */
const Sign = Schema.Union([
  Schema.Struct({ type: Schema.tag("here"), process: Schema.String }),
  Schema.Struct({ type: Schema.tag("gone"), process: Schema.String }),
  /** Asks everybody to say that they are there. */
  Schema.Struct({ type: Schema.tag("who") })
]).pipe(Schema.toTaggedUnion("type"))

const decodeSign = Schema.decodeUnknownOption(Schema.fromJsonString(Sign))

/** After one change others are likely to follow: when a server has come back, nodes return one by one. */
const gathering = "100 millis"

/** Many who ask within this time get one answer. */
const betweenAnswers = "50 millis"

/** How long a node that ends tries to say so. */
const patience = "300 millis"

/** Finds out who is there, and that nobody has this node's name. The others do not know of it yet. */
export const make = Effect.fnUntraced(function* (connection: Connection, cluster: string, self: NodeId) {
  const clock = yield* Clock.Clock
  const now = () => Number(clock.monotonicTimeNanosUnsafe()) / 1e6
  const process = `${clock.currentTimeMillisUnsafe()} ${yield* Random.nextInt}`
  const failure = yield* Deferred.make<never, NatsError>()
  const changed = yield* Queue.sliding<void>(1)
  const asked = yield* Queue.sliding<void>(1)
  let isMember = false
  let membership = Membership.alone(now())

  const update = (next: Membership.Membership): void => {
    if (next.changes !== membership.changes) Queue.offerUnsafe(changed, undefined)
    membership = next
  }
  const say = (sign: typeof Sign.Type) =>
    Effect.sync(() => connection.publish(Subjects.toSome(cluster, Subjects.members, self), JSON.stringify(sign)))
  const here = say({ type: "here", process })

  const meetNamesake = (other: string): void => {
    // Of two that have come at the same time, the later one leaves.
    if (other === process || (isMember && other > process)) return
    const message = `the cluster ${cluster} has a node named ${self} already: give this one another name, with --node`
    Deferred.doneUnsafe(failure, new NatsError({ message }))
  }
  const take = ({ payload, subject }: Message): void => {
    const from = Subjects.senderOf(subject)
    const sign = decodeSign(new TextDecoder().decode(payload))
    if (from === undefined || Option.isNone(sign)) return
    Sign.match(sign.value, {
      here: ({ process: other }) =>
        from === self ? meetNamesake(other) : update(Membership.here(membership, from, other, now())),
      gone: ({ process: other }) => update(Membership.gone(membership, from, other)),
      who: () => void Queue.offerUnsafe(asked, undefined)
    })
  }

  connection.subscribe(Subjects.ofSome(cluster, Subjects.members), take)
  yield* say({ type: "who" })
  yield* connection.flush
  yield* Effect.timeoutOption(Effect.raceFirst(Deferred.await(failure), connection.refused), gathering)

  const look = Effect.suspend(() => {
    // Without a server, nobody can be heard.
    if (connection.isConnected()) update(Membership.look(membership, now()))
    return Effect.andThen(here, Effect.sleep(Membership.interval(membership)))
  })
  const answer = Effect.andThen(Queue.take(asked), Effect.andThen(here, Effect.sleep(betweenAnswers)))
  const returned = Effect.suspend(() => {
    update(Membership.spared(membership, now()))
    return Effect.andThen(here, say({ type: "who" }))
  })

  /** Joins the others, until the scope closes. */
  const join = Effect.gen(function* () {
    isMember = true
    yield* Effect.addFinalizer(() =>
      Effect.andThen(say({ type: "gone", process }), Effect.timeoutOption(connection.flush, patience))
    )
    yield* Effect.forkScoped(Effect.forever(look))
    yield* Effect.forkScoped(Effect.forever(answer))
    yield* Effect.forkScoped(
      Stream.runForEach(Stream.filter(connection.changes, connection.isConnected), () => returned)
    )
  })

  const current = Effect.sync((): Identity => ({ self, nodes: Membership.nodes(membership, self) }))
  const next = Queue.take(changed).pipe(
    Effect.andThen(Effect.sleep(gathering)),
    Effect.andThen(Queue.clear(changed)),
    Effect.andThen(current)
  )
  return {
    members: Stream.concat(Stream.fromEffect(current), Stream.fromEffectRepeat(next)),
    replaced: Deferred.await(failure),
    join
  }
})

/** Whole nodes with a map and the real membership, on a NATS server in memory and in virtual time. */
import { assert } from "@effect/vitest"
import * as Clock from "effect/Clock"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import { constVoid } from "effect/Function"
import * as Layer from "effect/Layer"
import * as Logger from "effect/Logger"
import * as Queue from "effect/Queue"
import * as Ref from "effect/Ref"
import * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import * as Parts from "../../../src/node/api/Parts.ts"
import { unconfirmedCount } from "../../../src/node/api/Replicas.ts"
import type { Profile } from "../../../src/node/gossip/Settings.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as Journal from "../../../src/node/runtime/persistence/Journal.ts"
import * as State from "../../../src/node/runtime/step/State.ts"
import { acceptPrinted } from "../../../src/node/runtime/transport/PlainData.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"
import * as Codec from "../../../src/service/nats/Codec.ts"
import type { Connection, Message } from "../../../src/service/nats/ConnectionShape.ts"
import * as FailureTimeout from "../../../src/service/nats/FailureTimeout.ts"
import * as Presence from "../../../src/service/nats/Presence.ts"
import * as Subjects from "../../../src/service/nats/Subjects.ts"
import { makeServer } from "./MemoryServer.ts"

const makeTransport = Effect.fnUntraced(function* (connection: Connection, self: string) {
  const presence = yield* Effect.orDie(Presence.make(connection, "c", self, FailureTimeout.defaultMs))
  const inbox = yield* Queue.unbounded<Message>()
  const scope = yield* Effect.scope
  const enqueue = (message: Message) => void (presence.intercept(message) || Queue.offerUnsafe(inbox, message))
  const join = Effect.suspend(() => {
    connection.subscribe(Subjects.wildcard("c", self), enqueue)
    connection.subscribe(Subjects.groupWildcard("c", Subjects.allNodes), enqueue)
    return Effect.as(Scope.provide(presence.join(constVoid), scope), Stream.fromQueue(inbox))
  })
  return Transport.of({
    members: presence.members,
    incoming: Stream.map(Stream.unwrap(join), ({ payload, subject }) =>
      Codec.toLine(payload, Subjects.senderOf(subject) ?? "", self, false)
    ),
    send: acceptPrinted((messages) =>
      Effect.sync(() => {
        for (const one of messages) connection.publish(Subjects.route("c", one.dest, self), Codec.printer()(one))
      })
    ),
    onHealth: presence.onHealth,
    onStoredData: presence.onStoredData,
    batches: true,
    farewell: "450 millis"
  })
})

/** A payload as release 0.9.0 sends it: without the fields about disks that came later. */
const asOfRelease090 = (text: string): string | undefined => {
  const { message, type } = JSON.parse(text)
  if (message?.type === "gossip_ack" && "digest" in message) return undefined
  const later = new Set(["disk_seen", "unsaved", ...(type === "here" || type === "who" ? ["durable"] : [])])
  return JSON.stringify(JSON.parse(text, (name, value) => (later.has(name) ? undefined : value)))
}

/**
 * A node whose name begins with `disk` has a journal, which is merged beside the parts if the name ends with `merged`.
 * A node whose name ends with `old` sends what 0.9.0 sends.
 */
export const makeCluster = Effect.fnUntraced(function* (profile?: Profile) {
  const server = yield* makeServer
  const scope = yield* Scope.fork(yield* Effect.scope)
  const disks = new Map<string, Array<Journal.Entry>>()
  const nodes = new Map<string, Effect.Success<ReturnType<typeof launch>>>()
  const nodeOf = (name: string) => nodes.get(name) ?? assert.fail(`${name} is not running`)

  const journalOf = (name: string): Journal.Keeper => {
    if (!name.startsWith("disk")) return Journal.none
    const records = disks.get(name) ?? []
    disks.set(name, records)
    return {
      open: (_, start, restore) => Effect.sync(() => records.reduce(restore, start)),
      note: (entries) => void records.push(...JSON.parse(JSON.stringify(entries))),
      synced: Effect.void
    }
  }

  const launch = Effect.fnUntraced(function* (name: string) {
    const link = { isCut: false }
    const connection = server.connect((text) =>
      link.isCut ? undefined : name.endsWith("old") ? asOfRelease090(text) : text
    )
    const state = yield* Ref.make(State.initial)
    const map = yield* Deferred.make<ReplicatedMap["Service"]>()
    const configuration = Parts.configuration(Parts.ofService({ profile, settings: {}, peers: "all" }))
    const parts = Layer.effectDiscard(Deferred.into(ReplicatedMap, map)).pipe(
      Layer.provide(ReplicatedMap.layerNoDeps),
      Layer.provide(configuration)
    )
    const journal = journalOf(name)
    const isMerged = name.endsWith("merged")
    const fiber = yield* Node.runIn(
      state,
      isMerged ? Layer.merge(parts, Layer.succeed(Journal.Journal, journal)) : parts
    ).pipe(
      Effect.provide(Layer.merge(Layer.effect(Transport, makeTransport(connection, name)), Logger.layer([]))),
      Effect.provideService(Journal.Journal, isMerged ? Journal.none : journal),
      Effect.forkIn(scope)
    )
    return { fiber, link, map, state }
  })

  const advanceUntil = Effect.fnUntraced(function* (isDone: () => boolean) {
    for (let steps = 0; !isDone(); steps++) {
      assert.isBelow(steps, 3000, "timed out waiting for the condition")
      yield* TestClock.adjust(20)
    }
  })

  /** Shuts nodes down together. Returns how long that took, and the nodes that have reported a loss, as in "a: 2". */
  const stop = Effect.fnUntraced(function* (...names: ReadonlyArray<string>) {
    const beganMs = yield* Clock.currentTimeMillis
    const stopping = names.map(nodeOf)
    for (const { fiber } of stopping) yield* Effect.forkChild(Fiber.interrupt(fiber))
    yield* advanceUntil(() => stopping.every(({ fiber }) => fiber.pollUnsafe() !== undefined))
    const losses = names.flatMap((name) => {
      const count = Ref.getUnsafe(nodeOf(name).state).health?.undelivered ?? 0
      nodes.delete(name)
      return count > 0 && !disks.has(name) ? [`${name}: ${count}`] : []
    })
    return { losses, tookMs: (yield* Clock.currentTimeMillis) - beganMs }
  })
  // A shutdown needs the clock to advance, also at the end of a test.
  yield* Effect.addFinalizer(() => Effect.suspend(() => stop(...nodes.keys())))

  return {
    stop,
    running: () => [...nodes.keys()],
    /** Starts nodes, and waits until they are up to date. */
    start: Effect.fnUntraced(function* (...names: ReadonlyArray<string>) {
      for (const name of names) nodes.set(name, yield* launch(name))
      const isCurrent = (name: string) => Ref.getUnsafe(nodeOf(name).state).health?.readiness?.state === "current"
      yield* advanceUntil(() => names.every(isCurrent))
    }),
    /** From now on, nothing that the node sends arrives, not even its leave message. */
    crash: (name: string) => Effect.suspend(() => ((nodeOf(name).link.isCut = true), stop(name))),
    unconfirmedAt: (name: string) => unconfirmedCount(Ref.getUnsafe(nodeOf(name).state)),
    mapOf: (name: string) => Deferred.await(nodeOf(name).map),
    /** Whether some disk has a put of this key. */
    isSaved: (key: string) => JSON.stringify([...disks.values()]).includes(JSON.stringify(key))
  }
})

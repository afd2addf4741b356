/**
 * Compaction of the real map's journal on a simulated disk, with a crash at every operation.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import * as Wire from "../../../src/node/protocol/Wire.ts"
import { intercepting, Machine, path } from "../../service/journal/Machine.ts"

const draftPath = `${path}.new`
const hourMs = 3_600_000

interface Entry {
  readonly key: string
  readonly value: unknown
  readonly version: string
  readonly ttl_ms?: number
}

type Ask = (body: object) => Effect.Effect<{ readonly version: string; readonly entries: ReadonlyArray<Entry> }>

/** Runs a cluster of one for as long as its client does. */
const withNode = Effect.fnUntraced(function* <A>(client: (ask: Ask) => Effect.Effect<A>) {
  const requests = yield* Queue.unbounded<string>()
  const replies = yield* Queue.unbounded<string>()
  const transport = Transport.of({
    incoming: Stream.fromQueue(requests),
    send: (messages) => Effect.asVoid(Queue.offerAll(replies, messages.map(Wire.printer())))
  })
  yield* Effect.forkScoped(Effect.provideService(Node.run(ReplicatedMap.layer), Transport, transport))
  const send = (body: object) => Queue.offer(requests, JSON.stringify({ src: "c1", dest: "n1", body }))
  const ask: Ask = (body) =>
    Effect.andThen(
      send({ ...body, msg_id: 1 }),
      Effect.map(Queue.take(replies), (line) => JSON.parse(line).body)
    )
  yield* ask({ type: "init", node_id: "n1", node_ids: ["n1"] })
  return yield* client((body) =>
    "message" in body ? Effect.andThen(send(body), ask({ type: "map_list" })) : ask(body)
  )
})

const put = (key: string, value: unknown, more = {}) => ({ type: "map_put", key, value, ...more })

/** A message from a peer with this version, as one that has been away would send it. */
const forward = (key: string, writer: string, seq: number, value: unknown) => ({
  type: "gossip_map",
  message: { type: "gossip", messages: [{ put: [writer, seq, 9e12, key], value }] }
})

/** A journal just short of compaction, with a countdown, a removed key and a conflict. Returns the removed version too. */
const prepare = () => {
  const machine = new Machine()
  const client = Effect.fnUntraced(function* (ask: Ask) {
    yield* ask(put("countdown", 0, { ttl_ms: hourMs }))
    yield* ask(put("conflict", "ours"))
    yield* ask(forward("conflict", "0".repeat(14), 0, "theirs"))
    const { version } = yield* ask(put("removed", 0))
    yield* ask({ type: "map_remove", key: "removed" })
    yield* Effect.sleep("20 seconds")
    for (let count = 0; count < 24; count++) yield* ask(put("large", "x".repeat(20_000)))
    yield* ask({ type: "map_remove", key: "large" })
    return version
  })
  const [writer = "", seq] = Effect.runSync(machine.run(withNode(client))).split("-")
  return { journal: machine.read(), removed: forward("removed", writer, Number(seq), 0) }
}

/** The first two writes make the compaction due, and the others come during it. */
const writes = [
  put("large", "y".repeat(30_000)),
  put("large", "small"),
  ...[1, 2, 3].flatMap((round) => [put("a", round), put(`b${round}`, round), { type: "map_remove", key: "a" }])
]

/** What the map shows after the first writes. */
const expectedAfter = (count: number) => {
  const values = new Map<string, unknown>([
    ["conflict", "theirs"],
    ["countdown", 0]
  ])
  for (const write of writes.slice(0, count)) {
    if ("value" in write) values.set(write.key, write.value)
    else values.delete(write.key)
  }
  return [...values].toSorted(([a], [b]) => (a < b ? -1 : 1))
}

it.each(["a power cut", "kill -9"])("%s at any operation of a compaction loses nothing of the map", (crash) => {
  const { journal, removed } = prepare()
  const crashedAt = new Set<string>()
  for (let point = 0, isDone = false; !isDone; point++) {
    const machine = new Machine(point).write(journal)
    let operations = 0
    let acknowledged = 0
    const isDead = () => operations > point
    machine.intercept = intercepting((operation, name) => {
      if (operations++ === point) crashedAt.add(`${operation} ${name}`)
      return isDead() ? Effect.interrupt : Effect.void
    })
    const fiber = machine.start(
      withNode((ask) => Effect.forEach(writes, (write) => Effect.map(ask(write), () => acknowledged++)))
    )
    machine.time.advance(machine.time.now + 900, Infinity, isDead)
    isDone = !isDead()
    if (crash === "a power cut") machine.powerCycle()
    fiber.interruptUnsafe()
    machine.advance(100)
    machine.intercept = (files) => files
    if (isDone) assert.isBelow(machine.size(), 40_000)

    const read = (ask: Ask) => Effect.all([ask(removed), ask({ type: "map_get", key: "conflict" })])
    const [{ entries }, conflict] = Effect.runSync(machine.run(withNode(read)))
    const where = `operation ${point}`
    // The write that was not acknowledged yet may be there too.
    const allowed = [expectedAfter(acknowledged), expectedAfter(acknowledged + 1)]
    assert.deepInclude(
      allowed,
      entries.map(({ key, value }): [string, unknown] => [key, value]),
      where
    )
    assert.containSubset(conflict, { conflicts: [{ value: "ours" }] }, where)
    assert.approximately(entries.find(({ key }) => key === "countdown")?.ttl_ms ?? 0, hourMs - 20_000, 1000, where)
  }
  const ofDraft = ["open", "write", "sync", "rename"].map((operation) => `${operation} ${draftPath}`)
  assert.includeMembers([...crashedAt], ofDraft)
})

/**
 * Clients against a scripted node.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Option from "effect/Option"
import * as Result from "effect/Result"
import type * as History from "../../../src/harness/history/History.ts"
import type { WireBody } from "../../../src/node/protocol/Message.ts"
import * as Wire from "../../../src/node/protocol/Wire.ts"
import { Clients } from "../../../src/harness/world/clients/Clients.ts"
import { Network } from "../../../src/harness/world/network/Network.ts"
import * as Inboxes from "../../../src/harness/world/network/Inboxes.ts"
import { Broadcast, BroadcastOk, Read, ReadOk } from "../../../src/node/protocol/Broadcast.ts"
import type { Value } from "../../../src/node/protocol/Value.ts"
import * as Workload from "../../../src/harness/workload/Workload.ts"
import { VirtualTime } from "../../../src/harness/world/time/VirtualTime.ts"

/** The request with this body. */
const ask = <Op extends History.Operation>(call: Workload.Call<Op>, body: Op["request"]) =>
  Option.getOrThrow(Option.fromUndefinedOr(call.ask(body)))

const broadcasts = Workload.update(Broadcast, BroadcastOk)
const broadcast = (message: Value) => ask(broadcasts, { type: "broadcast", message })

const read = ask(Workload.query(Read, ReadOk), { type: "read" })

type Operation = ReturnType<(typeof read | ReturnType<typeof broadcast>)["conclude"]>

type Reply = (request: Wire.Envelope, send: (body: WireBody, after?: number, by?: string) => void) => void

/** Clients of n0, which replies with `reply`, optionally through n1. */
const make = (reply: Reply, count = 1) => {
  const time = new VirtualTime()
  const requests: Array<Wire.Envelope> = []
  const network: Network = new Network({
    time,
    servers: new Map([
      ["n0", "n0"],
      ["n1", "n1"]
    ]),
    queue: Inboxes.make,
    transits: () => [{ latencyMs: 0 }],
    isClient: (name) => clients.has(name),
    receive: (transmission) => {
      if (transmission.dest !== "n0") {
        clients.receive(transmission)
        return true
      }
      const request = Result.getOrThrow(Wire.envelope(transmission.text))
      requests.push(request)
      reply(request, (body, after = 0, src = "n0") =>
        time.after(after, () => {
          const text = JSON.stringify({ src, dest: request.src, body })
          network.send({ src, dest: request.src, type: body.type, text })
        })
      )
      return true
    }
  })
  const learned: Array<Operation> = []
  const clients = new Clients<Operation>({
    nodes: ["n0"],
    count,
    timeoutMs: 5000,
    time,
    send: (frame) => network.send(frame),
    learn: (operation) => learned.push(operation)
  })
  return {
    clients,
    network,
    requests,
    time,
    run: () => {
      while (!time.isIdle) time.step()
      assert.deepStrictEqual(learned, clients.operations)
      return clients.operations.map(({ completed, ending, f, invoked }) => ({ f, ending, took: completed - invoked }))
    }
  }
}

const answer =
  (body: WireBody): Reply =>
  ({ body: { msg_id } }, send) =>
    send({ ...body, in_reply_to: msg_id }, 20)

/** A session that makes exactly these requests, each `after` ms after the previous one. */
const session = (...asked: ReadonlyArray<readonly [after: number, asked: Workload.Asked<Operation>]>) => {
  const left = [...asked]
  return {
    arrive: () => {
      const [after, next] = left.shift() ?? [Infinity, read]
      return { after, ask: () => next }
    }
  }
}

/** A session that makes one final read in every slot. */
const finalRead = () => {
  const asked = new Set<number>()
  return {
    last: ({ place: slot }: Workload.Turn) => {
      if (asked.has(slot)) return undefined
      asked.add(slot)
      return read
    }
  }
}

const times = ({ completed, invoked, request }: Operation) => [request, invoked, completed]

describe("Clients", () => {
  it("a request completes when its reply arrives", () => {
    const { clients, run } = make(answer({ type: "read_ok", messages: [1, 2] }))
    clients.finish(finalRead(), () => {})
    assert.deepStrictEqual(run(), [{ f: "read", ending: "ok", took: 20 }])
    assert.deepStrictEqual(clients.operations[0]?.reply, { type: "read_ok", messages: [1, 2] })
    assert.isTrue(clients.operations[0]?.final)
  })

  it("after the 5 s timeout, a read is `fail` and a broadcast is `info`", () => {
    const { clients, run } = make(() => {})
    clients.work(session([0, read], [6000, broadcast(1)]), 60_000)
    assert.deepStrictEqual(run(), [
      { f: "read", ending: "fail", took: 5000 },
      { f: "broadcast", ending: "info", took: 5000 }
    ])
  })

  it("a client that timed out is replaced under a new name, and a node that replies to the old name is ignored", () => {
    const { clients, network, requests, run } = make(({ body: { msg_id } }, send) =>
      send({ type: "read_ok", messages: [], in_reply_to: msg_id }, requests.length === 1 ? 5500 : 400)
    )
    clients.work(session([0, read], [5000, read], [1000, read]), 60_000)
    assert.deepStrictEqual(run(), [
      { f: "read", ending: "fail", took: 5000 },
      { f: "read", ending: "ok", took: 400 },
      { f: "read", ending: "fail", took: 5000 }
    ])
    const [first, second] = requests
    assert.notStrictEqual(first?.src, second?.src)
    assert.deepStrictEqual(network.silences, [{ node: "n0", at: 5500, dest: first?.src ?? "", type: "read_ok" }])
  })

  it("a client is replaced after an indeterminate result", () => {
    const { clients, requests, run } = make(answer({ type: "error", code: 13, text: "crashed" }))
    clients.work(session([0, broadcast(1)], [100, read], [100, read]), 60_000)
    assert.deepStrictEqual(
      run().map(({ ending }) => ending),
      ["info", "fail", "fail"]
    )
    const [first, second, third] = requests
    assert.notStrictEqual(first?.src, second?.src)
    assert.strictEqual(second?.src, third?.src)
  })

  it("a client that got a reply keeps its name", () => {
    const { clients, requests, run } = make(answer({ type: "broadcast_ok" }))
    clients.work(session([0, broadcast(1)], [100, broadcast(2)]), 60_000)
    run()
    assert.strictEqual(requests[0]?.src, requests[1]?.src)
    assert.notStrictEqual(requests[0]?.body["msg_id"], requests[1]?.body["msg_id"])
  })

  it("a body that was mutated since it was last sent is serialized again", () => {
    const { clients, requests, run } = make(() => undefined)
    const body = { type: "count", count: 1 }
    clients.open("n0").ask(body, () => {})
    body.count = 2
    clients.open("n0").ask(body, () => {})
    run()
    assert.deepStrictEqual(
      requests.map((request) => request.body["count"]),
      [1, 2]
    )
  })

  it("a duplicate reply is not mistaken for the reply to the next request", () => {
    const { clients, run } = make(({ body: { msg_id, type } }, send) => {
      const body = { type: `${String(type)}_ok`, in_reply_to: msg_id, messages: [type] }
      send(type === "broadcast" ? { type: "broadcast_ok", in_reply_to: msg_id } : body)
      send(body, 150)
      send(body, 250)
    })
    clients.work(session([0, broadcast(1)], [100, read]), 60_000)
    assert.deepStrictEqual(run(), [
      { f: "broadcast", ending: "ok", took: 0 },
      { f: "read", ending: "ok", took: 0 }
    ])
  })

  it("a reply to another request, or to none, is ignored", () => {
    const { clients, run } = make(({ body: { msg_id } }, send) => {
      send({ type: "read_ok", messages: [1], in_reply_to: Number(msg_id) + 1 })
      send({ type: "read_ok", messages: [2] }, 10)
      send({ type: "read_ok", messages: [3], in_reply_to: msg_id }, 20)
    })
    clients.work(session([0, read]), 60_000)
    assert.deepStrictEqual(run(), [{ f: "read", ending: "ok", took: 20 }])
    assert.deepStrictEqual(clients.operations[0]?.reply, { type: "read_ok", messages: [3] })
  })

  it("a reply may come from another node, to which the request was forwarded", () => {
    const { clients, run } = make(({ body: { msg_id } }, send) =>
      send({ type: "broadcast_ok", in_reply_to: msg_id }, 20, "n1")
    )
    clients.work(session([0, broadcast(1)]), 60_000)
    assert.deepStrictEqual(run(), [{ f: "broadcast", ending: "ok", took: 20 }])
  })

  it("a request that finds all clients busy waits for the first idle one, and missed requests are not made up", () => {
    const { clients, run } = make(answer({ type: "broadcast_ok" }))
    clients.work(session([5, broadcast(0)], [5, broadcast(1)], [5, broadcast(2)], [5, broadcast(3)]), 60)
    run()
    assert.deepStrictEqual(clients.operations.map(times), [
      [{ type: "broadcast", message: 0 }, 5, 25],
      [{ type: "broadcast", message: 1 }, 25, 45],
      [{ type: "broadcast", message: 2 }, 45, 65]
    ])
  })

  it("requests go to the slots round robin, and each slot is bound to its node", () => {
    const { clients, requests, run } = make(answer({ type: "broadcast_ok" }), 3)
    clients.work(session([0, broadcast(0)], [5, broadcast(1)], [5, broadcast(2)], [20, broadcast(3)]), 60)
    run()
    assert.deepStrictEqual(
      requests.map(({ src }) => src),
      ["c0", "c1", "c2", "c0"]
    )
  })

  it("an operation of several requests lasts from the first request to the last reply", () => {
    const { clients, requests, run } = make(answer({ type: "read_ok", messages: [] }))
    const twice: Workload.Asked<Operation> = { ...read, more: () => read }
    clients.work(session([10, twice]), 60)
    run()
    assert.lengthOf(requests, 2)
    assert.deepStrictEqual(clients.operations.map(times), [[{ type: "read" }, 10, 50]])
  })

  it("a client that crashes sends nothing, and is replaced", () => {
    const { clients, requests, run } = make(answer({ type: "read_ok", messages: [] }))
    clients.work(session([0, read], [50, { ...read, leaves: true }], [50, read]), 200)
    assert.lengthOf(run(), 3)
    assert.lengthOf(requests, 2)
    assert.notStrictEqual(requests[0]?.src, requests[1]?.src)
  })

  it("a temporary client sends although all slots are busy, and is removed after its reply", () => {
    const { clients, requests, run } = make(answer({ type: "read_ok", messages: [] }))
    clients.work(session([0, read]), 60)
    clients.performOnce("n0", 1, read)
    run()
    const [first, second] = clients.operations
    assert.deepStrictEqual([first?.invoked, second?.invoked], [0, 0])
    assert.deepStrictEqual(requests.map(({ src }) => clients.has(src)).toSorted(), [false, true])
  })

  it("a final read waits until its client is idle, and the run ends when no request is left", () => {
    const { clients, run, time } = make(answer({ type: "read_ok", messages: [] }))
    let endedAt = 0
    clients.work(session([0, read]), 60)
    time.at(5, () => clients.finish(finalRead(), () => (endedAt = time.now)))
    run()
    assert.deepStrictEqual(
      clients.operations.map(({ completed, final, invoked }) => [final, invoked, completed]),
      [
        [false, 0, 20],
        [true, 20, 40]
      ]
    )
    assert.strictEqual(endedAt, 220)
  })
})

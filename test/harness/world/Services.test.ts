/**
 * The services in the simulated world: their timing, and which faults affect them.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { read, write } from "../../node/kv/Client.ts"
import { seeded } from "../../node/gossip/Seeded.ts"
import type { WireBody } from "../../../src/node/protocol/Message.ts"
import * as Wire from "../../../src/node/protocol/Wire.ts"
import * as Inboxes from "../../../src/harness/world/network/Inboxes.ts"
import { Fates } from "../../../src/harness/world/network/Fates.ts"
import { Network } from "../../../src/harness/world/network/Network.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Services from "../../../src/harness/world/Services.ts"
import { VirtualTime } from "../../../src/harness/world/time/VirtualTime.ts"

const nodes = ["n0", "n1", "n2"]

/** A network with the services, and a way to send requests at given times. */
const make = Effect.fnUntraced(function* (given: Partial<Scenario.Scenario>) {
  const settings: Scenario.Scenario = { ...Scenario.defaults, latency: 100, ...given }
  const time = new VirtualTime()
  const received: Array<{ readonly at: number } & Wire.Envelope> = []
  const random = yield* seeded("network")
  const services: Services.Services = yield* Services.make({
    nodes,
    settings,
    send: (frame) => network.send(frame),
    rngOf: () => random
  })
  const network: Network = new Network({
    time,
    servers: new Map([...services.colocations, ...nodes.map((node) => [node, node] as const)]),
    queue: Inboxes.make,
    transits: new Fates(settings, [], () => random).transits,
    receive: (transmission) => {
      if (services.colocations.has(transmission.dest)) services.receive(transmission)
      else received.push({ at: time.now, ...Result.getOrThrow(Wire.envelope(transmission.text)) })
      return true
    }
  })
  return {
    network,
    received,
    colocatedWith: services.colocations.get("lin-kv"),
    send: (at: number, src: string, dest: string, body: WireBody) =>
      time.at(at, () => network.send({ src, dest, type: body.type, text: JSON.stringify({ src, dest, body }) })),
    run: () => {
      while (!time.isIdle) time.step()
    }
  }
})

/** The bodies with which lin-kv answers requests that have these members, all as text. */
const answersTo = Effect.fnUntraced(function* (...requests: ReadonlyArray<string>) {
  const { network, run } = yield* make({})
  for (const members of requests) {
    network.send({ src: "n0", dest: "lin-kv", type: "", text: `{"src": "n0", "dest": "lin-kv", "body": {${members}}}` })
  }
  run()
  return network.transmissions.slice(requests.length).map(({ text }) => text.slice(text.indexOf("{", 1), -1))
})

const dropped = ({ transmissions }: Network) => transmissions.filter(({ fate }) => fate._tag === "Dropped").length

describe("a service in the simulated world", () => {
  it.effect("a simulated service answers a node after one round trip, and a client at once", () =>
    Effect.gen(function* () {
      const { received, run, send } = yield* make({})
      send(0, "n0", "lin-kv", { ...write("x", 1), msg_id: 7 })
      send(500, "c1", "lin-kv", { ...read("x"), msg_id: 8 })
      run()
      assert.deepStrictEqual(received, [
        { at: 200, src: "lin-kv", dest: "n0", body: { type: "write_ok", in_reply_to: 7 } },
        { at: 500, src: "lin-kv", dest: "c1", body: { type: "read_ok", value: 1, in_reply_to: 8 } }
      ])
    })
  )

  it.effect("a simulated service keeps every digit of a number that is too large for JavaScript", () =>
    Effect.gen(function* () {
      const { network, run } = yield* make({})
      const key = "1766183580123456789"
      const at = '[1766183580123456788, "a"]'
      const id = "1766183580123456787"
      const ask = (type: string, fields: string) => {
        const body = `{"type": "${type}", "key": ${key}, ${fields}"msg_id": ${id}}`
        network.send({ src: "n0", dest: "lin-kv", type, text: `{"src": "n0", "dest": "lin-kv", "body": ${body}}` })
      }
      ask("write", `"value": ${at}, `)
      ask("read", "")
      run()
      assert.strictEqual(
        network.transmissions.at(-1)?.text,
        `{"src": "lin-kv", "dest": "n0", "body": {"type": "read_ok", "value": ${at}, "in_reply_to": ${id}}}`
      )
    })
  )

  it.effect("a simulated service does not answer a request that it does not know", () =>
    Effect.gen(function* () {
      const { received, run, send } = yield* make({})
      send(0, "n0", "lin-kv", { type: "delete", key: "x", msg_id: 1 })
      run()
      assert.isEmpty(received)
    })
  )

  it.effect.each([
    ["serde, Jackson, .NET and Python print no value", '"msg_id": 1, "in_reply_to": null', "1"],
    ["Go, Java and C# print an unset integer", '"msg_id": 1, "in_reply_to": 0', "1"],
    ["a copy of a reply has it", '"msg_id": 1, "in_reply_to": 9', "1"],
    ["Go omits an id of 0", '"other": 0', "null"],
    ["serde prints no id", '"msg_id": null', "null"],
    ["Gson prints a number of a map", '"msg_id": 7.0', "7.0"],
    ["a UUID is printed", '"msg_id": "6f1c"', '"6f1c"']
  ])("a simulated service answers a request with ids as %s", ([, ids, replied]) =>
    Effect.gen(function* () {
      const answers = yield* answersTo(`"type": "write", "key": 1, "value": 2, ${ids}`)
      assert.deepStrictEqual(answers, [`{"type": "write_ok", "in_reply_to": ${replied}}`])
    })
  )

  it.effect("a simulated service does not answer a reply", () =>
    Effect.gen(function* () {
      assert.isEmpty(yield* answersTo('"type": "error", "code": 10, "msg_id": 1, "in_reply_to": 1'))
    })
  )

  it.effect("a simulated service keeps a float a float, and tells it from the integer, as Maelstrom does", () =>
    Effect.gen(function* () {
      const answers = yield* answersTo(
        '"type": "write", "key": "k", "value": [1.0, {"a": null}]',
        '"type": "read", "key": "k", "value": null, "from": null, "to": null, "create_if_not_exists": null',
        '"type": "cas", "key": "k", "from": [1, {"a": null}], "to": 2',
        '"type": "cas", "key": "k", "from": [1.00E0, {"a": null}], "to": 2'
      )
      assert.include(answers[1], '"value": [1.0, {"a": null}]')
      assert.strictEqual(JSON.parse(answers[2] ?? "").text, 'current value [1.0 {"a" nil}] is not [1 {"a" nil}]')
      assert.include(answers[3], "cas_ok")
    })
  )

  it.effect.each(["seq-kv", "lin-kv", "lww-kv", "lin-tso"])("the service %s is available under its name", (name) =>
    Effect.gen(function* () {
      const { received, run, send } = yield* make({})
      send(0, "n0", name, { type: name === "lin-tso" ? "ts" : "write", key: 1, value: 1, msg_id: 1 })
      run()
      assert.deepStrictEqual(
        received.map(({ body, src }) => [src, body["type"]]),
        [[name, name === "lin-tso" ? "ts_ok" : "write_ok"]]
      )
    })
  )

  it.effect("each simulated service has its own state", () =>
    Effect.gen(function* () {
      const { received, run, send } = yield* make({})
      send(0, "n0", "lin-kv", { ...write("x", 1), msg_id: 1 })
      send(500, "n0", "seq-kv", { ...read("x"), msg_id: 2 })
      run()
      assert.deepInclude(received[1]?.body, { type: "error", code: 20 })
    })
  )

  it.effect("by default, network faults do not affect a simulated service", () =>
    Effect.gen(function* () {
      const { network, received, run, send } = yield* make({})
      network.conditions.cuts.add(() => true)
      network.conditions.loss = 1
      network.conditions.duplication = 1
      network.conditions.jitter = 1000
      for (const node of nodes) send(0, node, "lin-kv", { ...write("x", 1), msg_id: 1 })
      run()
      assert.deepStrictEqual(
        received.map(({ at, dest }) => [dest, at]),
        nodes.map((node) => [node, 200])
      )
      assert.strictEqual(dropped(network), 0)
    })
  )

  it.effect("with service_faults, a simulated service is cut off together with its colocated node", () =>
    Effect.gen(function* () {
      const { network, colocatedWith, received, run, send } = yield* make({ service_faults: true })
      assert.include(nodes, colocatedWith)
      const isAlone = (name: string) => name === colocatedWith
      network.conditions.cuts.add((src, dest) => isAlone(src) !== isAlone(dest))
      for (const node of nodes) send(0, node, "lin-kv", { ...write("x", 1), msg_id: 1 })
      send(0, "c1", "lin-kv", { ...write("x", 2), msg_id: 1 })
      run()
      assert.sameMembers(
        received.map(({ dest }) => dest),
        [colocatedWith, "c1"]
      )
      assert.strictEqual(dropped(network), 2)
    })
  )

  it.effect("with service_faults, a simulated service loses messages like a node", () =>
    Effect.gen(function* () {
      const { network, received, run, send } = yield* make({ service_faults: true })
      network.conditions.loss = 1
      send(0, "n0", "lin-kv", { ...write("x", 1), msg_id: 1 })
      run()
      assert.isEmpty(received)
      assert.strictEqual(dropped(network), 1)
    })
  )
})

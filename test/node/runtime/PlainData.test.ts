import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Random from "effect/Random"
import * as Stdio from "effect/Stdio"
import * as Stream from "effect/Stream"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { print, Printed } from "../../../src/node/protocol/JsonText.ts"
import { type Outgoing, printer } from "../../../src/node/protocol/Wire.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import { acceptPrinted } from "../../../src/node/runtime/transport/PlainData.ts"
import * as StdioTransport from "../../../src/node/runtime/transport/StdioTransport.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"
import { init, message } from "./Cluster.ts"

const values = [42, "é", { a: [1, 2, 3], b: null }, 1e21]
const pull = { type: "gossip_pull", id: 1, buckets: [[1, 0, 0]] }

/** These requests cause every kind of message that has lazily printed text. */
const requests = [
  init(2),
  ...values.map((value) => message({ type: "broadcast", message: value })),
  message({ type: "map_put", key: "k", value: values }),
  message({ type: "read", msg_id: 2 }),
  message({ type: "read", msg_id: 3, after: 1 }),
  message({ type: "map_watch", msg_id: 4, cursor: "unknown" }),
  message(pull, "n2"),
  message({ type: "gossip_map", message: pull }, "n2")
]

type Service = Transport["Service"]

/** What the node sends through the transport that `wrap` makes of a recording `send`. */
const record = Effect.fnUntraced(function* (wrap: (send: Service["send"]) => Omit<Service, "incoming">) {
  const sent: Array<Outgoing> = []
  yield* Node.run(Layer.merge(Gossip.layer, ReplicatedMap.layer)).pipe(
    Effect.provideService(Transport, {
      ...wrap((messages) => Effect.sync(() => sent.push(...messages))),
      incoming: Stream.fromArray(requests.map(print))
    }),
    Random.withSeed(1)
  )
  return sent
})

const assertPlain = (sent: ReadonlyArray<Outgoing>) => {
  const bodies = sent.map(({ body }) => body)
  assert.deepInclude(bodies, { type: "read_ok", messages: values })
  assert.include(JSON.stringify(bodies), '"map_watch_ok"')
  assert.lengthOf(JSON.stringify(bodies).match(/"gossip_page"/g) ?? [], 2)
  assert.deepStrictEqual(JSON.parse(JSON.stringify(bodies)), bodies)
  assert.deepStrictEqual(structuredClone(sent), sent)
}

it.effect("a user's transport gets reads, watches and pull responses as plain data", () =>
  Effect.map(
    record((send) => ({ send })),
    assertPlain
  )
)

it.effect("a transport that wraps the stdio transport to record its messages gets plain data", () =>
  Effect.gen(function* () {
    const stdio = yield* Transport
    assertPlain(yield* record((send) => ({ ...stdio, send: (all) => Effect.andThen(send(all), stdio.send(all)) })))
  }).pipe(Effect.provide(Layer.provide(StdioTransport.layer, Stdio.layerTest({}))))
)

it.effect("plain data is printed with the same values as the lazy text, and never makes a message larger", () =>
  Effect.gen(function* () {
    const lazy = yield* record((send) => ({ send: acceptPrinted(send) }))
    assert.isTrue(lazy.some(({ body }) => body["messages"] instanceof Printed))
    const lines = (yield* record((send) => ({ send }))).map(printer())
    for (const [index, expected] of lazy.map(printer()).entries()) {
      const line = lines[index] ?? ""
      assert.deepStrictEqual(JSON.parse(line), JSON.parse(expected))
      assert.isAtMost(line.length, expected.length)
    }
  })
)

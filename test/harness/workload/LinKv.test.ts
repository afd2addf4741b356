/**
 * The requests that the lin-kv workload generates.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { linKv, type LinKvOperation } from "../../../src/harness/workload/LinKv.ts"
import * as Workload from "../../../src/harness/workload/Workload.ts"
import { seeded } from "../../node/gossip/Seeded.ts"

type Request = LinKvOperation["request"]

/** Generates requests round-robin, and returns those of each slot. `name` gives the client in a slot in a round. */
const ask = Effect.fnUntraced(function* (
  { clients, nodes }: Workload.Run,
  rounds: number,
  name: (slot: number, round: number) => string = (slot) => `c${slot}`
) {
  const session = Workload.begin(linKv, { nodes, clients, rate: 1, random: yield* seeded("lin-kv") })
  const asked = Array.from({ length: clients }, (): Array<Request> => [])
  for (let round = 0; round < rounds; round++) {
    for (const [slot, requests] of asked.entries()) {
      const { conclude } = session.arrive().ask({ client: name(slot, round), place: slot, now: 0 })
      const operation = conclude({ client: "", node: "", final: false, invoked: 0, completed: 0 }, undefined)
      requests.push(operation.request)
    }
  }
  return asked
})

const share = (requests: ReadonlyArray<Request>, type: string) =>
  requests.filter((request) => request.type === type).length / requests.length

describe("the clients of lin-kv", () => {
  it.effect("clients of lin-kv share a key in groups of two per node, half of which only read", () =>
    Effect.gen(function* () {
      const asked = yield* ask({ nodes: 5, clients: 20 }, 300)
      for (const [slot, requests] of asked.entries()) {
        assert.deepStrictEqual([...new Set(requests.map(({ key }) => key))], [slot < 10 ? 0 : 1])
        assert.strictEqual(share(requests, "read"), slot % 10 < 5 ? 1 : 0)
      }
      const changes = asked.flat().filter(({ type }) => type !== "read")
      // Three standard errors.
      assert.approximately(share(changes, "cas"), 2 / 3, 3 * Math.sqrt(2 / 9 / changes.length))
    })
  )

  it.effect("clients of lin-kv read half of the time if there is one per node", () =>
    Effect.gen(function* () {
      const asked = yield* ask({ nodes: 5, clients: 5 }, 400)
      for (const requests of asked) assert.approximately(share(requests, "read"), 1 / 2, 3 * Math.sqrt(1 / 4 / 400))
    })
  )

  it.effect("clients of lin-kv move to a new key once twenty clients have used the current key", () =>
    Effect.gen(function* () {
      const asked = yield* ask({ nodes: 2, clients: 4 }, 12, (slot, round) => `c${slot} ${round}`)
      assert.deepStrictEqual(
        asked[0]?.map(({ key }) => key),
        [0, 0, 0, 0, 0, 1, 1, 1, 1, 1, 2, 2]
      )
    })
  )
})

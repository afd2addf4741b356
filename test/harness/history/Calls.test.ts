/**
 * Which messages are replies, in the forms that libraries print ids.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Calls from "../../../src/harness/history/Calls.ts"
import { message } from "../checker/Histories.ts"

/** For each message, the index of the request that it answers, or -1. Each is read at once. */
const pair = (...all: ReadonlyArray<readonly [src: string, dest: string, type: string, ids: string]>) => {
  const transmissions = all.map(([src, dest, type, ids], at) => ({
    ...message(src, dest, { type }, at),
    text: `{"src":"${src}","dest":"${dest}","body":{"type":"${type}",${ids}}}`
  }))
  const { requestOf } = Calls.find({ nodes: ["n0", "n1"], services: ["lin-kv"], transmissions })
  return transmissions.map((one) => transmissions.findIndex((other) => other === requestOf(one)))
}

describe("the calls of a history", () => {
  it.each(["null", "0", "-1"])("a request whose in_reply_to is %s is no reply", (unset) => {
    const pairs = pair(
      ["n0", "n1", "tell", `"msg_id":0,"in_reply_to":${unset}`],
      ["n1", "n0", "tell", `"msg_id":0,"in_reply_to":${unset}`],
      ["n1", "n0", "tell_ok", '"msg_id":null,"in_reply_to":0']
    )
    assert.deepStrictEqual(pairs, [-1, -1, 0])
  })

  it("ids are compared with all their digits, and may be strings, or floats from Gson", () => {
    const pairs = pair(
      ...["1766183580123456788", "1766183580123456789", '"a"', "7"].map(
        (id) => ["n0", "n1", "tell", `"msg_id":${id}`] as const
      ),
      ...["1766183580123456788", '"a"', "7.0"].map((id) => ["n1", "n0", "ok", `"in_reply_to":${id}`] as const)
    )
    assert.deepStrictEqual(pairs.slice(4), [0, 2, 3])
  })

  it("a service answers requests without ids in their order", () => {
    const [request, reply] = [
      ["n0", "lin-kv", "read", '"in_reply_to":null'],
      ["lin-kv", "n0", "read_ok", '"in_reply_to":null']
    ] as const
    assert.deepStrictEqual(pair(request, request, reply, reply), [-1, -1, 0, 1])
  })
})

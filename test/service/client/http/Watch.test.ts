/**
 * `watch --url`, against a node whose answers the test writes.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Logger from "effect/Logger"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import type { Request, Requests } from "../../../../src/service/client/http/Requests.ts"
import * as Watch from "../../../../src/service/client/http/Watch.ts"
import { assertEachMentions } from "../../../Mentions.ts"

const stub = (fields: object) =>
  ({
    name: "the stub",
    decode: (schema: Schema.Codec<unknown>, text: string) => Schema.decodeEffect(Schema.fromJsonString(schema))(text),
    ...fields
  }) as unknown as Requests

const events = (...all: ReadonlyArray<{ readonly type: string }>): string =>
  all.map((event) => `event: ${event.type}\ndata: ${JSON.stringify(event)}\n\n`).join("")

const put = (key: string) => ({ type: "put", key, value: 1, version: "v" })
const synced = (current: boolean) => ({ type: "synced", current })

it.effect("after a reconnect, a key that the node lacks is removed only once the node is current", () =>
  Effect.gen(function* () {
    const connections = [
      Stream.make(events(put("late"), put("gone"), synced(true))),
      Stream.concat(Stream.make(events(synced(false)), events(put("late"), synced(true))), Stream.never)
    ]
    const printed: Array<string> = []
    yield* Watch.changes(stub({ stream: () => connections.shift() }), () => Effect.void, "").pipe(
      Stream.flattenIterable,
      Stream.runForEach(({ key, type }) => Effect.sync(() => printed.push(`${type} ${key}`))),
      Effect.forkChild
    )
    yield* TestClock.adjust("1 second")
    assert.deepStrictEqual(printed, ["put late", "put gone", "remove gone"])
  })
)

it.effect("to a client that watches its values over HTTP, an idle node sends each value once", () =>
  Effect.gen(function* () {
    const all = ["a", "b", "c"]
    const sent: Array<string> = []
    const send = ({ query: { after = 0 } = {} }: Request) => {
      const values = all.slice(Number(after))
      sent.push(...values)
      return Effect.succeed({ headers: { "gossip-cursor": `${all.length}` }, text: JSON.stringify({ values }) })
    }
    yield* Effect.forkChild(Stream.runDrain(Watch.values(stub({ send }))))
    yield* TestClock.adjust("1 second")
    all.push("d")
    yield* TestClock.adjust("1 second")
    assert.deepStrictEqual(sent, all)
  })
)

it.effect("if a proxy drops the header Gossip-Cursor, a watch of the values says so once, and repeats nothing", () =>
  Effect.gen(function* () {
    const printed = new Array<unknown>()
    const warnings = new Array<string>()
    const send = () => Effect.succeed({ headers: {}, text: '{"values":["a"]}' })
    yield* Stream.runForEach(Watch.values(stub({ send })), (page) => Effect.sync(() => printed.push(...page))).pipe(
      Effect.provide(Logger.layer([Logger.make(({ message }) => void warnings.push(String(message)))])),
      Effect.forkChild
    )
    yield* TestClock.adjust("1 second")
    assert.isEmpty(printed)
    assertEachMentions(warnings, ["Gossip-Cursor", "proxy"])
  })
)

/**
 * The requests of the Kafka workload, and its checker on correct logs and on logs with an injected anomaly.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import type * as Random from "effect/Random"
import * as Record from "effect/Record"
import { parts as example } from "../../../docs/examples/kafka.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import { RequestError } from "../../../src/node/runtime/contract/RequestError.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import {
  CommitOffsets,
  CommitOffsetsOk,
  kafka,
  type KafkaOperation,
  PollOk
} from "../../../src/harness/workload/Kafka.ts"
import { seeded } from "../../node/gossip/Seeded.ts"
import { happened } from "./Operations.ts"
import { run } from "./KafkaRuns.ts"

describe("the clients of kafka", () => {
  it.effect("clients of kafka send, poll, assign keys and crash, and finally read every log from its beginning", () =>
    Effect.gen(function* () {
      const { history, verdict } = yield* run({ time_limit: 20_000 })
      assert.deepStrictEqual([verdict.valid, verdict.complete, verdict.problems], [true, true, []])
      assert.strictEqual(verdict.figures["polled"], verdict.figures["acknowledged"])
      const working = history.operations.filter(({ final }) => !final)
      const share = (f: string) => working.filter((one) => one.f === f).length / working.length
      const error = (expected: number) => 3 * Math.sqrt((expected * (1 - expected)) / working.length)
      assert.approximately(share("list_committed_offsets"), 1 / 64, error(1 / 64))
      assert.approximately(share("send"), 63 / 128, error(63 / 128))
      assert.isAbove(share("crash"), 0)
      for (const node of history.nodes) {
        const [crash, poll] = history.operations.filter((one) => one.final && one.node === node)
        assert.strictEqual(crash?.f, "crash")
        assert.deepStrictEqual(new Set(poll?.f === "poll" ? Object.values(poll.request.offsets) : []), new Set([0]))
      }
    })
  )

  it.effect("clients of kafka poll from their last offset, and start a key at 0 whatever is committed", () =>
    Effect.gen(function* () {
      const workload = kafka({ keyCount: 1, maxWritesPerKey: 10_000 })
      const { history } = yield* run({ time_limit: 10_000 }, example, workload)
      const positions = new Map<string, number>()
      let committed = 0
      let later = 0
      for (const operation of history.operations) {
        if (operation.final) break
        if (operation.f === "list_committed_offsets" && operation.ending === "ok") {
          const { client } = operation
          if (!positions.has(client) && committed > 0) later++
          positions.set(client, positions.get(client) ?? 0)
        }
        if (operation.f !== "poll" || operation.ending !== "ok") continue
        assert.strictEqual(operation.request.offsets["0"], positions.get(operation.client))
        const last = operation.reply.msgs["0"]?.at(-1)?.[0]
        if (last === undefined) continue
        positions.set(operation.client, last + 1)
        committed = last
      }
      assert.isAbove(later, 0)
    })
  )

  it.effect("clients of kafka advance past what they polled even if the commit fails, which is a poll-skip", () =>
    Effect.gen(function* () {
      const forgetful = Handler.layer({
        request: CommitOffsets,
        sends: [CommitOffsetsOk],
        override: true,
        handle: (_, { random, reply }) =>
          random.nextDoubleUnsafe() < 0.5
            ? Effect.succeed([reply({ type: "commit_offsets_ok" })])
            : Effect.fail(new RequestError({ code: 11, text: "not now" }))
      })
      const { verdict } = yield* run({ time_limit: 30_000, scatter: 0 }, Layer.merge(example, forgetful))
      assert.isFalse(verdict.valid)
      assert.deepStrictEqual(new Set(verdict.anomalies?.map(({ name }) => name)), new Set(["poll-skip"]))
    })
  )
})

type Sent = Extract<KafkaOperation, { readonly f: "send"; readonly ending: "ok" }>
type Messages = (typeof PollOk.Type)["msgs"][string]

/** Alters what one random poll returned of a log, among the polls that returned at least three messages. */
const inPoll =
  (change: (messages: Messages) => Messages) =>
  (operations: ReadonlyArray<KafkaOperation>, random: Random.Random): ReadonlyArray<KafkaOperation> => {
    const shown = operations.flatMap((operation) =>
      operation.f === "poll" && operation.ending === "ok"
        ? Object.entries(operation.reply.msgs).flatMap(([key, messages]) =>
            messages.length > 2 ? [{ operation, key, messages }] : []
          )
        : []
    )
    const drawn = shown[Math.floor(random.nextDoubleUnsafe() * shown.length)]
    if (drawn === undefined) throw new Error("no poll showed three messages")
    const { key, messages, operation } = drawn
    const msgs = { ...operation.reply.msgs, [key]: change(messages) }
    return operations.map((one) => (one === operation ? { ...operation, reply: { type: "poll_ok", msgs } } : one))
  }

/** Alters the operations that concern one random acknowledged message. */
const toMessage =
  (change: (one: KafkaOperation, send: Sent) => KafkaOperation) =>
  (operations: ReadonlyArray<KafkaOperation>, random: Random.Random): ReadonlyArray<KafkaOperation> => {
    const sends = operations.flatMap((one) => (one.f === "send" && one.ending === "ok" ? [one] : []))
    const drawn = sends[Math.floor(random.nextDoubleUnsafe() * sends.length)]
    if (drawn === undefined) throw new Error("nothing was sent")
    return operations.map((one) => change(one, drawn))
  }

/** Removes a message from a poll's reply. */
const hide = (poll: KafkaOperation, { reply: { offset }, request: { key } }: Sent): KafkaOperation => {
  if (poll.f !== "poll" || poll.ending !== "ok") return poll
  const msgs = Record.map(poll.reply.msgs, (messages, log) =>
    log === key ? messages.filter(([polledOffset]) => polledOffset !== offset) : messages
  )
  return { ...poll, reply: { ...poll.reply, msgs } }
}

/** A valid run. */
const validRun = Effect.runSync(Effect.cached(run()))

describe("the Kafka checker", () => {
  it.effect("correct logs are valid, whatever the faults", () =>
    Effect.gen(function* () {
      for (let seed = 1; seed <= 5; seed++) {
        const { verdict } = yield* run({ seed, nemesis: Scenario.faults, nemesis_interval: 2000 })
        assert.deepStrictEqual([verdict.valid, verdict.complete, verdict.problems], [true, true, []], `seed ${seed}`)
      }
    })
  )

  it.effect.each([
    {
      what: "leaves out a message",
      change: inPoll((messages) => messages.toSpliced(1, 1)),
      name: "int-poll-skip"
    },
    {
      what: "shows a message twice",
      change: inPoll((messages) => [...messages, ...messages.slice(-1)]),
      name: "int-nonmonotonic-poll"
    },
    {
      what: "reverses messages",
      change: inPoll((messages) => messages.toReversed()),
      name: "int-nonmonotonic-poll"
    },
    {
      what: "shows a message at another offset",
      change: inPoll(([[offset, msg] = [0, 0], ...rest]) => [[offset + 0.5, msg], ...rest]),
      name: "duplicate"
    },
    {
      what: "shows one message instead of another",
      change: inPoll(([first = [0, 0], [offset] = [0], ...rest]) => [first, [offset, first[1]], ...rest]),
      name: "inconsistent-offsets"
    },
    {
      what: "shows a message whose send failed",
      change: toMessage((one, send) =>
        one === send ? { ...send, ending: "fail", reply: undefined, reason: "refused" } : one
      ),
      name: "G1a"
    },
    {
      what: "shows a message before it was sent",
      change: toMessage((one, send) => (one === send ? { ...send, invoked: 1e6, completed: 1e6 + 1 } : one)),
      name: "G1c-realtime"
    },
    { what: "never shows a message that it has acknowledged", change: toMessage(hide), name: "unseen" }
  ])("a log that $what is not valid: $name", ({ change, name }) =>
    Effect.gen(function* () {
      const { history } = yield* validRun
      const random = yield* seeded(name)
      for (let round = 0; round < 20; round++) {
        const { anomalies = [], valid } = kafka().check(happened(change(history.operations, random)))
        assert.isFalse(valid)
        const found = anomalies.find((anomaly) => anomaly.name === name)
        assert.isDefined(found, anomalies.map((anomaly) => anomaly.name).join())
        assert.isNotEmpty(found?.requests)
      }
    })
  )
})

/**
 * `put` and `remove` among nodes that have not heard of each other's writes.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as TestClock from "effect/testing/TestClock"
import { NotCurrent, type Puts } from "../../../../src/service/client/Client.ts"
import * as Write from "../../../../src/service/client/nats/Write.ts"
import { Abort, Crash, TemporarilyUnavailable } from "../../../../src/node/runtime/contract/CallError.ts"
import { NatsError, NoResponders, PublishDenied } from "../../../../src/service/nats/NatsError.ts"
import { assertEachMentions, assertMentions } from "../../../Mentions.ts"
import { StubCluster } from "./Stub.ts"
import { begin, finish } from "./Writing.ts"

const put = ({ client }: StubCluster, node: string | undefined, value: number) =>
  Write.put(client, node, { key: "k", value, ttlMs: undefined })

const putAll = Effect.fnUntraced(function* ({ client }: StubCluster, writes: Parameters<Puts["putAll"]>[0]) {
  const puts = yield* Write.beginPuts(client, "a")
  return yield* Effect.tap(puts.putAll(writes), () => puts.end)
})

describe("the commands that write a key", () => {
  it.effect("remove also removes a version that only another node has, and waits until that node has the removal", () =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      const { a, b } = cluster.nodes
      a.put("k", 1)
      const removing = yield* begin(cluster, Write.remove(cluster.client, "b", "k"))
      assert.isUndefined(removing.pollUnsafe())
      a.pull(b)
      yield* finish(removing)
      assert.deepStrictEqual([a.values("k"), cluster.warnings], [[], []])
    })
  )

  it.effect("a put replaces the versions at all nodes, and ends when all have it", () =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      const { a, b } = cluster.nodes
      a.put("k", 1)
      b.put("k", 2)
      const putting = yield* begin(cluster, put(cluster, "a", 3))
      assert.isUndefined(putting.pollUnsafe())
      b.pull(a)
      yield* finish(putting)
      assert.deepStrictEqual([a.values("k"), b.values("k"), cluster.warnings], [[3], [3], []])
    })
  )

  it.effect("nodes in their initial sync take writes, but a removal of a key that none of them holds fails", () =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      for (const node of Object.values(cluster.nodes)) node.beginInitialSync()
      yield* finish(yield* begin(cluster, put(cluster, "a", 1)))
      assert.isTrue((yield* finish(yield* begin(cluster, Write.remove(cluster.client, "a", "k")))).wasThere)
      const removing = yield* begin(cluster, Effect.flip(Write.remove(cluster.client, "a", "other")))
      yield* TestClock.adjust("5 seconds")
      assert.instanceOf(yield* finish(removing), NotCurrent)
    })
  )

  /** The node `b` is in its initial sync, and has one of the two keys of `a`. */
  const withJoiner = () => {
    const cluster = new StubCluster()
    const { a, b } = cluster.nodes
    a.put("k/1", 1)
    b.pull(a)
    a.put("k/2", 2)
    const { initialSync } = b.state.replication
    b.beginInitialSync()
    const endSync = () => {
      b.pull(a)
      b.state = { ...b.state, replication: { ...b.state.replication, initialSync } }
    }
    return { a, b, cluster, endSync }
  }

  it.effect("removing a prefix fails, and removes nothing, if the only node stays in its initial sync", () =>
    Effect.gen(function* () {
      const { a, b, cluster } = withJoiner()
      a.isUp = false
      const removing = yield* begin(cluster, Effect.flip(Write.removePrefix(cluster.client, undefined, "k/")))
      yield* TestClock.adjust("5 seconds")
      assert.instanceOf(yield* finish(removing), NotCurrent)
      assert.deepStrictEqual(b.values("k/1"), [1])
    })
  )

  it.effect.each([0, 1, 2, Infinity])(
    "a joining node removes a key that it has yet to receive, if the complete node answers %d requests",
    (answers) =>
      Effect.gen(function* () {
        for (const remove of [Write.remove, Write.removePrefix]) {
          const { b, cluster, endSync } = withJoiner()
          let asked = 0
          cluster.intercept = (name) =>
            name === "a" && asked++ >= answers ? new NatsError({ message: "" }) : undefined
          const removing = yield* begin<unknown, Error>(cluster, remove(cluster.client, "b", "k/2"))
          if (answers === Infinity) yield* finish(removing)
          endSync()
          yield* finish(removing)
          assert.isEmpty(b.values("k/2"))
        }
      })
  )

  it.effect("a put that does not spread succeeds, and names the node that lacks it", () =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      yield* finish(yield* begin(cluster, put(cluster, "a", 1)))
      assertEachMentions(cluster.warnings, ["a", "b"])
    })
  )

  it.effect("a put does not wait for its version to spread once a later write has replaced it", () =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      const putting = yield* begin(cluster, put(cluster, "a", 1))
      cluster.nodes.a.put("k", 2)
      yield* finish(putting)
      assert.isEmpty(cluster.warnings)
    })
  )

  it.effect.each([
    new NoResponders({ message: "no responders" }),
    new TemporarilyUnavailable({ dest: "", request: "map_put", text: "shutting down" })
  ])("a put that was certainly not carried out goes to another node: %s", (error) =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      const asked: Array<string> = []
      cluster.intercept = (name, { type }) => (type === "map_put" && asked.push(name) === 1 ? error : undefined)
      yield* finish(yield* begin(cluster, put(cluster, undefined, 1)))
      assert.sameMembers(asked, ["a", "b"])
      assert.deepStrictEqual(
        Object.values(cluster.nodes).flatMap((node) => node.values("k")),
        [1]
      )
    })
  )

  it.effect("a put that got no answer is not retried, and fails as indeterminate", () =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      const asked: Array<string> = []
      cluster.intercept = (name, { type }) =>
        type === "map_put" && asked.push(name) === 1 ? new NatsError({ message: "timeout" }) : undefined
      const { message } = yield* Effect.flip(finish(yield* begin(cluster, put(cluster, undefined, 1))))
      assert.lengthOf(asked, 1)
      assertMentions(message, "timeout", "may have")
    })
  )

  it.effect("a removal names the node that announces its key", () =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      cluster.nodes.a.ask({ type: "map_announce", key: "k", value: 1 })
      const removal = yield* finish(yield* begin(cluster, Write.remove(cluster.client, "a", "k")))
      assert.deepStrictEqual(removal, { wasThere: false, owners: ["n0"], isCurrent: true })
    })
  )

  const crash = new Crash({ dest: "b", request: "map_get", text: "too large" })

  it.effect("if another node answers with an error, a write is still carried out, and then fails with that error", () =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      cluster.intercept = (name) => (name === "b" ? crash : undefined)
      const fails = <A, E extends Error>(write: Effect.Effect<A, E>) =>
        Effect.map(Effect.flatMap(begin(cluster, Effect.flip(write)), finish), ({ message }) =>
          assertMentions(message, "b", "too large")
        )
      yield* fails(put(cluster, "a", 1))
      assert.deepStrictEqual(cluster.nodes.a.values("k"), [1])
      yield* fails(Write.remove(cluster.client, "a", "k"))
      yield* fails(Write.removePrefix(cluster.client, "a", ""))
      yield* fails(putAll(cluster, [{ key: "k", value: 2, ttlMs: undefined }]))
    })
  )

  it.effect("removing a prefix removes the keys that any node has, counts each once, and leaves the others", () =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      const { a, b } = cluster.nodes
      for (const key of ["k/both", "k/a", "l"]) a.put(key, 1)
      for (const key of ["k/both", "k/b"]) b.put(key, 2)
      const removing = yield* begin(cluster, Write.removePrefix(cluster.client, "a", "k/"))
      b.pull(a)
      yield* TestClock.adjust("500 millis")
      b.pull(a)
      assert.strictEqual((yield* finish(removing)).count, 3)
      for (const node of [a, b])
        assert.deepStrictEqual(
          ["k/a", "k/b", "k/both", "l"].flatMap((key) => node.values(key)),
          [1]
        )
    })
  )

  it.effect("a prefix is removed although the user may not ask the node that is tried first", () =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      for (const node of Object.values(cluster.nodes)) node.put("k", 1)
      let forbidden: string | undefined
      cluster.intercept = (name) => (name === (forbidden ??= name) ? new PublishDenied({ message: "no" }) : undefined)
      assert.strictEqual(
        (yield* finish(yield* begin(cluster, Write.removePrefix(cluster.client, undefined, "k")))).count,
        1
      )
    })
  )

  it.effect("many puts go on after a refusal, and stop after one that got no answer", () =>
    Effect.gen(function* () {
      const cluster = new StubCluster()
      const errors = [
        new Abort({ dest: "a", request: "map_put", text: "no room" }),
        undefined,
        new NatsError({ message: "timeout" })
      ]
      cluster.intercept = (_, request) => (request.type === "map_put" ? errors[Number(request.key)] : undefined)
      const writes = Array.from({ length: 1000 }, (_, index) => ({ key: `${index}`, value: 1, ttlMs: undefined }))
      const outcomes = yield* finish(yield* begin(cluster, putAll(cluster, writes)))
      assert.deepStrictEqual(
        outcomes.slice(0, 3).map(({ _tag }) => _tag),
        ["Refused", "Written", "Unanswered"]
      )
      assert.isEmpty(cluster.nodes.a.values("999"))
    })
  )
})

/** A watcher on a stub cluster. */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import * as Watch from "../../../../src/service/client/nats/Watch.ts"
import { StubCluster, StubNode } from "./Stub.ts"

/** Starts a watcher. `printed` lets a second pass, and returns what was printed since it last ran. */
export const watch = Effect.fnUntraced(function* (
  { client, logger }: StubCluster,
  node: string | undefined,
  prefix = ""
) {
  const lines: Array<string> = []
  yield* Watch.changes(client, node, prefix).pipe(
    Stream.flattenIterable,
    Stream.runForEach((change) =>
      Effect.sync(() =>
        lines.push(change.type === "put" ? `${change.key}=${change.value}` : `${change.type} ${change.key}`)
      )
    ),
    Effect.provide(logger),
    Effect.forkChild
  )
  return { printed: Effect.map(TestClock.adjust("1 second"), () => lines.splice(0)) }
})

/** Three pages of keys. */
export const keys = Array.from({ length: 2500 }, (_, index) => `k/${1000 + index}`)

/** Makes more changes than a node's log has room for, outside the prefix `k/`. */
export const overflowLog = (node: StubNode) => {
  for (let count = 0; count < 9000; count++) node.put("noise", count)
}

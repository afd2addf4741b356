/**
 * The map of real nodes, as tests ask it.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import { AnnounceOk, type Entry, GetOk, ListOk, PutOk, RemoveOk } from "../../src/service/map/Messages.ts"
import type { Value } from "../../src/node/protocol/Value.ts"
import { spawn } from "../process/Executable.ts"
import { client, cluster, NotYet, pollSchedule } from "./Servers.ts"

/** Repeats a check until its assertions hold. */
export const eventually = <A, E>(query: Effect.Effect<A, E>, check: (found: A) => void) =>
  query.pipe(
    Effect.tap((found) =>
      Effect.try({ try: () => check(found), catch: (error) => new NotYet({ message: String(error) }) })
    ),
    Effect.retry(pollSchedule)
  )

/** A client of the cluster that also asks its map. No write is sent twice. */
export const mapClient = Effect.fnUntraced(function* (url: string) {
  const requests = yield* client(url)
  const { ask, status } = requests
  const get = (name: string, key: string) => ask(name, { request: { type: "map_get", key }, reply: GetOk })
  const entries = Effect.fnUntraced(function* (name: string) {
    const all: Array<Entry> = []
    for (let after: string | undefined; ;) {
      const page = yield* ask(name, { request: { type: "map_list", after }, reply: ListOk })
      all.push(...page.entries)
      if (page.next === undefined) return all
      after = page.next
    }
  })
  const contents = (name: string) =>
    Effect.map(entries(name), (all) => Object.fromEntries(all.map(({ key, value }) => [key, value])))
  return {
    ...requests,
    get,
    contents,
    put: (name: string, key: string, value: Value, ttl_ms?: number) =>
      ask(name, { request: { type: "map_put", key, value, ttl_ms }, reply: PutOk }),
    remove: (name: string, key: string) => ask(name, { request: { type: "map_remove", key }, reply: RemoveOk }),
    announce: (name: string, key: string, value: Value) =>
      ask(name, { request: { type: "map_announce", key, value }, reply: AnnounceOk }),
    /** Waits until a node shows these keys and no others. */
    shows: (name: string, expected: Readonly<Record<string, Value>>) =>
      eventually(contents(name), (found) => assert.deepStrictEqual(found, expected, `the keys of ${name}`)),
    /** Waits until each of these nodes is current, and knows them all and no others. */
    ready: (...names: ReadonlyArray<string>) =>
      Effect.forEach(names, (name) =>
        eventually(status(name), ({ nodes, ready }) =>
          assert.deepStrictEqual({ ready, nodes }, { ready: true, nodes: names.toSorted() }, name)
        )
      )
  }
})

/** Starts an application that is a node with only the set, or only the map. */
export const libraryNode = (url: string, name: string, part: "map" | "set") =>
  spawn(Stream.never, { folder: "test/nats", file: "LibraryNode.mjs", args: [url, cluster, name, part] })

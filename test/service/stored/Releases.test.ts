/**
 * Data folders that releases have written open whole.
 *
 * Each folder beside this file has the name of the release that wrote it: 0.2.0 (e9df9bd), 0.3.0 (e3b42b3), 0.8.17
 * (61d9faf) or 0.13.0. `values.jsonl` and `contents.json` have what that release answered before it stopped. A node's folder with
 * a `lock` was left by `kill -9`.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it, onTestFinished } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import * as Stream from "effect/Stream"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { unconfirmedCount } from "../../../src/node/api/Replicas.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as State from "../../../src/node/runtime/step/State.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import * as FileJournal from "../../../src/service/journal/FileJournal.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"
import { connected } from "../../node/gossip/transitions/ScriptedNode.ts"
import { join } from "../../../src/promises.ts"
import type { Value } from "../../../src/node/protocol/Value.ts"

interface Entry {
  readonly key: string
  readonly value: Value
  readonly version: string
  readonly ttl_ms?: number
}

interface Contents {
  readonly cluster: string
  readonly values: ReadonlyArray<Value>
  readonly entries: ReadonlyArray<Entry>
  readonly conflicts: Readonly<Record<string, ReadonlyArray<Entry>>>
}

const read = (file: string) => readFileSync(`${import.meta.dirname}/${file}`, "utf8")

const contentsOf = (release: string): Record<string, Contents> => JSON.parse(read(`${release}/contents.json`))

const onlySet: Contents = {
  cluster: "shop",
  values: read("0.2.0/values.jsonl")
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line)),
  entries: [],
  conflicts: {}
}

const folders = [
  ...["n1", "n2.example.org", "knoten-ü"].map((node) => ({ release: "0.2.0", node, expected: onlySet })),
  ...["0.3.0", "0.8.17", "0.13.0"].flatMap((release) =>
    Object.entries(contentsOf(release)).map(([node, expected]) => ({ release, node, expected }))
  )
]

const withoutTtl = ({ key, value, version }: Entry) => ({ key, value, version })

const assertWhole = async ({ known, map }: Awaited<ReturnType<typeof join>>, expected: Contents) => {
  assert.sameDeepMembers([...(await known())], [...expected.values])
  const entries = await map.list()
  assert.deepStrictEqual(entries.map(withoutTtl), expected.entries.map(withoutTtl))
  for (const [index, { key, ttl_ms }] of expected.entries.entries()) {
    const ttlMs = entries[index]?.ttlMs
    if (ttl_ms === undefined) assert.isUndefined(ttlMs, key)
    // A killed node loses its last second of running time, and this test may take minutes on a busy machine.
    else assert.isTrue(ttlMs !== undefined && ttlMs > ttl_ms - 600_000 && ttlMs <= ttl_ms + 2000, `${key}: ${ttlMs}`)
  }
  const versions = await Promise.all(entries.map(({ key }) => map.entries(key)))
  assert.deepStrictEqual(
    versions.flatMap(([, ...conflicts]) => conflicts.map(withoutTtl)),
    Object.values(expected.conflicts).flat().map(withoutTtl)
  )
}

it.each(folders)(
  "the folder $node of release $release has every key and value, also after this version has written to it",
  async ({ expected, node, release }) => {
    const data = mkdtempSync(`${tmpdir()}/stored-`)
    onTestFinished(() => rmSync(data, { recursive: true }))
    cpSync(`${import.meta.dirname}/${release}`, data, { recursive: true })
    const options = { standalone: true, data, node, cluster: expected.cluster } as const

    const first = await join(options)
    await assertWhole(first, expected)
      .then(() => first.add("added later"))
      .finally(first.close)

    const second = await join(options)
    await assertWhole(second, { ...expected, values: [...expected.values, "added later"] }).finally(second.close)
  }
)

it.each([
  { release: "0.13.0", node: "closed", standalone: false, unconfirmed: true },
  { release: "0.13.0", node: "compacted", standalone: false, unconfirmed: true },
  { release: "0.13.0", node: "closed", standalone: true, unconfirmed: false },
  { release: "0.8.17", node: "closed", standalone: false, unconfirmed: false }
])(
  "alone with the folder $node of release $release, a node counts unconfirmed writes: $unconfirmed (standalone: $standalone)",
  async ({ node, release, standalone, unconfirmed }) => {
    const folder = mkdtempSync(`${tmpdir()}/stored-`)
    onTestFinished(() => rmSync(folder, { recursive: true }))
    cpSync(`${import.meta.dirname}/${release}`, folder, { recursive: true })
    const link = { ...connected, isStandalone: standalone }
    const members = Stream.make({ self: node, nodes: [node], link })
    const state = Ref.makeUnsafe(State.initial)
    await Node.runIn(state, Layer.merge(Gossip.layer, ReplicatedMap.layer)).pipe(
      FileJournal.keepIn({ folder, cluster: contentsOf(release)[node]?.cluster }),
      Effect.provideService(Transport, { members, incoming: Stream.empty, send: () => Effect.void }),
      Effect.provide(NodeServices.layer),
      Effect.runPromise
    )
    assert.strictEqual(unconfirmedCount(Ref.getUnsafe(state)) > 0, unconfirmed)
  }
)

/**
 * Data folders that releases have written open whole.
 *
 * Each folder beside this file has the name of the release that wrote it: 0.2.0 (e9df9bd), 0.3.0 (e3b42b3) or 0.8.17
 * (61d9faf). `values.jsonl` and `contents.json` have what that release answered before it stopped. A node's folder with
 * a `lock` was left by `kill -9`.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { assert, it, onTestFinished } from "@effect/vitest"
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
  ...["0.3.0", "0.8.17"].flatMap((release) =>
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

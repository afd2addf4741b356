/** A cluster of maps that has formed, and assertions on its readiness. */
import { assert } from "@effect/vitest"
import * as Arr from "effect/Array"
import { MapCluster } from "./MapCluster.ts"

export const stateAt = (cluster: MapCluster, name: string) => cluster.health(name).readiness?.state

/** Nodes that know each other to be ready. */
export const formed = (...names: ReadonlyArray<string>) => {
  const cluster = new MapCluster(Object.fromEntries(names.map((name) => [name, {}])))
  cluster.connect()
  return cluster
}

export const putMany = (cluster: MapCluster, name: string, count: number) =>
  Arr.makeBy(count, (index) => cluster.put(name, `${name}/${index}`, index))

/** Advances, and asserts that these nodes are current throughout. */
export const assertStayCurrent = (cluster: MapCluster, durationMs: number, ...names: ReadonlyArray<string>) =>
  cluster.advance(durationMs, () =>
    names.forEach((name) => assert.strictEqual(stateAt(cluster, name), "current", name))
  )

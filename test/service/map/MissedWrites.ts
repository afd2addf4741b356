/** A cluster of maps in which one node has missed writes. */
import * as Arr from "effect/Array"
import { tableOf } from "../../../src/service/map/State.ts"
import { MapCluster, type Transit } from "./MapCluster.ts"

export const keys = Arr.makeBy(300, (index) => `key/${index}`)
export const isFor =
  (name: string) =>
  ({ from, to }: Transit) =>
    from === name || to === name
export const sizeAt = (cluster: MapCluster, name: string) => tableOf(cluster.node(name).state).size

/** `b` has all keys, and has missed what `change` does at `a`. Only a pull can bring that: `c` has acknowledged it. */
export const afterMissing = (change: (cluster: MapCluster) => void, options = {}) => {
  const cluster = new MapCluster({ a: {}, b: options, c: {} })
  for (const key of keys) cluster.put("a", key, "old")
  cluster.advance(2000)
  cluster.filter = (transit) => !isFor("b")(transit)
  cluster.connect(["a", "c"])
  change(cluster)
  cluster.advance(2000)
  cluster.filter = () => true
  return cluster
}

export const overwriteHalf = (cluster: MapCluster) =>
  keys.forEach((key, index) => index % 2 === 0 && cluster.put("a", key, "new"))

export const reconnect = (cluster: MapCluster) => {
  for (const name of ["a", "c"]) cluster.tell(name, ["a", "b", "c"])
  cluster.tell("b", ["a", "b", "c"], { connects: 2 })
}
export const limit = { maxHeapBytes: 75_000 }

/** Reads over a broker, at a node that does not know yet whether its cluster is new. */
import { assert, it } from "@effect/vitest"
import * as Cluster from "../../tools/starts/Cluster.ts"

/** The types of the replies to reads that come half a second after the start. */
const repliesTo = (types: ReadonlyArray<string>, meanwhile?: (cluster: Cluster.Cluster) => void) => {
  const replies: Array<string> = []
  const machines = { first: new Cluster.Machine([]), slow: new Cluster.Machine([{ set: "other", kind: "add", at: 0 }]) }
  const cluster = Cluster.make(machines, 4500, 1, ({ dest, type }) => dest === "c1" && replies.push(`${type}`))
  cluster.start("first")
  cluster.advance(500)
  for (const type of types) cluster.ask("first", { type, key: "k" })
  cluster.advance(600)
  meanwhile?.(cluster)
  cluster.advance(2500)
  cluster.end()
  return replies
}

it("the first node of a new cluster answers the reads that came during its discovery", () => {
  assert.deepStrictEqual(repliesTo(["read", "map_get", "map_list"]), ["read_ok", "map_get_ok", "map_list_ok"])
})

it("a read that waits for discovery is refused as soon as the node learns of a starting peer with data", () => {
  assert.deepStrictEqual(
    repliesTo(["map_get"], ({ start }) => start("slow")),
    ["error"]
  )
})

it("at most 1,024 reads wait for discovery", () => {
  assert.deepStrictEqual(repliesTo(Array(1025).fill("read")), ["error", ...Array(1024).fill("read_ok")])
})

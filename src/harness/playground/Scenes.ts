/**
 * Runs for somebody who has never heard of gossip: each shows one thing, and asks to try one.
 */
import type { Play } from "./Address.ts"

/** A run with what there is to see. */
export interface Scene extends Play {
  readonly title: string
  /** What happens, in two sentences. */
  readonly story: string
  readonly task: string
}

/**
 * Clients ask so rarely that nothing happens but what the scripts say. Nodes have disks only in a run in which one of them crashes.
 * These take no time, so whoever lets a node crash does not change what was before.
 */
const quiet = { rate: "0.001", "sync-time": "0" }

/** The scenes. The page begins with the first. */
export const scenes: ReadonlyArray<Scene> = [
  {
    title: "Word gets around",
    story:
      "n0 tells two others what it hears, and so does each of them: some nodes are told twice, and some not at all. " +
      "At the next meeting all hear what they have missed.",
    task: "Broadcast something at another node: does the word miss the same ones?",
    flags: { ...quiet, "node-count": "12", latency: "100", "meeting-ms": "1000" },
    script: ['300 broadcast n0 "hello"']
  },
  {
    title: "Cut off, and back",
    story:
      "n4 is cut off, so nobody hears what it is told, and it hears nothing of the others. " +
      "Once it is back, nodes compare what they know, and each gets what it lacks.",
    task: "Broadcast something else at n4 while it is cut off.",
    flags: { ...quiet, latency: "100" },
    script: ["1000 cut-off n4", '1500 broadcast n4 "here"', '2000 broadcast n0 "there"', "5000 heal n4"]
  },
  {
    title: "The host dies",
    story:
      "All bring their news to one node, the host of the meeting, and it dies before it tells anybody. " +
      "Nothing is lost: the next meeting has another host, and whoever got no answer comes again.",
    task: "Crash the next host, n6, as well, once it has heard the news.",
    flags: { ...quiet, "node-count": "8", latency: "100", profile: "fast", "meeting-ms": "460" },
    script: ['300 broadcast n1 "a"', '350 broadcast n2 "b"', "560 crash n0", "3000 heal n0"]
  }
]

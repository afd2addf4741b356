/**
 * Introductory scenes for a visitor who is new to gossip. Each shows one mechanism and suggests an experiment.
 */
import type { Play } from "./Address.ts"

/** A preset run with its explanation. */
export interface Scene extends Play {
  readonly title: string
  /** What happens, in two sentences. */
  readonly description: string
  readonly task: string
  /** Links after the task, by their text. Each changes some flags of this scene, and keeps the user's other changes. */
  readonly variants?: Readonly<Record<string, Play["flags"]>>
  /** For the variants: a run with any of these flags counts as this scene, whatever else the user has changed. */
  readonly sceneFlags?: Play["flags"]
}

/**
 * The flags of the scenes that have a script. The request rate is so low that only scripted actions happen. Fsyncs take
 * no time, because nodes get disks only in a run with a crash: with slow fsyncs, adding a crash would also change what
 * happens before the crash.
 */
const quiet = { rate: "0.001", "sync-time": "0" }

/** The scenes. The page begins with the first. */
export const scenes: ReadonlyArray<Scene> = [
  {
    title: "Word gets around",
    description:
      "n0 forwards a new value to two peers, and so does each of them: some nodes get it twice, and some not at all. " +
      "The next meeting delivers it to those that were missed.",
    task: "Broadcast something at another node: does forwarding miss the same nodes?",
    flags: { ...quiet, "node-count": "12", latency: "100", "meeting-ms": "1000" },
    script: ['300 broadcast n0 "hello"']
  },
  {
    title: "Plain fanout",
    description:
      "Each node forwards a new value to K = 2 random peers, and that is all: no meetings, no repair. " +
      "A node that nobody picks never gets the value, so the coverage stays below 100 %.",
    task: "Raise K. Can you rely on any K?",
    variants: Object.fromEntries([2, 3, 4, 6, 8].map((fanout) => [`K = ${fanout}`, { fanout: String(fanout) }])),
    sceneFlags: { network: "ideal", profile: "plain" },
    // Clients broadcast the values, so that the coverage is a mean over many, and the form can change K as well.
    // On Maelstrom's network, values would delay each other, and adding a crash would change these delays.
    flags: {
      "sync-time": "0",
      network: "ideal",
      fanout: "2",
      "node-count": "25",
      latency: "100",
      profile: "plain"
    },
    script: []
  },
  {
    title: "Cut off, and back",
    description:
      "n4 is partitioned from the others, so no value gets in or out. " +
      "Once it is back, nodes compare what they know, and each gets what it lacks.",
    task: "Broadcast something else at n4 while it is cut off.",
    flags: { ...quiet, latency: "100" },
    script: ["1000 cut-off n4", '1500 broadcast n4 "here"', '2000 broadcast n0 "there"', "5000 heal n4"]
  },
  {
    title: "The host dies",
    description:
      "Nodes send their new values to one node, the host of the meeting, and it crashes before it sends them on. " +
      "Nothing is lost: the next meeting has another host, and nodes that got no confirmation send their values again.",
    task: "Crash the next host, n6, as well, once it has received the values.",
    flags: { ...quiet, "node-count": "8", latency: "100", profile: "fast", "meeting-ms": "460" },
    script: ['300 broadcast n1 "a"', '350 broadcast n2 "b"', "560 crash n0", "3000 heal n0"]
  }
]

/**
 * The nodes with planted bugs. The correct twin of each is its wrong node with one expression replaced.
 */
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"

/** The languages of the nodes, by the extensions of their files. */
export const extensions = ["cjs", "py"] as const
type Extension = (typeof extensions)[number]

/** A bug, with the workload and the faults that its correct twin survives. */
export interface Bug {
  readonly workload: string
  readonly nemesis: string
  readonly fixes: Readonly<Record<Extension, readonly [wrong: string, right: string]>>
}

const network = "partition,one-way,loss,duplicate,reorder,pause"

/** The bugs by name. */
export const bugs = {
  "no-retry": {
    workload: "broadcast",
    nemesis: network,
    fixes: {
      cjs: [
        'call(p, { type: "tell", message: m.body.message }, () => {})',
        'insist(p, { type: "tell", message: m.body.message })'
      ],
      py: [
        'call(p, {"type": "tell", "message": m["body"]["message"]}, lambda _: None)',
        'insist(p, {"type": "tell", "message": m["body"]["message"]})'
      ]
    }
  },
  "ack-before-store": {
    workload: "g-set",
    nemesis: `${network},kill`,
    fixes: { cjs: ["setTimeout(keep, 20)", "keep()"], py: ["later(0.02, keep)", "keep()"] }
  },
  "stale-cas": {
    workload: "g-counter",
    nemesis: network,
    fixes: {
      cjs: ["attempt(now, to)", "attempt(now, now + m.body.delta)"],
      py: ["attempt(now, to)", "attempt(now, now + delta)"]
    }
  },
  "clock-ids": {
    workload: "unique-ids",
    nemesis: `${network},clock`,
    fixes: {
      cjs: ["Date.now()", "Math.max(last, Date.now())"],
      py: ["time.time_ns() // 10**6", "max(last, time.time_ns() // 10**6)"]
    }
  },
  "replayed-write": {
    workload: "lin-kv",
    nemesis: network,
    fixes: {
      cjs: ["answers.set(id,", "if (!answers.has(id)) answers.set(id,"],
      py: ["answers[id] = apply", "if id not in answers: answers[id] = apply"]
    }
  }
} as const satisfies Readonly<Record<string, Bug>>

/** The name of a bug. */
export type Name = keyof typeof bugs

/** The path of the wrong node, from the root of the project. */
export const wrongNode = (name: Name, extension: Extension): string =>
  `test/tools/search/nodes/${name}.wrong.${extension}`

/** Writes the correct twin into a folder, and returns its path. */
export const writeTwin = (name: Name, extension: Extension, folder: string): string => {
  const [wrong, right] = bugs[name].fixes[extension]
  const parts = readFileSync(wrongNode(name, extension), "utf8").split(wrong)
  if (parts.length !== 2) throw new Error(`${wrongNode(name, extension)} must contain ${wrong} exactly once`)
  const path = join(folder, `${name}.right.${extension}`)
  writeFileSync(path, parts.join(right).replace(/WRONG\..*/, "The correct twin."), { mode: 0o755 })
  return path
}

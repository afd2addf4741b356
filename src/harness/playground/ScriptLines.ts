/**
 * What the playground's page reads from the lines of a script, and changes in them. ActionScript.ts validates the
 * lines. The browser's main script uses this module, so it imports nothing from Effect.
 */
import type { Play } from "./Address.ts"

type Script = Play["script"]

const wordsOf = (line: string): ReadonlyArray<string> => line.trim().split(/\s+/)

/** The time of a line, in ms since clients started. */
export const timeOf = (line: string): number => Number.parseFloat(line)

const isBroadcast = (line: string): boolean => wordsOf(line)[1] === "broadcast"

/** Adds a line to a script, in the order of time. */
export const insert = (script: Script, line: string): Script =>
  [...script, line].toSorted((a, b) => timeOf(a) - timeOf(b))

/** The node that a script breaks or heals last; undefined if it only broadcasts. */
export const faultyNode = (script: Script): string | undefined =>
  wordsOf(script.findLast((line) => !isBroadcast(line)) ?? "")[2]

/** Whether a `heal` of this node at `atMs` would end a fault. It ends only the script's faults, not random ones. */
export const canHeal = (script: Script, node: string, atMs: number): boolean => {
  const earlier = script.filter((line) => timeOf(line) < atMs && wordsOf(line)[2] === node && !isBroadcast(line))
  const [, verb = "heal"] = wordsOf(earlier.toSorted((a, b) => timeOf(a) - timeOf(b)).at(-1) ?? "")
  return verb !== "heal" && verb !== "join"
}

/**
 * Fits a script to another cluster. The last node takes over the actions of the nodes that the cluster lacks. Faults
 * and heals after the clients have stopped are dropped, because all faults end then.
 */
export const fit = (script: Script, nodeCount: number, timeLimitMs: number): Script =>
  script
    .filter((line) => isBroadcast(line) || timeOf(line) < timeLimitMs)
    .map((line) => line.replace(/(?<=^\s*\S+\s+\S+\s+n)\d+/, (index) => String(Math.min(Number(index), nodeCount - 1))))

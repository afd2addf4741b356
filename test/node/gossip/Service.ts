/**
 * Nodes with a link, as they run over NATS, and what their steps cost.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Settings from "../../../src/node/gossip/Settings.ts"
import { type SentMessage, makeCluster, type StepCluster, type Options } from "./StepCluster.ts"

/** A cluster of nodes that publish, none of which has connected yet. */
export const service = (options: Options = {}) =>
  makeCluster({
    ...options,
    settings: { ...Settings.defaults, ...options.settings },
    options: { publishes: true, ...options.options }
  })

/** Connects these nodes, and waits until they are current. */
export const connect = (cluster: StepCluster, names: ReadonlyArray<string> = cluster.names): void => {
  for (const name of names) cluster.announce(name, names)
  advanceUntil(cluster, () => names.every((name) => isCurrent(cluster, name)))
}

/** A cluster of nodes that are connected and current. */
export const connected = (options: Options = {}) =>
  Effect.tap(service(options), (cluster) => Effect.sync(() => connect(cluster)))

/** Whether a node reports that it has caught up. */
export const isCurrent = (cluster: StepCluster, name: string): boolean => cluster.health(name).notCurrent === undefined

/** Whether all these nodes have the same values. */
export const hasConverged = (cluster: StepCluster, names: ReadonlyArray<string> = cluster.names): boolean =>
  new Set(names.map((name) => JSON.stringify(cluster.state(name).gossip.store.digest))).size === 1

/** Advances time until `isDone` holds; returns how many ms that took. */
export const advanceUntil = (cluster: StepCluster, isDone: () => boolean, maxMs = 120_000): number => {
  const fromMs = cluster.now()
  while (!isDone()) {
    assert.isBelow(cluster.now() - fromMs, maxMs, "timed out waiting for the condition")
    cluster.advance(10)
  }
  return cluster.now() - fromMs
}

/** The bytes of these messages. */
export const bytesOf = (messages: ReadonlyArray<SentMessage>): number =>
  messages.reduce((sum, { bytes }) => sum + bytes, 0)

/** Whether a message is part of a repair. */
export const isRepair = ({ kind }: SentMessage): boolean => /^gossip_(offer|pull|page|sketch|repair)$/.test(kind)

/** What steps have cost. */
export interface Work {
  /** Multiplications: two for each character that is hashed, a dozen for each hash that goes into an IBLT. */
  multiplications: number
  /** Stored values that were unpacked. */
  unpacked: number
}

/** Counts the work of steps: in total, and of the most expensive one. */
export const meter = () => {
  const total: Work = { multiplications: 0, unpacked: 0 }
  const maxStep: Work = { multiplications: 0, unpacked: 0 }
  const around = <A>(_: string, step: () => A): A => {
    const { imul } = Math
    const { parse } = JSON
    const work: Work = { multiplications: 0, unpacked: 0 }
    Math.imul = (a, b) => (work.multiplications++, imul(a, b))
    JSON.parse = (text) => (work.unpacked++, parse(text))
    try {
      return step()
    } finally {
      Math.imul = imul
      JSON.parse = parse
      for (const kind of ["multiplications", "unpacked"] as const) {
        total[kind] += work[kind]
        maxStep[kind] = Math.max(maxStep[kind], work[kind])
      }
    }
  }
  return { around, maxStep, total }
}

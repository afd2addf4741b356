/**
 * Runs one start, and holds what the nodes answer against what the world knows: their disks, the keys that they hold,
 * whom they have heard, and the fault.
 */
import * as State from "../../../src/node/runtime/step/State.ts"
import { isCurrent, isReady } from "../../../src/node/runtime/transport/Readiness.ts"
import * as Cluster from "./Cluster.ts"
import { all, type Disk, type Start } from "./Starts.ts"

const keyCount = 32
const [healMs, endMs, sampleMs, listIntervalMs] = [25_000, 42_000, 250, 2000]

/** The journals are those that nodes write. Their source has gone for good. */
const writeJournals = () => {
  const machines = { origin: new Cluster.Machine([]), joiner: new Cluster.Machine([]) }
  const cluster = Cluster.make(machines, 4500, 0, () => undefined)
  cluster.start("origin")
  const [old, complete] = [0, keyCount / 2].map((first) => {
    cluster.advance(cluster.time.now + 3000)
    for (let key = first; key < first + keyCount / 2; key++)
      cluster.ask("origin", { type: "map_put", key: `k${key}`, value: 1 })
    cluster.advance(cluster.time.now + 3000)
    return machines.origin.journal?.slice()
  })
  cluster.start("joiner")
  while (machines.joiner.keyCount < keyCount / 8) cluster.time.step()
  const partial = machines.joiner.journal?.slice()
  cluster.end()
  return { none: undefined, empty: [], partial, old, complete, damaged: complete }
}

const journals = writeJournals()

/** The keys of a disk whose initial sync is done. */
const syncedKeys: Partial<Record<Disk, number>> = { old: keyCount / 2, complete: keyCount }

/** Injects the fault at n0, and returns the function that heals it. */
const inject = (cluster: Cluster.Cluster, fault: Start["fault"], machine: Cluster.Machine): (() => void) => {
  const loop = (): void => {
    if (cluster.time.now >= healMs) return
    cluster.restart("n0")
    cluster.time.after(Cluster.restartMs + lifeMs, loop)
  }
  const lifeMs = cluster.time.now
  switch (fault) {
    case "killed":
      cluster.kill("n0")
      return () => cluster.start("n0")
    case "blocked":
      cluster.nodes.pause("n0")
      return () => cluster.nodes.resume("n0")
    case "cut-off":
      return cluster.broker.disconnect("n0")
    case "crash-loop":
      loop()
      return () => undefined
    case "no-room":
      machine.memoryBytes = 1
      return () => void (machine.memoryBytes = Infinity)
  }
}

/** The first violation of each rule, and whether a node that could know of no data has taken its cluster for new. */
export const check = (index: number) => {
  const { disks, failureTimeoutMs, fault, phase } = all[index] as Start
  const nodes = disks.map((disk, at) => ({
    name: `n${at}`,
    disk,
    machine: new Cluster.Machine(journals[disk], disk === "damaged"),
    /** When it last answered a read, and for how long it has been behind while ready, and while current. */
    answeredMs: 0,
    outdoneMs: 0,
    staleMs: 0
  }))
  const faulty = nodes[0] as (typeof nodes)[number]
  const problems = new Map<string, string>()
  const report = (rule: string, { machine, name }: typeof faulty) => {
    const reason = State.readiness(machine.state).reason ?? "current"
    if (!problems.has(rule))
      problems.set(rule, `${name} at ${cluster.time.now} ms, ${machine.keyCount} keys: ${reason}`)
  }
  const sizes = disks.flatMap((disk) => syncedKeys[disk] ?? [])
  const isNew = disks.every((disk) => disk === "none" || disk === "empty")
  const holders = nodes.filter(({ disk }) => disk in syncedKeys || disk === "damaged")
  let isExcused = false
  /** The exception of docs/MAP.md: a node without data that has heard of no disk ends the wait, for the others too. */
  const onServing = (node: typeof faulty, shownCount: number) => {
    if (isNew || isExcused || shownCount >= Math.min(keyCount, ...sizes)) return
    isExcused = nodes.some(
      ({ disk, machine }) =>
        (disk === "none" || disk === "empty") &&
        mapIsServed(machine) &&
        !holders.some(({ name }) => machine.heard.has(name))
    )
    if (!isExcused) report("denies keys", node)
  }
  const answered = new Set<Cluster.Machine>()
  const mapIsServed = (machine: Cluster.Machine) => answered.has(machine) || isReady(State.readiness(machine.state))

  let heal: (() => void) | undefined
  const begin = () => void (heal ??= inject(cluster, fault, faulty.machine))
  let pages = 0
  const cluster = Cluster.make(
    Object.fromEntries(nodes.map(({ machine, name }) => [name, machine])),
    failureTimeoutMs,
    index,
    ({ dest, src, text, type }) => {
      const node = nodes.find(({ name }) => name === src)
      if ((type === "map_get_ok" || type === "map_list_ok") && node !== undefined) {
        node.answeredMs = cluster.time.now
        answered.add(node.machine)
        onServing(node, node.machine.keyCount)
      }
      if (!text.includes('"put"') || (src !== "n0" && dest !== "n0")) return
      if (++pages === (phase === "early-transfer" ? 1 : 7) && phase.endsWith("transfer")) cluster.time.after(0, begin)
    }
  )
  const joinMs = 150 + (journals[faulty.disk]?.length ? Cluster.replayMs : 0)
  // Where no transfer involves n0, the fault comes when one would have.
  const beginMs = { replay: joinMs / 2, discovery: joinMs + 80, "early-transfer": 3500, "late-transfer": 4500 }
  cluster.time.after(beginMs[phase], begin)
  cluster.time.after(healMs, () => heal?.())
  for (const { name } of nodes) cluster.start(name)

  const healthy = nodes.slice(1).filter(({ disk }) => disk !== "damaged")
  const reachable = fault === "no-room" ? nodes : healthy
  const hasHealthySource = healthy.some(({ disk }) => disk in syncedKeys)
  let outageMs = 0
  for (let nowMs = sampleMs; nowMs <= endMs; nowMs += sampleMs) {
    cluster.advance(nowMs)
    for (const node of nodes) {
      const { isReadable, readiness } = State.availability(node.machine.state)
      if (isReadable || isReady(readiness)) onServing(node, node.machine.keyCount)
      if (!isReadable) cluster.ask(node.name, { type: "map_get", key: "missing" })
      if (nowMs % listIntervalMs === 0) cluster.ask(node.name, { type: "map_list", limit: 1 })
      const answers = isReadable && nowMs - node.answeredMs <= listIntervalMs
      const dueMs = node.disk in syncedKeys ? Cluster.replayMs + 6500 : hasHealthySource || isNew ? 20_000 : Infinity
      if (healthy.includes(node) && !answers && nowMs > dueMs) report("answers no reads", node)
      const ahead = healthy.filter(({ machine }) => machine.keyCount > node.machine.keyCount)
      node.staleMs = ahead.length > 0 && isCurrent(readiness) && reachable.includes(node) ? node.staleMs + sampleMs : 0
      if (node.staleMs > 5000) report("claims to be current", node)
      const isOutdone = ahead.some(({ machine }) => isCurrent(State.readiness(machine.state)))
      node.outdoneMs = isOutdone && isReady(readiness) && reachable.includes(node) ? node.outdoneMs + sampleMs : 0
      if (node.outdoneMs > 5000) report("does not yield", node)
    }
    outageMs = healthy.some(({ machine }) => isReady(State.readiness(machine.state))) ? 0 : outageMs + sampleMs
    if (hasHealthySource && outageMs > 10_000) report("out of service", healthy[0] ?? faulty)
  }
  for (const node of nodes.filter(({ disk }) => disk !== "damaged" && (isNew || sizes.length > 0))) {
    const { keyCount: held, state } = node.machine
    if (held < Math.max(0, ...sizes) || !isCurrent(State.readiness(state))) report("does not recover", node)
  }
  cluster.end()
  const title = `start ${index} (${disks.join(", ")}; n0 ${fault} in ${phase}; timeout ${failureTimeoutMs} ms)`
  const found = [...[...problems].map(([rule, text]) => `${rule}: ${text}`), ...cluster.defects]
  return { problems: found.map((text) => `${title}: ${text}`), isExcused }
}

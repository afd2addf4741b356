/**
 * Runs one start, and holds what the nodes answer against what the world knows: their disks, the keys that they hold,
 * whom they have heard, and the fault.
 *
 * A node is healthy if the fault did not strike it, and its disk is readable. A start fails if a node:
 *
 * - answers "not found" for a key that it has yet to copy;
 * - keeps refusing reads, although a healthy node has the data, or although there is no data to wait for;
 * - is healthy and has the data, but for more than 10 s neither it nor another healthy node is ready;
 * - stays ready for more than 5 s, although it lacks keys that an up-to-date peer has;
 * - reports `current` for more than 5 s, although it lacks keys that a healthy peer has;
 * - at the end, still lacks keys that were available, or does not report `current`.
 */
import * as State from "../../../src/node/runtime/step/State.ts"
import { isCurrent, isReady } from "../../../src/node/runtime/cluster/Readiness.ts"
import * as Cluster from "./Cluster.ts"
import { all, type Kind, type Start } from "./Starts.ts"

const keyCount = 32
/** Running nodes get their data before this time. The others start at it, and the later times count from it. */
const startMs = 9000
const healMs = 25_000
const endMs = 42_000
const sampleMs = 250
const listIntervalMs = 2000

/** The journals are those that nodes write. Their source has gone for good. */
const writeJournals = (): Partial<Record<Kind, Cluster.Machine["journal"]>> => {
  const machines = { origin: new Cluster.Machine([]), joiner: new Cluster.Machine([]) }
  const cluster = Cluster.make(machines, 4500, 0, () => undefined)
  cluster.start("origin")
  cluster.advance(3000)
  const keyless = machines.origin.journal?.slice()
  const [old, complete] = [0, keyCount / 2].map((first) => {
    for (let key = first; key < first + keyCount / 2; key++)
      cluster.ask("origin", { type: "map_put", key: `k${key}`, value: 1 })
    cluster.advance(cluster.time.now + 3000)
    return machines.origin.journal?.slice()
  })
  cluster.start("joiner")
  while (machines.joiner.keyCount < keyCount / 8) cluster.time.step()
  const partial = machines.joiner.journal?.slice()
  cluster.end()
  return { empty: [], keyless, partial, old, complete, damaged: complete }
}

const journals = writeJournals()

/** The keys of a node whose initial sync is done. */
const syncedKeys: Partial<Record<Kind, number>> = {
  keyless: 0,
  old: keyCount / 2,
  complete: keyCount,
  running: keyCount,
  "running-keyless": 0
}

const isRunning = (kind: Kind): boolean => kind.startsWith("running")
const isBlank = (kind: Kind): boolean => kind === "none" || kind === "empty"
const holdsNothing = (kind: Kind): boolean => isBlank(kind) || syncedKeys[kind] === 0

/** Injects the fault at n0, and returns the function that heals it. */
const inject = (cluster: Cluster.Cluster, fault: Start["fault"], machine: Cluster.Machine): (() => void) => {
  const loop = (): void => {
    if (cluster.time.now >= startMs + healMs) return
    cluster.restart("n0")
    cluster.time.after(Cluster.restartMs + lifeMs, loop)
  }
  const lifeMs = cluster.time.now - startMs
  switch (fault) {
    case "killed":
      cluster.kill("n0")
      return () => cluster.start("n0")
    case "goodbye":
      cluster.leave("n0")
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
  const { failureTimeoutMs, fault, kinds, phase } = all[index] as Start
  const nodes = kinds.map((kind, at) => ({
    name: `n${at}`,
    kind,
    machine: new Cluster.Machine(journals[kind], kind === "damaged"),
    hasSentPage: false,
    /** When it last answered a read, and for how long it has been behind while ready, and while current. */
    answeredMs: 0,
    outdoneMs: 0,
    staleMs: 0
  }))
  const faulty = nodes[0] as (typeof nodes)[number]
  const elapsedMs = () => cluster.time.now - startMs
  const problems = new Map<string, string>()
  const report = (rule: string, { machine, name }: typeof faulty) => {
    const reason = State.readiness(machine.state).reason ?? "current"
    if (!problems.has(rule)) problems.set(rule, `${name} at ${elapsedMs()} ms, ${machine.keyCount} keys: ${reason}`)
  }
  const sizes = (of = nodes) => of.flatMap(({ kind }) => syncedKeys[kind] ?? [])
  const isNew = () => nodes.every(({ kind }) => holdsNothing(kind))
  /** A running node that says goodbye in a transfer owes its keys to the others. */
  const handsOver =
    fault === "goodbye" && phase.endsWith("transfer") && kinds.slice(1).some((kind) => kind !== "damaged")
  /** Otherwise it counts as `none` once its goodbye or its restart shows that its keys are gone. */
  const writeOffLostKeys = () => {
    if (!isRunning(faulty.kind) || heal === undefined || handsOver) return
    if (faulty.machine.starts > 1 || fault === "goodbye") faulty.kind = "none"
  }
  const isUnreachable = (node: typeof faulty) =>
    node.kind === "damaged" || (node === faulty && heal !== undefined && fault !== "no-room")
  let isExcused = false
  /**
   * The exception of docs/service/MAP.md: a node without data that has heard of none, because all of it is down, cut
   * off or unreadable, ends the wait, for the others too.
   */
  const onServing = (node: typeof faulty, shownCount: number) => {
    writeOffLostKeys()
    // A keyless node explains an empty answer only at itself, or once somebody has pulled from it.
    const origins = nodes.filter((other) => syncedKeys[other.kind] !== 0 || other === node || other.hasSentPage)
    if (isNew() || isExcused || shownCount >= Math.min(keyCount, ...sizes(origins))) return
    const holders = nodes.filter(({ kind }) => kind in syncedKeys || kind === "damaged")
    isExcused =
      holders.every(isUnreachable) &&
      nodes.some(
        ({ kind, machine }) =>
          isBlank(kind) && mapIsServed(machine) && !holders.some(({ name }) => machine.heard.has(name))
      )
    if (!isExcused) report("denies keys", node)
  }
  const answered = new Set<Cluster.Machine>()
  const mapIsServed = (machine: Cluster.Machine) => answered.has(machine) || isReady(State.readiness(machine.state))

  let heal: (() => void) | undefined
  const begin = () => void (heal ??= inject(cluster, fault, faulty.machine))
  let pages = 0
  const cluster = Cluster.make(
    {
      ...Object.fromEntries(nodes.map(({ machine, name }) => [name, machine])),
      origin: new Cluster.Machine(journals.complete)
    },
    failureTimeoutMs,
    index,
    ({ dest, src, text, type }) => {
      const node = nodes.find(({ name }) => name === src)
      if ((type === "map_get_ok" || type === "map_list_ok") && node !== undefined) {
        node.answeredMs = elapsedMs()
        answered.add(node.machine)
        onServing(node, node.machine.keyCount)
      }
      if (node !== undefined) node.hasSentPage ||= text.includes('"gossip_page"')
      if (elapsedMs() < 0 || !text.includes('"put"') || (src !== "n0" && dest !== "n0")) return
      if (++pages === (phase === "early-transfer" ? 1 : 7) && phase.endsWith("transfer")) cluster.time.after(0, begin)
    }
  )
  const running = nodes.filter(({ kind }) => isRunning(kind))
  for (const { name } of running) cluster.start(name)
  if (running.some(({ kind }) => !holdsNothing(kind))) {
    cluster.start("origin")
    cluster.time.after(startMs - 2000, () => cluster.leave("origin"))
  }
  cluster.advance(startMs)
  for (const node of running) if (node.machine.keyCount !== syncedKeys[node.kind]) report("is not set up", node)

  const joinMs = 150 + (Cluster.hasData(journals[faulty.kind]) ? Cluster.replayMs : 0)
  // In discovery, the others have heard n0, and not yet pulled from it. One that runs already does not know them yet.
  const discovery = joinMs + (isRunning(faulty.kind) ? 20 : 80)
  // Where no transfer involves n0, the fault comes when one would have.
  const beginMs = { replay: joinMs / 2, discovery, "early-transfer": 3500, "late-transfer": 4500 }
  cluster.time.after(beginMs[phase], begin)
  cluster.time.after(healMs, () => heal?.())
  for (const { kind, name } of nodes) if (!isRunning(kind)) cluster.start(name)

  const healthy = nodes.slice(1).filter(({ kind }) => kind !== "damaged")
  const reachable = fault === "no-room" ? nodes : healthy
  const hasHealthySource = healthy.some(({ kind }) => kind in syncedKeys)
  const hasNothingToAwait =
    isNew() || (faulty.kind === "running" && fault === "goodbye" && kinds.slice(1).every(isBlank))
  let outageMs = 0
  for (let nowMs = sampleMs; nowMs <= endMs; nowMs += sampleMs) {
    cluster.advance(startMs + nowMs)
    for (const node of nodes) {
      const { isReadable, readiness } = State.availability(node.machine.state)
      if (isReadable || isReady(readiness)) onServing(node, node.machine.keyCount)
      if (!isReadable) cluster.ask(node.name, { type: "map_get", key: "missing" })
      if (nowMs % listIntervalMs === 0) cluster.ask(node.name, { type: "map_list", limit: 1 })
      const answers = isReadable && nowMs - node.answeredMs <= listIntervalMs
      const dueMs =
        node.kind in syncedKeys ? Cluster.replayMs + 6500 : hasHealthySource || hasNothingToAwait ? 20_000 : Infinity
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
  writeOffLostKeys()
  for (const node of nodes.filter(({ kind }) => kind !== "damaged" && (isNew() || sizes().length > 0))) {
    const { keyCount: held, state } = node.machine
    if (held < Math.max(0, ...sizes()) || !isCurrent(State.readiness(state))) report("does not recover", node)
  }
  cluster.end()
  const title = `start ${index} (${kinds.join(", ")}; n0 ${fault} in ${phase}; timeout ${failureTimeoutMs} ms)`
  const found = [...[...problems].map(([rule, text]) => `${rule}: ${text}`), ...cluster.defects]
  return { problems: found.map((text) => `${title}: ${text}`), isExcused }
}

/**
 * The cluster diagram at one instant: nodes on a circle, and the messages in flight between them.
 */
import type { Recording } from "../recording/Recording.ts"
import type { ViewState } from "./ViewState.ts"
import { holdings } from "../recording/Knowledge.ts"
import { nameLabel, widest } from "./Names.ts"
import { isDropped, type SceneMessage } from "./Scene.ts"
import { dot, segment, svg } from "./Svg.ts"

/** The diagram, with its update function and hit test. */
export interface ClusterDiagram {
  readonly diagram: SVGSVGElement
  /** Shows a moment, and marks the node that the user has chosen, if any. Returns how many nodes have the value. */
  readonly show: (state: ViewState, chosen: number | undefined) => number
  /** The node at these coordinates, if any. */
  readonly nodeAt: (x: number, y: number) => number | undefined
}

const roles = ["other", "delivery", "lost"] as const

/** The minimum distance between labels that keeps them legible, in pixels. */
const nameHeight = 10

/** Draws the cluster. */
export const draw = (recording: Recording, state: ViewState, width: number): ClusterDiagram => {
  const { faults, messages, names, nodeCount } = recording
  // The nodes, and the services that they call.
  const members = [
    ...new Set([...Array.from({ length: nodeCount }, (_, node) => node), ...messages.map(({ to }) => to)])
  ]
  const height = members.length > 30 ? 480 : 340
  const middle = width / 2
  const centre = height / 2
  const radius = members.length === 1 ? 0 : Math.min(width, height) / 2 - 34
  const size = Math.max(3, Math.min(16, (2.6 * radius) / members.length || 16))
  const isLarge = size > 11
  // Labels that do not fit inside the circles go below them.
  const below = isLarge && widest(members.map((member) => names[member] ?? "")) > 2 * size - 4 ? size + 14 : 4
  const positions = new Map(
    members.map((member, index) => {
      const angle = (2 * Math.PI * index) / members.length - Math.PI / 2
      return [member, { x: middle + radius * Math.cos(angle), y: centre + radius * Math.sin(angle), angle }]
    })
  )
  // If not all labels fit, only every second node gets one, or every third, and so on.
  const labelStride = isLarge ? 1 : Math.ceil((nameHeight * members.length) / (2 * Math.PI * radius))
  const nodes = [...positions].map(([member, { angle, x, y }], index) => {
    const circle = svg("circle", { class: "member", cx: x, cy: y, r: size })
    if (index % labelStride > 0)
      return { member, circle, group: svg("g", {}, circle, svg("title", {}, names[member] ?? "")) }
    const turned = (180 * angle) / Math.PI
    const isLeft = Math.cos(angle) < -0.001
    const name = isLarge
      ? nameLabel(names[member] ?? "", below === 4 ? 2 * size : 76, x, y + below, below === 4 ? "inside" : "tick")
      : svg(
          "text",
          {
            class: isLeft ? "name small" : "small",
            transform: `translate(${x} ${y}) rotate(${isLeft ? turned + 180 : turned})`,
            x: isLeft ? -size - 4 : size + 4,
            y: 3
          },
          names[member] ?? ""
        )
    return { member, circle, group: svg("g", {}, circle, name) }
  })
  const paths = roles.map((role) => ({
    role,
    trails: svg("path", { class: `trail ${role}` }),
    dots: svg("path", { class: `flying ${role}` })
  }))
  const held = holdings(recording, state.dot)
  const ring = svg("circle", { class: "chosen-node" })

  const flying = (now: number, message: SceneMessage): readonly [trail: string, dot: string] => {
    const { from, sent, to, until } = message
    const start = positions.get(from)
    const goal = positions.get(to)
    if (start === undefined || goal === undefined) return ["", ""]
    // A dropped message stops short of its receiver.
    const reach = isDropped(message) ? 0.8 : 1
    const share = until === sent ? reach : (reach * (now - sent)) / (until - sent)
    const x = start.x + share * (goal.x - start.x)
    const y = start.y + share * (goal.y - start.y)
    return [segment([start.x, start.y, x, y]), dot(x, y)]
  }

  return {
    diagram: svg(
      "svg",
      { width, height, viewBox: `0 0 ${width} ${height}` },
      ...paths.map(({ trails }) => trails),
      ...paths.map(({ dots }) => dots),
      ...nodes.map(({ group }) => group),
      ring
    ),
    show: ({ moment: now, scene }, chosen) => {
      const marked = positions.get(chosen ?? -1)
      ring.setAttribute("r", String(marked === undefined ? 0 : size + 4))
      ring.setAttribute("cx", String(marked?.x ?? 0))
      ring.setAttribute("cy", String(marked?.y ?? 0))
      const current = held.filter(({ from, to }) => from <= now && now < to)
      const unknown = new Set(current.flatMap(({ node, unknownFrom = Infinity }) => (unknownFrom <= now ? [node] : [])))
      const knowing = new Set(current.flatMap(({ node }) => (unknown.has(node) ? [] : [node])))
      const active = faults.filter(({ from, to }) => from <= now && now < to)
      const affected = new Set(active.flatMap((fault) => fault.nodes))
      for (const { circle, group, member } of nodes) {
        group.classList.toggle("knows", knowing.has(member))
        group.classList.toggle("unknown", unknown.has(member))
        circle.classList.toggle("box", affected.has(member))
      }
      const inFlight = scene.messages.filter(({ sent, until }) => sent <= now && now <= until)
      for (const { dots, role, trails } of paths) {
        const drawn = inFlight.filter((message) => message.role === role).map((message) => flying(now, message))
        trails.setAttribute("d", drawn.map(([trail]) => trail).join(""))
        dots.setAttribute("d", drawn.map(([, one]) => one).join(""))
      }
      return knowing.size
    },
    nodeAt: (px, py) => {
      const near = [...positions]
        .map(([member, { x, y }]) => ({ member, distance: Math.hypot(x - px, y - py) }))
        .filter(({ distance, member }) => member < nodeCount && distance <= size + 4)
      return near.toSorted((a, b) => a.distance - b.distance)[0]?.member
    }
  }
}

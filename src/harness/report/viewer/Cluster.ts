/**
 * The picture of the cluster at one moment: nodes on a circle, and messages on their way between them.
 */
import type { Recording } from "../recording/Recording.ts"
import type { Choice } from "./Choice.ts"
import { holdings } from "../recording/Knowledge.ts"
import { named, widest } from "./Names.ts"
import { isDropped, type Shown } from "./Scene.ts"
import { dot, segment, svg } from "./Svg.ts"

/** The picture. */
export interface ClusterPicture {
  readonly picture: SVGSVGElement
  readonly show: (choice: Choice) => void
  /** The node at this place, if there is one. */
  readonly nodeAt: (x: number, y: number) => number | undefined
}

const roles = ["other", "taught", "lost"] as const

/** How far names are apart at least, so that each can be read. */
const nameHeight = 10

/** Draws the cluster. */
export const draw = (recording: Recording, choice: Choice, width: number): ClusterPicture => {
  const { faults, messages, names, nodeCount } = recording
  // The nodes, and the services that they ask.
  const members = [
    ...new Set([...Array.from({ length: nodeCount }, (_, node) => node), ...messages.map(({ to }) => to)])
  ]
  const height = members.length > 30 ? 480 : 340
  const [middle, centre] = [width / 2, height / 2]
  const radius = members.length === 1 ? 0 : Math.min(width, height) / 2 - 34
  const size = Math.max(3, Math.min(16, (2.6 * radius) / members.length || 16))
  const isLarge = size > 11
  // Names that are too long for the circles are below them.
  const below = isLarge && widest(members.map((member) => names[member] ?? "")) > 2 * size - 4 ? size + 14 : 4
  const places = new Map(
    members.map((member, place) => {
      const angle = (2 * Math.PI * place) / members.length - Math.PI / 2
      return [member, { x: middle + radius * Math.cos(angle), y: centre + radius * Math.sin(angle), angle }]
    })
  )
  // Where there is no room for all names, every second node has one, or every third, and so on.
  const each = isLarge ? 1 : Math.ceil((nameHeight * members.length) / (2 * Math.PI * radius))
  const nodes = [...places].map(([member, { angle, x, y }], place) => {
    const circle = svg("circle", { class: "member", cx: x, cy: y, r: size })
    if (place % each > 0) return { member, circle, group: svg("g", {}, circle, svg("title", {}, names[member] ?? "")) }
    const turned = (180 * angle) / Math.PI
    const isLeft = Math.cos(angle) < -0.001
    const name = isLarge
      ? named(names[member] ?? "", below === 4 ? 2 * size : 76, x, y + below, below === 4 ? "inside" : "tick")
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
    ways: svg("path", { class: `way ${role}` }),
    dots: svg("path", { class: `flying ${role}` })
  }))
  const held = choice.range === undefined && recording.isReadable ? holdings(recording, choice.dot) : []

  const flying = (now: number, message: Shown): readonly [way: string, dot: string] => {
    const { from, sent, to, until } = message
    const [start, goal] = [places.get(from), places.get(to)]
    if (start === undefined || goal === undefined) return ["", ""]
    // What was dropped does not arrive.
    const whole = isDropped(message) ? 0.8 : 1
    const share = until === sent ? whole : (whole * (now - sent)) / (until - sent)
    const [x, y] = [start.x + share * (goal.x - start.x), start.y + share * (goal.y - start.y)]
    return [segment([start.x, start.y, x, y]), dot(x, y)]
  }

  return {
    picture: svg(
      "svg",
      { width, height, viewBox: `0 0 ${width} ${height}` },
      ...paths.map(({ ways }) => ways),
      ...paths.map(({ dots }) => dots),
      ...nodes.map(({ group }) => group)
    ),
    show: ({ moment: now, scene }) => {
      const knowing = new Set(held.flatMap(({ from, node, to }) => (from <= now && now < to ? [node] : [])))
      const on = faults.filter(({ from, to }) => from <= now && now < to)
      const struck = new Set(on.flatMap((fault) => fault.nodes))
      for (const { circle, group, member } of nodes) {
        group.classList.toggle("knows", knowing.has(member))
        circle.classList.toggle("box", struck.has(member))
      }
      const under = scene.messages.filter(({ sent, until }) => sent <= now && now <= until)
      for (const { dots, role, ways } of paths) {
        const drawn = under.filter((message) => message.role === role).map((message) => flying(now, message))
        ways.setAttribute("d", drawn.map(([way]) => way).join(""))
        dots.setAttribute("d", drawn.map(([, one]) => one).join(""))
      }
    },
    nodeAt: (px, py) => {
      const near = [...places]
        .map(([member, { x, y }]) => ({ member, away: Math.hypot(x - px, y - py) }))
        .filter(({ away, member }) => member < nodeCount && away <= size + 4)
      return near.toSorted((a, b) => a.away - b.away)[0]?.member
    }
  }
}

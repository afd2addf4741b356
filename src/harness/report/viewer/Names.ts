/**
 * Node labels in diagrams. A name can be arbitrarily long, so it is truncated to fit and shown in full as a tooltip.
 */
import type { Recording } from "../recording/Recording.ts"
import { label, svg, widthOf } from "./Svg.ts"

/** The width of the longest name, in pixels. */
export const widest = (names: ReadonlyArray<string>): number =>
  widthOf(names.reduce((one, other) => (other.length > one.length ? other : one), ""))

/** The width of the label column at the left of a diagram that is `width` wide. */
export const labelColumnWidth = ({ names, nodeCount, serviceCount }: Recording, width: number): number =>
  Math.max(56, Math.min(widest(names.slice(0, nodeCount + serviceCount)), width / 4) + 14)

const truncateToWidth = (name: string, room: number): string => {
  const letters = [...name]
  while (letters.length > 1 && widthOf(`${letters.join("")}…`) > room) letters.pop()
  return `${letters.join("")}…`
}

/** A label with as much of a name as fits into `room` pixels. */
export const nameLabel = (name: string, room: number, x: number, y: number, className: string): SVGTextElement => {
  if (widthOf(name) <= room) return label(name, x, y, className)
  const text = label(truncateToWidth(name, room), x, y, className)
  text.append(svg("title", {}, name))
  return text
}
